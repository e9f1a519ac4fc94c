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
    dispatch(from, message);
  }

  private static boolean isVoteRequest(Message message) {
    return message instanceof Message.PreVoteRequest || message instanceof Message.VoteRequest;
  }

  /** Tells the sender of a request from an earlier term that its term is over. */
  private void answerOldTerm(int from, Message message) {
    switch (message) {
      case Message.VoteRequest request -> election.onLateVoteRequest(from, request);
      case Message.AppendRequest request -> following.refuseOldLeader(from, request);
      case Message.Heartbeat _, Message.SnapshotPiece _ ->
          core.out.sendDurably(
              from,
              new Message.HeartbeatResponse(
                  core.term(), 0, Message.HeartbeatResponse.LOSS_UNKNOWN));
      case Message.ReadIndexRequest request -> refuseRead(from, request);
      case Message.VoteResponse _,
          Message.AppendResponse _,
          Message.HeartbeatResponse _,
          Message.SnapshotResponse _,
          Message.ReadIndexResponse _,
          Message.Syncing _,
          Message.TimeoutNow _ -> {}
      case Message.PreVoteRequest _, Message.PreVoteResponse _, Message.Paused _ ->
          throw new IllegalStateException("handled in any earlier term: " + message);
    }
  }

  private void refuseRead(int from, Message.ReadIndexRequest request) {
    core.out.send(from, new Message.ReadIndexResponse(core.term(), request.id(), -1));
  }

  /** Passes a message of the current term to the rules that it is for. */
  private void dispatch(int from, Message message) {
    Leading leading = roles.leading();
    // Answers count only for a leader, and only from the nodes to which it replicates.
    Leading senderLeader = leading != null && leading.replication().isPeer(from) ? leading : null;
    switch (message) {
      case Message.AppendRequest request -> {
        if (acceptLeader(from)) {
          following.onAppend(from, request);
        }
      }
      case Message.Heartbeat heartbeat -> {
        if (acceptLeader(from)) {
          following.onHeartbeat(from, heartbeat);
        }
      }
      case Message.SnapshotPiece piece -> {
        if (acceptLeader(from)) {
          following.onPiece(from, piece);
        }
      }
      case Message.AppendResponse response -> {
        if (senderLeader != null) {
          senderLeader.onAppendResponse(from, response);
        }
      }
      case Message.HeartbeatResponse response -> {
        if (senderLeader != null) {
          senderLeader.onHeartbeatResponse(from, response);
        }
      }
      case Message.SnapshotResponse response -> {
        if (senderLeader != null) {
          senderLeader.onSnapshotResponse(from, response);
        }
      }
      case Message.Syncing _ -> {
        if (leading == null) {
          election.onSyncing(from);
        } else if (senderLeader != null) {
          senderLeader.replication().peer(from).syncing(core.now);
        }
      }
      case Message.ReadIndexRequest request -> {
        if (leading == null) {
          refuseRead(from, request);
        } else {
          leading.read(from, request.id());
        }
      }
      case Message.ReadIndexResponse response -> {
        following.learnCommit(response.index());
        reads.answered(response);
      }
      case Message.VoteRequest request -> election.onVoteRequest(from, request);
      case Message.VoteResponse response -> {
        if (election.onVoteResponse(from, response)) {
          roles.lead();
        }
      }
      case Message.TimeoutNow _ -> {
        if (from == core.leaderId()) {
          // The campaign starts a new term, in which answers of the old leader are ignored.
          reads.refuseAll();
          election.timeoutNow(from);
        }
      }
      // Only an answer from a later term gets here, and adopting that term ended the campaign.
      case Message.PreVoteResponse _ -> {}
      case Message.PreVoteRequest _, Message.Paused _ ->
          throw new IllegalStateException("handled in any term: " + message);
    }
  }

  /**
   * Follows the sender of a message that only a leader sends. Returns false instead if this node
   * leads the same term.
   */
  private boolean acceptLeader(int from) {
    if (roles.leading() != null) {
      core.out.note(
          Event.Level.ERROR,
          "node " + from + " claims to lead term " + core.term() + ", which this node leads");
      following.quitIfAlone();
      if (following.hasQuit()) {
        roles.resign();
      }
      return false;
    }
    election.heardLeader();
    if (core.role() != Role.FOLLOWER || core.leaderId() != from) {
      boolean newLeader = core.leaderId() != from;
      roles.follow(core.term(), from);
      if (newLeader) {
        core.out.note(Event.Level.INFO, "following node " + from + " in term " + core.term());
      }
    }
    core.timer.heard(from, core.term(), core.now);
    return true;
  }
}
