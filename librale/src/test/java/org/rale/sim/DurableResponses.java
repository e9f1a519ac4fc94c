package org.rale.sim;

import org.rale.raft.HardState;
import org.rale.raft.Message;
import org.rale.wire.PeerMessage;

/**
 * Checks that state is durable before a message that relies on it is sent: the term and vote
 * (S-01), and acknowledged entries (S-02).
 */
final class DurableResponses {
  void sent(NodeProcess from, int to, PeerMessage sent) {
    if (!(sent instanceof PeerMessage.Raft raft)) {
      return;
    }
    Message message = raft.message();
    ExpectedLog disk = from.expectedLog();
    HardState state = disk.durableHardState();
    switch (message) {
      case Message.VoteResponse vote ->
          require(keeps(state, vote.term(), vote.granted() ? to : state.votedFor()), from, message);
      case Message.VoteRequest vote -> require(keeps(state, vote.term(), from.id()), from, message);
      case Message.AppendResponse answer -> {
        long durable = Math.max(disk.durable(), disk.durableSnapshot());
        // Entries from an earlier term's leader may be truncated by the time their sync completes.
        // The response is then no different from one that the network delayed.
        long once = disk.onceDurable(answer.term());
        boolean held = !answer.accepted() || answer.index() <= Math.max(durable, once);
        require(held && keeps(state, answer.term(), state.votedFor()), from, message);
      }
      case Message.PreVoteRequest _,
          Message.PreVoteResponse _,
          Message.AppendRequest _,
          Message.Heartbeat _,
          Message.HeartbeatResponse _,
          Message.SnapshotPiece _,
          Message.SnapshotResponse _,
          Message.ReadIndexRequest _,
          Message.ReadIndexResponse _,
          Message.Syncing _,
          Message.Paused _,
          Message.TimeoutNow _ -> {}
    }
  }

  /** A later durable term is enough, because the node can't vote in an earlier one again. */
  private static boolean keeps(HardState state, long term, int vote) {
    return state.term() > term || state.equals(new HardState(term, vote));
  }

  private static void require(boolean kept, NodeProcess from, Message message) {
    if (!kept) {
      throw new SimFailure(
          "node "
              + from.id()
              + " sends "
              + message
              + ", and its disk holds "
              + from.expectedLog().durableHardState()
              + " and entries up to "
              + from.expectedLog().durable());
    }
  }
}
