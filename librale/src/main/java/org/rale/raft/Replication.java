package org.rale.raft;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Replicates the leader's log to its peers during one term, and commits what a majority holds.
 *
 * <p>A removed member still gets entries until it knows of its removal, so that it stops for a
 * known reason instead of missing its leader. It counts for no majority meanwhile.
 */
final class Replication {
  private final Core core;

  /** By node id; sorted, so that messages are sent in the same order in every run. */
  private final Map<Integer, Progress> peers = new TreeMap<>();

  /**
   * Removed members that may not know of their removal yet, each with the tick at which the leader
   * gives up telling them.
   */
  private final Map<Integer, Long> departing = new TreeMap<>();

  Replication(Core core) {
    this.core = core;
    membershipChanged();
  }

  Collection<Progress> peers() {
    return peers.values();
  }

  Collection<Integer> departing() {
    return departing.keySet();
  }

  /**
   * Adapts to the membership in force. New members start in mode PROBE. Removed ones are dropped
   * once they know of their removal.
   */
  void membershipChanged() {
    for (Member member : core.membership().members()) {
      if (member.id() != core.self() && !isKnown(member)) {
        track(member);
      }
    }
    long until = core.now + 2L * core.settings.leaseTicks();
    for (int peer : peers.keySet()) {
      if (!core.membership().contains(peer)) {
        departing.putIfAbsent(peer, until);
      }
    }
  }

  /**
   * Whether the leader's progress for this member is still valid. A member that was removed and
   * added again may have another disk; what the former disk acknowledged does not count for it
   * (S-06).
   */
  private boolean isKnown(Member member) {
    Progress peer = peers.get(member.id());
    return peer != null
        && peer.incarnation == member.incarnation()
        && !departing.containsKey(member.id());
  }

  private void track(Member member) {
    departing.remove(member.id());
    Progress former =
        peers.put(
            member.id(), new Progress(member, core.log.lastIndex() + 1, core.sequence, core.now));
    if (former != null && former.mode() == Progress.Mode.SNAPSHOT) {
      core.out.add(new Effect.StopSnapshot(member.id()));
    }
  }

  /**
   * Sends a heartbeat to all peers, and an append request to each that has had none for a heartbeat
   * interval.
   *
   * @param round the round of reads to confirm
   */
  void heartbeat(long round) {
    for (Progress peer : peers.values()) {
      sendHeartbeat(peer, round);
      if (peer.isStuck(core.now, core.settings)) {
        probeAgain(peer);
      }
      // Empty requests would only fill the window of a peer whose disk is slow.
      if (core.now - peer.sentAt() >= core.settings.heartbeatTicks()
          && !peer.isSyncing(core.now, core.settings)) {
        peer.forgetProbe();
        append(peer, true);
      }
    }
  }

  /**
   * Like {@link #heartbeat}, before it is due. An idle peer must prove its disk as often as ever
   * (S-11).
   */
  void earlyHeartbeat(long round) {
    heartbeat(round);
    for (Progress peer : peers.values()) {
      if (peer.isIdle() && peer.sentAt() < core.now) {
        append(peer, true);
      }
    }
  }

  /**
   * Sends extra heartbeats to peers that lose many of them.
   *
   * @param round the last round that was already sent; a new one can't start here, because not all
   *     voters get these heartbeats
   */
  void extraHeartbeats(long round) {
    for (Progress peer : peers.values()) {
      if (losesHeartbeats(peer) && core.now - peer.heartbeatAt() >= heartbeatTicks(peer)) {
        sendHeartbeat(peer, round);
      }
    }
  }

  private boolean losesHeartbeats(Progress peer) {
    return heartbeatTicks(peer) < core.settings.heartbeatTicks();
  }

  private int heartbeatTicks(Progress peer) {
    return HeartbeatInterval.heartbeatTicks(core.settings, peer.heartbeatLoss());
  }

  /** Whether there may be something to do in the ticks between two heartbeats. */
  boolean needsEachTick() {
    for (Progress peer : peers.values()) {
      if (losesHeartbeats(peer)) {
        return true;
      }
    }
    return !departing.isEmpty();
  }

