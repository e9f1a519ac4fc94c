package org.rale.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The follower's side of the rules: takes entries, heartbeats and snapshots from the leader. */
final class Following {
  private final Core core;

  /** The snapshot that is being installed in place of the whole state, or null. */
  private @Nullable SnapshotMeta installing;

  /** The node that sent {@link #installing}. */
  private int installingFrom;

  /**
   * The last index up to which this log is known to match that of {@link #matchedTerm}'s leader.
   * Entries after it must not be committed on that leader's word.
   */
  private long matched;

  private long matchedTerm;
  private long saidSyncingAt;

  /** Whether a leader has contradicted a committed entry since this log last accepted a request. */
  private boolean contradicted;

  /** See {@link #quitIfAlone}. */
  private boolean forked;

  private final HeartbeatLoss losses = new HeartbeatLoss();

  Following(Core core) {
    this.core = core;
  }

  boolean isInstalling() {
    return installing != null;
  }

  @Nullable LogFault fault() {
    if (forked || contradicted) {
      return LogFault.FORKED;
    }
    return core.lostIndex > 0 ? LogFault.REVERTED : null;
  }

  /**
   * Takes note that another leader's log differs from this one. If this node is the only voter that
   * it knows, its disk dates from before the cluster grew, and it has committed entries by itself.
   * It then takes no further part, or it would elect itself again (S-25).
   */
  void quitIfAlone() {
    if (core.mayLead() && core.membership().size() == 1 && core.membership().isVoter(core.self())) {
      forked = true;
      core.resigned = true;
    }
  }

  boolean hasQuit() {
    return forked;
  }

  /** Handles an append request from the leader of the current term. */
  void onAppend(int from, Message.AppendRequest request) {
    if (installing != null) {
      // The log is about to be replaced, so an answer would describe the wrong one.
      return;
    }
    if (!isSound(request) || contradictsCommitted(request)) {
      core.out.note(
          Event.Level.ERROR,
          "node "
              + from
              + " sent entries after "
              + request.prevIndex()
              + " that no leader of term "
              + request.term()
              + " can have: ignoring them");
      if (isSound(request)) {
        quitIfAlone();
        contradicted = true;
      }
      return;
    }
    long prev = request.prevIndex();
    List<Entry> entries = request.entries();
    long matchedByRequest = prev + entries.size();
    if (matchedByRequest <= core.commit()) {
      // Every possible leader of this term has the same committed entries (5.4.3).
      accept(from, request, matchedByRequest);
      return;
    }
    if (prev < core.commit()) {
      entries = entries.subList((int) (core.commit() - prev), entries.size());
    } else if (core.log.termAt(prev) != request.prevTerm()) {
      refuse(from, request);
      return;
    }
    appendMissing(entries);
    accept(from, request, matchedByRequest);
  }

  /**
   * Whether the indexes of the entries have no gap and their terms don't fall. The log requires
   * both (S-17).
   */
  private static boolean isSound(Message.AppendRequest request) {
    if (request.prevIndex() < 0 || request.prevTerm() < 0) {
      return false;
    }
    long index = request.prevIndex();
    long term = request.prevTerm();
    for (Entry entry : request.entries()) {
      index++;
      if (entry.index() != index || entry.term() < term) {
        return false;
      }
      term = entry.term();
    }
    return term <= request.term();
  }

  /**
   * Whether the request contradicts an entry that is committed here. Every real leader has all
   * committed entries (5.4.3), so a sender that lacks one must not change this log (S-19).
   */
  private boolean contradictsCommitted(Message.AppendRequest request) {
    long offset = core.commit() - request.prevIndex();
    if (offset < 0) {
      return false;
    }
    if (offset > request.entries().size()) {
      long ownTerm = core.log.termAt(request.prevIndex());
      return ownTerm != RaftLog.UNKNOWN_TERM && ownTerm != request.prevTerm();
    }
    long leaderTerm =
        offset == 0 ? request.prevTerm() : request.entries().get((int) offset - 1).term();
    return leaderTerm != core.log.termAt(core.commit());
  }

  /**
   * Appends the entries that this log lacks. It cuts the log only where an entry really conflicts
   * (S-07): a late, short request must not remove what a newer one added.
   */
  private void appendMissing(List<Entry> entries) {
    for (Entry entry : entries) {
      long ownTerm = core.log.termAt(entry.index());
      if (ownTerm == entry.term()) {
        continue;
      }
      if (ownTerm != RaftLog.UNKNOWN_TERM) {
        core.out.note(
            Event.Level.INFO,
            "cutting entries "
                + entry.index()
                + " to "
                + core.log.lastIndex()
                + ": they conflict with the log of the leader of term "
                + entry.term());
        core.truncateFrom(entry.index());
      }
      core.append(entry);
    }
  }

