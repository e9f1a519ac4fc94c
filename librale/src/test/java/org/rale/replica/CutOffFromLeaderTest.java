package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.raft.Denial;
import org.rale.raft.Message;
import org.rale.replica.node.Failures;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.PeerMessage;

/** Node 1 can't reach a leader that still serves other nodes. */
final class CutOffFromLeaderTest {
  private static final Failed ELSEWHERE =
      new Failed(
          ErrorCode.NO_LEADER,
          "node 1 hears no leader",
          "node 3 does",
          "ask node 3 at 10.0.0.3:7401; nothing was changed",
          0,
          List.of("10.0.0.3:7401"));

  /** The ticks until silent peers count as offline. */
  private static final int ELECTION = 60;

  /** The length of a member's pause, in ticks of 10 ms. */
  private static final int PAUSE = 80;

  private static final Request GET = new Request.Get(Bytes.utf8("k"), false);

  /** Ticks, while node 3 answers each of node 1's pre-vote requests. */
  private static void ticks(ManualReplica node, int count, Denial denial) {
    for (int i = 0; i < count; i++) {
      int asked = node.messages(3, Message.PreVoteRequest.class).size();
      node.ticks(1);
      List<Message.PreVoteRequest> questions = node.messages(3, Message.PreVoteRequest.class);
      if (questions.size() > asked) {
        long term = questions.get(asked).campaignTerm();
        node.hear(3, new Message.PreVoteResponse(term - 1, term, denial));
      }
    }
  }