  void sendRound(long round) {
    for (Progress peer : peers.values()) {
      if (core.membership().isVoter(peer.peer)) {
        sendHeartbeat(peer, round);
      }
    }
  }

  private void sendHeartbeat(Progress peer, long round) {
    // An index beyond its log tells the peer that it has lost entries.
    long commit = Math.min(core.commit(), peer.acknowledged());
    long number = peer.nextHeartbeat(core.now);
    core.out.send(peer.peer, new Message.Heartbeat(core.term(), commit, round, number));
  }

  /** Sends each peer as many entries as its window allows. */
  void appendAll() {
    for (Progress peer : peers.values()) {
      append(peer, false);
    }
  }

  /**
   * Sends append requests as far as the peer's window allows, or starts a snapshot if the log no
   * longer has the entries that it needs.
   *
   * @param empty whether to send a request even if there are no entries to send
   */
  private void append(Progress peer, boolean empty) {
    boolean owed = empty || peer.mode() == Progress.Mode.PROBE;
    while (peer.maySend(core.settings) && (owed || peer.next() <= core.log.lastIndex())) {
      owed = false;
      long prev = peer.next() - 1;
      long prevTerm = core.log.termAt(prev);
      if (prevTerm == RaftLog.UNKNOWN_TERM) {
        peer.snapshot(core.applied(), core.now);
        core.out.add(new Effect.SendSnapshot(peer.peer));
        return;
      }
      List<Entry> entries = core.log.slice(peer.next(), core.settings.maxAppendBytes());
      core.sequence++;
      peer.sent(prev + entries.size(), Entry.memoryBytes(entries), core.now);
      core.out.send(
          peer.peer,
          new Message.AppendRequest(
              core.term(), core.sequence, prev, prevTerm, core.commit(), entries));
    }
  }

  void onAppendResponse(Progress peer, Message.AppendResponse answer) {
    peer.heard(core.now);
    if (peer.mode() == Progress.Mode.LOST
        || !peer.concerns(answer)
        || answer.index() > core.log.lastIndex()) {
      return;
    }
    if (peer.fellBack(answer)) {
      core.out.note(
          Event.Level.ERROR,
          "node "
              + peer.peer
              + " had acknowledged entries up to "
              + peer.match()
              + " and now holds only "
              + answer.lastIndex()
              + ": an old copy of its cluster.db was put back, or its disk lost synced writes."
              + " REMOVE "
              + peer.peer
              + ", empty its data directory and ADD it again");
      peer.lost();
      return;
    }
    if (answer.accepted()) {
      accepted(peer, answer);
    } else if (peer.refusalCounts(answer)) {
      long agreement = core.log.lastAgreement(answer.hintIndex(), answer.hintTerm());
      peer.refused(agreement, core.now);
    }
    append(peer, false);
  }

  private void accepted(Progress peer, Message.AppendResponse answer) {
    boolean hadSnapshot = peer.mode() == Progress.Mode.SNAPSHOT;
    if (hadSnapshot) {
      if (answer.index() < core.log.baseIndex()) {
        return;
      }
      core.out.add(new Effect.StopSnapshot(peer.peer));
      peer.installed(answer.index(), core.sequence, core.now);
    }
    peer.accepted(answer.index(), core.sequence, core.now);
    peer.caughtUp(core.applied());
  }

  void onSnapshotResponse(Progress peer, Message.SnapshotResponse answer) {
    peer.heard(core.now);
    if (!peer.concerns(answer) || answer.index() > core.commit()) {
      return;
    }
    if (answer.installed()) {
      peer.installed(answer.index(), core.sequence, core.now);
      core.out.add(new Effect.StopSnapshot(peer.peer));
      append(peer, true);
    } else {
      peer.pieceTaken(core.now);
      core.out.add(new Effect.PieceAnswer(peer.peer, answer));
    }
  }

  void pathChanged(int id) {
    Progress peer = peers.get(id);
    if (peer != null) {
      peer.recordLoss(Message.HeartbeatResponse.LOSS_UNKNOWN);
    }
  }