  private void accept(int from, Message.AppendRequest request, long matchedByRequest) {
    contradicted = false;
    core.lostIndex = 0;
    raiseMatched(matchedByRequest);
    core.commitTo(Math.min(request.commit(), matchedByRequest));
    core.out.sendDurably(
        from,
        new Message.AppendResponse(
            core.term(), request.sequence(), true, matchedByRequest, 0, 0, core.log.lastIndex()));
  }

  private void refuse(int from, Message.AppendRequest request) {
    long hint = core.log.lastAgreement(request.prevIndex(), request.prevTerm());
    core.out.sendDurably(
        from,
        new Message.AppendResponse(
            core.term(),
            request.sequence(),
            false,
            request.prevIndex(),
            hint,
            core.log.termAt(hint),
            core.log.lastIndex()));
  }

  /**
   * Refuses a request of an older term. The answer carries the new term, so that the sender steps
   * down. It names no request: the sender may lead a newer term by now, and would take the refusal
   * for an answer to a request of that term.
   */
  void refuseOldLeader(int from, Message.AppendRequest request) {
    core.out.sendDurably(
        from,
        new Message.AppendResponse(
            core.term(), Message.AppendResponse.NO_REQUEST, false, request.prevIndex(), 0, 0, 0));
  }

  void forgetLosses() {
    losses.forget();
  }

  void onHeartbeat(int from, Message.Heartbeat heartbeat) {
    if (heartbeat.commit() > core.log.lastIndex()) {
      quitIfAlone();
      core.lostIndex = heartbeat.commit();
    }
    learnCommit(heartbeat.commit());
    losses.came(from, core.term(), heartbeat.number());
    int loss = losses.perMille(from, core.term());
    core.out.send(from, new Message.HeartbeatResponse(core.term(), heartbeat.round(), loss));
    if ((core.isDiskSlow() || installing != null) && core.now > saidSyncingAt) {
      saidSyncingAt = core.now;
      core.out.send(from, new Message.Syncing(core.term()));
    }
  }

  /**
   * Learns the leader's commit index. It counts only as far as this log is known to match the
   * leader's.
   */
  void learnCommit(long commit) {
    if (installing == null && matchedTerm == core.term()) {
      core.commitTo(Math.min(commit, matched));
    }
  }

  private void raiseMatched(long index) {
    if (matchedTerm != core.term()) {
      matchedTerm = core.term();
      matched = 0;
    }
    matched = Math.max(matched, index);
  }

  void onPiece(int from, Message.SnapshotPiece piece) {
    if (installing == null && isSound(from, piece.meta()) && !alreadyHolds(from, piece.meta())) {
      core.out.add(new Effect.Piece(from, piece));
    }
  }

  /** Installs a snapshot that has arrived completely, unless it is unsound or not needed. */
  void snapshotArrived(int from, SnapshotMeta meta) {
    if (installing == null && isSound(from, meta) && !alreadyHolds(from, meta)) {
      installing = meta;
      installingFrom = from;
      core.out.add(new Effect.Install(meta, core.hardState()));
    }
  }

  /**
   * Whether a real leader of this term can have this snapshot. Terms never fall along a log, and
   * every leader has all entries that are committed here (5.4.3). Any other snapshot could keep
   * this node from starting again, or take back acknowledged changes (S-17, S-19).
   */
  private boolean isSound(int from, SnapshotMeta meta) {
    long committed = core.log.termAt(Math.min(meta.index(), core.commit()));
    boolean agrees =
        meta.index() > core.commit()
            ? meta.term() >= committed
            : committed == RaftLog.UNKNOWN_TERM || meta.term() == committed;
    if (agrees && meta.term() <= core.term() && !meta.membership().voters().isEmpty()) {
      return true;
    }
    core.out.note(
        Event.Level.ERROR,
        "node "
            + from
            + " sent a snapshot at index "
            + meta.index()
            + " of term "
            + meta.term()
            + " that no leader of term "
            + core.term()
            + " can have: ignoring it");
    return false;
  }

  /**
   * Whether this log already has the snapshot's last entry. It then keeps its entries after that
   * one, because they may have been acknowledged (section 7, "retain log entries following it").
   * The leader is told that the snapshot is installed.
   */
  private boolean alreadyHolds(int from, SnapshotMeta meta) {
    boolean has = meta.index() <= core.commit() || core.log.termAt(meta.index()) == meta.term();
    if (has) {
      core.commitTo(meta.index());
      answerInstalled(from, meta);
    }
    return has;
  }

  void installed(SnapshotMeta meta) {
    Invariant.check(meta.equals(installing), "installed %s, which was not asked for", meta.index());
    installing = null;
    core.reset(meta);
    core.out.note(
        Event.Level.INFO,
        "installed the snapshot of node " + installingFrom + " at index " + meta.index());
    answerInstalled(installingFrom, meta);
  }

  private void answerInstalled(int from, SnapshotMeta meta) {
    core.out.sendDurably(from, new Message.SnapshotResponse(core.term(), meta.index(), 0, true));
  }
}
