package org.rale.raft;

/**
 * Compares the term of each message with this node's (section 5.1), and passes the message to the
 * rules of the role that it is for.
 *
 * <p>A message from an earlier term can arrive at any time; rejecting it affects no progress,
 * snapshot or vote in the current term.
 */
final class MessageHandler {
  /**
   * A message whose term is this far ahead is ignored (S-17). No node misses that many elections,
   * so its sender is broken, and adopting such terms would soon leave no higher ones to use.
   */
  private static final long MAX_TERMS_AHEAD = 1L << 32;

  private final Core core;
  private final RoleChanges roles;
  private final Election election;
  private final Following following;
  private final Reads reads;

  MessageHandler(
      Core core, RoleChanges roles, Election election, Following following, Reads reads) {
    this.core = core;
    this.roles = roles;
    this.election = election;
    this.following = following;
    this.reads = reads;
  }

  void receive(int from, Message message) {
    if (following.hasQuit()) {
      return;
    }
    if (from == core.self() || (core.membership().isEmpty() && isVoteRequest(message))) {
      // A node that belongs to no cluster votes for nobody.
      return;
    }
    if (message.term() - core.term() > MAX_TERMS_AHEAD) {
      core.out.note(
          Event.Level.ERROR,
          "node "
              + from
              + " claims term "
              + message.term()
              + " while term "
              + core.term()
              + " is current: ignoring its messages");
      return;
    }
    if (message instanceof Message.Paused paused) {
      // A removed node must not slow down the cluster's failover.
      if (core.membership().contains(from)) {
        core.delays.paused(paused.ms(), core.now);
      }
      return;
    }
    if (message instanceof Message.PreVoteRequest request) {
      election.onPreVoteRequest(from, request);
      return;
    }
    if (message instanceof Message.PreVoteResponse response && response.term() <= core.term()) {
      // The sender may be in an older term and still grant a pre-vote for the new one.
      election.onPreVoteResponse(from, response);
      return;
    }
    if (message.term() > core.term()) {
      if (message instanceof Message.VoteRequest request
          && !request.transfer()
          && election.hearsLeaderOtherThan(from)) {
        // S-10: while a leader is heard, the term is not adopted, so the leader keeps its follower.
        election.answer(from, request, Denial.LEADER_HEARD);
        return;
      }
      roles.follow(message.term(), Core.NOBODY);
    } else if (message.term() < core.term()) {
      answerOldTerm(from, message);
      return;
    }
    if (isSentByLeader(message)) {
      if (roles.leading() != null) {
        core.out.note(
            Event.Level.ERROR,
            "node " + from + " claims to lead term " + core.term() + ", which this node leads");
        following.quitIfAlone();
        if (following.hasQuit()) {
          roles.resign();
        }
        return;
      }
      hearLeader(from);
      fromLeader(from, message);
    } else {
      fromPeer(from, message);
    }
  }

  private static boolean isVoteRequest(Message message) {
    return message instanceof Message.PreVoteRequest || message instanceof Message.VoteRequest;
  }

  /** Whether only a leader sends this kind of message. */
  private static boolean isSentByLeader(Message message) {
    return message instanceof Message.AppendRequest
        || message instanceof Message.Heartbeat
        || message instanceof Message.SnapshotPiece;
  }

  private void answerOldTerm(int from, Message message) {
    if (message instanceof Message.VoteRequest request) {
      election.onLateVoteRequest(from, request);
    } else if (message instanceof Message.AppendRequest request) {
      following.refuseOldLeader(from, request);
    } else if (message instanceof Message.Heartbeat || message instanceof Message.SnapshotPiece) {
      core.out.sendDurably(
          from,
          new Message.HeartbeatResponse(core.term(), 0, Message.HeartbeatResponse.LOSS_UNKNOWN));
    } else if (message instanceof Message.ReadIndexRequest request) {
      core.out.send(from, new Message.ReadIndexResponse(core.term(), request.id(), -1));
    }
  }

  private void hearLeader(int from) {
    election.heardLeader();
    if (core.role() != Role.FOLLOWER || core.leaderId() != from) {
      boolean newLeader = core.leaderId() != from;
      roles.follow(core.term(), from);
      if (newLeader) {
        core.out.note(Event.Level.INFO, "following node " + from + " in term " + core.term());
      }
    }
    core.timer.heard(from, core.term(), core.now);
  }

  private void fromLeader(int from, Message message) {
    if (message instanceof Message.AppendRequest request) {
      following.onAppend(from, request);
    } else if (message instanceof Message.Heartbeat heartbeat) {
      following.onHeartbeat(from, heartbeat);
    } else if (message instanceof Message.SnapshotPiece piece) {
      following.onPiece(from, piece);
    } else {
      throw new IllegalStateException("unexpected " + message);
    }
  }

  private void fromPeer(int from, Message message) {
    Leading leading = roles.leading();
    if (message instanceof Message.VoteRequest request) {
      election.onVoteRequest(from, request);
    } else if (message instanceof Message.VoteResponse response) {
      if (election.onVoteResponse(from, response)) {
        roles.lead();
      }
    } else if (message instanceof Message.TimeoutNow && from == core.leaderId()) {
      // The campaign starts a new term, in which answers of the old leader are ignored.
      reads.refuseAll();
      election.timeoutNow(from);
    } else if (message instanceof Message.ReadIndexResponse response) {
      following.learnCommit(response.index());
      reads.answered(response);
    } else if (message instanceof Message.ReadIndexRequest request) {
      if (leading == null) {
        core.out.send(from, new Message.ReadIndexResponse(core.term(), request.id(), -1));
      } else {
        leading.read(from, request.id());
      }
    } else if (message instanceof Message.Syncing && leading == null) {
      election.onSyncing(from);
    } else if (leading != null && leading.replication().isPeer(from)) {
      fromFollower(leading, from, message);
    }
  }

  private void fromFollower(Leading leading, int from, Message message) {
    if (message instanceof Message.AppendResponse response) {
      leading.onAppendResponse(from, response);
    } else if (message instanceof Message.HeartbeatResponse response) {
      leading.onHeartbeatResponse(from, response);
    } else if (message instanceof Message.SnapshotResponse response) {
      leading.onSnapshotResponse(from, response);
    } else if (message instanceof Message.Syncing) {
      leading.replication().peer(from).syncing(core.now);
    } else if (!(message instanceof Message.TimeoutNow)) {
      // A TimeoutNow counts only if it comes from the leader that this node follows.
      throw new IllegalStateException("unexpected " + message);
    }
  }
}