  /** Node 2, which led, is silent, and node 3 hears a leader. */
  private static ManualReplica cutOff() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    node.turn(new ReplicaInput.LinkDown(2));
    ticks(node, 2 * ELECTION, Denial.LEADER_HEARD);
    return node;
  }

  @Test
  void requestsFailFastAndNamePeerThatHearsLeader() {
    ManualReplica node = cutOff();
    assertThat(node.answer(node.submit(GET))).isEqualTo(ELSEWHERE);
    assertThat(node.answer(node.put("k", "v", Origin.NONE))).isEqualTo(ELSEWHERE);
    assertThat(node.answer(node.submit(new Request.LeaseKeepAlive(7)))).isEqualTo(ELSEWHERE);
    assertThat(node.answer(node.submit(new Request.Watch(Bytes.EMPTY, -1)))).isEqualTo(ELSEWHERE);
    assertThat(node.answer(node.submit(new Request.Transfer(2)))).isEqualTo(ELSEWHERE);
    assertThat(node.replica().status().fields())
        .contains(
            Response.Field.of(
                "problem",
                "node 1 hears no leader (node 3 does); ask node 3 at 10.0.0.3:7401; nothing was"
                    + " changed"));
  }

  @Test
  void localReadsAreStillAnswered() {
    ManualReplica node = cutOff();
    assertThat(node.answer(node.submit(new Request.Get(Bytes.utf8("k"), true))))
        .isEqualTo(Failed.keyNotFound(Bytes.utf8("k")));
  }

  @Test
  void watchIsRedirectedToPeerThatHearsLeader() {
    ManualReplica node = cutOff();
    long client = node.submit(new Request.Watch(Bytes.EMPTY, 10));
    node.ticks(1);
    assertThat(node.answer(client)).isEqualTo(ELSEWHERE);
  }

  @Test
  void pendingRequestIsRedirectedOncePartitionIsDetected() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    node.turn(new ReplicaInput.LinkDown(2));
    ticks(node, ELECTION / 2, Denial.LEADER_HEARD);
    long client = node.submit(GET);
    assertThat(node.answer(client)).isNull();
    ticks(node, ELECTION, Denial.LEADER_HEARD);
    assertThat(node.answer(client)).isEqualTo(ELSEWHERE);
  }

  @Test
  void nodeWithoutLeaderWaitsOutRecentPauseOnlyOnce() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    node.hear(3, new Message.Paused(2, PAUSE * 10));
    node.turn(new ReplicaInput.LinkDown(2));
    ticks(node, PAUSE + ELECTION / 3, Denial.LEADER_HEARD);
    assertThat(node.messages(3, Message.PreVoteRequest.class)).isNotEmpty();
    ticks(node, ELECTION, Denial.LEADER_HEARD);
    assertThat(node.answer(node.submit(GET))).isEqualTo(ELSEWHERE);
  }

  @Test
  void nodeThatHearsLeaderWaitsLongerForItsLinkAfterPause() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    node.hear(3, new Message.Paused(2, PAUSE * 10));
    node.turn(new ReplicaInput.LinkDown(2));
    for (int tick = 0; tick < ELECTION + PAUSE / 2; tick++) {
      node.hear(2, new Message.Heartbeat(2, 10, 0, 2));
      node.ticks(1);
    }
    assertThat(node.answer(node.submit(GET))).isNull();
  }

  @Test
  void S_15_alreadyForwardedWriteReportsUnknownOutcome() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    long client = node.put("k", "v", Origin.NONE);
    assertThat(node.forwards(2)).hasSize(1);
    node.turn(new ReplicaInput.LinkDown(2));
    ticks(node, ManualReplica.PATIENCE - 1, Denial.LEADER_HEARD);
    Failed answer = (Failed) node.answer(client);
    assertThat(answer.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(answer.servers()).isEqualTo(ELSEWHERE.servers());
  }

  @Test
  void requestWaitsForElectionIfNoPeerHearsLeader() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    node.turn(new ReplicaInput.LinkDown(2));
    ticks(node, ELECTION / 2, Denial.LEADER_HEARD);
    long client = node.submit(GET);
    // Node 3 has now lost the leader too.
    ticks(node, ELECTION, Denial.LOG_BEHIND);
    assertThat(node.answer(client)).isNull();
  }

  @Test
  void peerThatCampaignsNoLongerCountsAsHearingALeader() {
    for (Message campaign :
        List.of(
            new Message.PreVoteRequest(2, 3, 10, 2),
            new Message.VoteRequest(3, 10, 2, false, 103))) {
      ManualReplica node = cutOff();
      node.hear(3, campaign);
      node.ticks(1);
      assertThat(node.answer(node.submit(GET))).as("%s", campaign).isNull();
    }
  }

  @Test
  void otherMessagesLeaveWhatAPeerHasSaidOfTheLeader() {
    ManualReplica node = cutOff();
    node.hear(3, new Message.Paused(2, 100));
    node.ticks(1);
    assertThat(node.answer(node.submit(GET))).isEqualTo(ELSEWHERE);
  }

  @Test
  void forwardingResumesWhenLeaderIsHeardAgain() {
    ManualReplica node = cutOff();
    node.link(2);
    node.hear(2, new Message.Heartbeat(2, 10, 0, 2));
    node.put("k", "v", Origin.NONE);
    assertThat(node.forwards(2)).hasSize(1);
  }

  @Test
  void nodeWithOnlyUdpContactToLeaderRedirectsToConnectedPeerThenLeader() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    node.turn(new ReplicaInput.LinkDown(2));
    for (int i = 0; i < ELECTION + 1; i++) {
      node.hear(2, new Message.Heartbeat(2, 10, 0, 2 + i));
      node.ticks(1);
    }
    assertThat(node.answer(node.submit(GET)))
        .isEqualTo(
            new Failed(
                ErrorCode.NO_LEADER,
                "node 1 has no link to the leader, node 2",
                null,
                "ask node 3 at 10.0.0.3:7401; nothing was changed",
                0,
                List.of("10.0.0.3:7401", "10.0.0.2:7401")));
  }

  @Test
  void forwardedRequestGetsNotLeaderInsteadOfRedirect() {
    ManualReplica node = cutOff();
    node.turn(
        new ReplicaInput.FromPeer(
            new org.rale.wire.Identity(ManualReplica.CLUSTER, 3, 103),
            new PeerMessage.Forward(5, 5, 0, 1_000, new Request.Transfer(0))));
    assertThat(node.sent)
        .contains(
            new ManualReplica.Sent(3, new PeerMessage.ForwardReply(5, Failures.notLeader(1))));
  }
}
