package org.rale.raft;

import java.util.ArrayDeque;

/**
 * Decides whether a leader's disk is so slow that another node should lead (S-11).
 *
 * <p>The other voters can commit entries without this disk, but the leader can't apply them, so no
 * client gets an answer. Another leader helps only if their disks are much faster. The leader knows
 * that from how soon they committed the first entry that its own disk lacks.
 *
 * <p>A leader steps down if a write takes twice the longest election timeout, and four times as
 * long as on the followers. Disks that are slow on all nodes cause no election until a sync takes
 * 20 s.
 */
final class DiskLag {
  /**
   * How many times as long as the others this disk may take. Equally slow disks differ by a factor
   * of two, because a write may wait for the one before it.
   */
  private static final int FACTOR = 4;

  /** At this tick, the other voters had committed the entries up to this index. */
  private record Commit(long index, long tick) {}

  private final Core core;

  /** The commits beyond the durable index, at most one for each tick. */
  private final ArrayDeque<Commit> ahead = new ArrayDeque<>();

  DiskLag(Core core) {
    this.core = core;
  }

  /** Takes note of the commit index and the durable index. */
  void update() {
    while (!ahead.isEmpty() && ahead.peek().index() <= core.log.durable()) {
      ahead.remove();
    }
    Commit last = ahead.peekLast();
    long known = last == null ? core.log.durable() : last.index();
    if (core.commit() > known) {
      if (last != null && last.tick() == core.now) {
        ahead.removeLast();
      }
      ahead.add(new Commit(core.commit(), core.now));
    }
  }

  /** Whether the disk would be too slow at the given tick if it finished nothing before it. */
  boolean isTooSlow(long tick) {
    long since = core.out.waitingSince(tick);
    long waited = tick - since;
    if (waited <= core.leaseTicks(tick)) {
      return false;
    }
    return waited > core.settings.hangingDiskTicks()
        || ahead.stream()
            .filter(commit -> commit.index() > core.log.durable())
            .limit(1)
            .anyMatch(commit -> waited > FACTOR * (commit.tick() - since));
  }
}
