package org.rale.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * The memberships in the log, as far back as they may still be needed.
 *
 * <p>A membership is in force as soon as it is appended, committed or not. If its entry is cut, the
 * previous one is in force again (dissertation 4.1, S-09).
 */
final class MembershipLog {
  private record Version(long index, Membership membership) {}

  /** In the order of the log; never empty. */
  private final List<Version> history = new ArrayList<>();

  MembershipLog(SnapshotMeta snapshot, List<Entry> entries) {
    history.add(new Version(snapshot.index(), snapshot.membership()));
    entries.forEach(this::appended);
  }

  Membership current() {
    return last().membership();
  }

  /** Returns the index of the entry or snapshot that holds the current membership. */
  long currentIndex() {
    return last().index();
  }

  /** Returns the membership that was in force at the index. */
  Membership at(long index) {
    for (int i = history.size() - 1; i > 0; i--) {
      if (history.get(i).index() <= index) {
        return history.get(i).membership();
      }
    }
    return history.getFirst().membership();
  }

  /**
   * Whether the node is a voter in the current membership, or in the previous one if that may still
   * come back.
   *
   * <p>Earlier memberships can't: each one is proposed only when the previous one is committed
   * (dissertation 4.1). So a node that sees its place given to another disk knows that its own
   * removal was committed (S-06).
   *
   * @param commit this node's commit index
   */
  boolean mayBeVoter(long commit, int id, long incarnation) {
    if (current().isVoter(id, incarnation)) {
      return true;
    }
    int before = history.size() - 2;
    return currentIndex() > commit
        && before >= 0
        && history.get(before).membership().isVoter(id, incarnation);
  }

  /**
   * Returns the last index at which the membership is known to be committed: what is applied is,
   * and so is every membership but the last, because each one is proposed only when the previous
   * one is committed (dissertation 4.1).
   */
  long settled(long applied) {
    int before = history.size() - 2;
    return before < 0 ? applied : Math.max(applied, history.get(before).index());
  }

  void appended(Entry entry) {
    if (entry.payload() instanceof Payload.Members members) {
      history.add(new Version(entry.index(), members.membership()));
    }
  }

  void truncatedFrom(long index) {
    while (history.size() > 1 && last().index() >= index) {
      history.removeLast();
    }
  }

  /**
   * Drops memberships that were replaced up to this index. Nothing up to it will be cut, and nobody
   * asks about earlier indexes.
   */
  void forgetBefore(long index) {
    while (history.size() > 1 && history.get(1).index() <= index) {
      history.removeFirst();
    }
  }

  void reset(SnapshotMeta meta) {
    history.clear();
    history.add(new Version(meta.index(), meta.membership()));
  }

  private Version last() {
    return history.getLast();
  }
}