  /**
   * Probes a peer again after its link broke, because requests may be lost. A snapshot goes on
   * instead: its lost pieces are sent again when the link is back.
   */
  void linkBroken(int id) {
    Progress peer = peers.get(id);
    if (peer != null && peer.mode() != Progress.Mode.SNAPSHOT) {
      probeAgain(peer);
    }
  }

  private void probeAgain(Progress peer) {
    switch (peer.mode()) {
      case REPLICATE -> peer.probe(peer.match() + 1);
      // No answer has shown yet where the logs agree, so next stays as it is.
      case PROBE -> peer.forgetProbe();
      case SNAPSHOT -> {
        core.out.add(new Effect.StopSnapshot(peer.peer));
        peer.probe(peer.next());
      }
      case LOST -> {}
    }
  }

  /**
   * Commits what a majority has made durable, but only by counting entries of this term (section
   * 5.4.2, S-08).
   */
  void countCommit() {
    long onMajority = core.membership().reachedByQuorum(this::durableMatch);
    if (onMajority > core.commit() && core.log.termAt(onMajority) == core.term()) {
      core.commitTo(onMajority);
    }
  }

  /** Returns the last index up to which the voter's durable log is known to match this leader's. */
  private long durableMatch(int voter) {
    if (voter == core.self()) {
      return core.log.durable();
    }
    Progress peer = peers.get(voter);
    return peer == null ? 0 : peer.match();
  }

  /**
   * Returns the latest round of reads that a majority has confirmed.
   *
   * @param ownRound the latest round; this node confirms it itself
   */
  long confirmedRound(long ownRound) {
    return core.membership()
        .reachedByQuorum(voter -> voter == core.self() ? ownRound : round(voter));
  }

  private long round(int voter) {
    Progress peer = peers.get(voter);
    return peer == null ? 0 : peer.round();
  }

  /**
   * Returns how many voters, this node included, have shown within {@link Core#leaseTicks} before
   * the given tick that they can make entries durable.
   */
  int activeVoters(long tick) {
    long since = tick - core.leaseTicks(tick);
    int active = 0;
    for (int voter : core.membership().voters()) {
      Progress peer = peers.get(voter);
      if (voter == core.self() || (peer != null && peer.isActive(since, tick, core.settings))) {
        active++;
      }
    }
    return active;
  }

  /** Drops removed members that know of their removal or whose time is up. */
  void dropDeparted() {
    departing
        .entrySet()
        .removeIf(entry -> {
          Progress peer = peers.get(entry.getKey());
          boolean knows =
              peer != null
                  && peer.match() >= core.memberships.currentIndex()
                  && core.commit() >= core.memberships.currentIndex();
          if (peer != null && knows) {
            sendHeartbeat(peer, 0);
          }
          if (knows || core.now >= entry.getValue()) {
            peers.remove(entry.getKey());
            core.out.add(new Effect.StopSnapshot(entry.getKey()));
            core.out.add(new Effect.MembershipChanged(core.membership()));
            return true;
          }
          return false;
        });
  }

  /**
   * Returns the index after which entries are kept for peers that get a snapshot or catch up after
   * one; {@link Long#MAX_VALUE} if there are none.
   */
  long neededAfter() {
    long index = Long.MAX_VALUE;
    for (Progress peer : peers.values()) {
      index = Math.min(index, peer.neededAfter(core.now, core.settings));
    }
    return index;
  }

  /** Returns the last index that every peer has; {@link Long#MAX_VALUE} if there are no peers. */
  long lowestMatch() {
    long index = Long.MAX_VALUE;
    for (Progress peer : peers.values()) {
      index = Math.min(index, peer.match());
    }
    return index;
  }

  boolean isPeer(int id) {
    return peers.containsKey(id);
  }

  Progress peer(int id) {
    Progress peer = peers.get(id);
    if (peer == null) {
      throw new IllegalArgumentException("node " + id + " is not a peer");
    }
    return peer;
  }
}
