package org.rale.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * How slow the cluster's machines have recently been: how long their processes were paused, and how
 * long this node's disk took. Timeouts grow by these times, and return when they are forgotten.
 *
 * <p>A pause of any member counts on all nodes. Machines that pause usually share the cause, and
 * the next pause may hit the leader.
 *
 * <p>A node whose process was paused for up to a second tells the others. They all wait that much
 * longer for their leader during the next 10 s, or 30 s if pauses recur.
 */
final class Delays {
  /**
   * A longer pause is an outage, and raises no timeout: the next time, another leader serves the
   * clients sooner than this one would.
   */
  private static final int LONGEST_PAUSE_MS = 1_000;

  /** A process pauses while it loads its code, which says nothing about its machine. */
  private static final int START_MS = 2_000;

  /** How long a slow sync or an isolated pause is remembered. */
  private static final int SHORT_MEMORY_MS = 10_000;

  /** How long a pause is remembered if it follows another within this time. */
  private static final int LONG_MEMORY_MS = 30_000;

  /** A longer sync counts as this long, so that one hang does not delay the next election. */
  private static final int LONGEST_SYNC_MS = 4_000;

  /** The maximum of a set of values, each of which expires at some tick. */
  private static final class Peak {
    private record Value(int ticks, long until) {}

    /** None of them is both lower and shorter-lived than another one, so they are few. */
    private final List<Value> values = new ArrayList<>();

    void add(int ticks, long now, long until) {
      values.removeIf(old -> old.until() <= now || (old.ticks() <= ticks && old.until() <= until));
      if (at(until - 1) < ticks) {
        values.add(new Value(ticks, until));
      }
    }

    int at(long tick) {
      int highest = 0;
      for (int i = 0; i < values.size(); i++) {
        Value value = values.get(i);
        highest = value.until() > tick ? Math.max(highest, value.ticks()) : highest;
      }
      return highest;
    }
  }

  private final RaftSettings settings;
  private final Peak pauses = new Peak();
  private final Peak syncs = new Peak();
  private long wokeAt;
  private long lastPauseAt = Long.MIN_VALUE / 2;

  Delays(RaftSettings settings) {
    this.settings = settings;
  }

  /**
   * Records a pause of this process, if it could have cost a leader its term.
   *
   * @param missedTicks see {@link Input.Woke}
   * @param now the tick at which it ended
   * @return its length in milliseconds, for the other members; 0 if it does not count
   */
  int woke(int missedTicks, long now) {
    wokeAt = now;
    if (missedTicks < settings.electionTicksMin() || now - missedTicks < ticks(START_MS)) {
      return 0;
    }
    // The pause may have begun while the process slept, which it does for this long at most.
    long ms = ((long) missedTicks + settings.pauseTicks()) * settings.tickMs();
    return paused(ms, now) ? (int) ms : 0;
  }

  /** Records a pause of a member. Returns whether it counts. */
  boolean paused(long ms, long now) {
    if (!settings.adaptive() || ms > LONGEST_PAUSE_MS) {
      return false;
    }
    boolean repeated = now - lastPauseAt <= ticks(LONG_MEMORY_MS);
    pauses.add(ticks((int) ms), now, now + ticks(repeated ? LONG_MEMORY_MS : SHORT_MEMORY_MS));
    lastPauseAt = now;
    return true;
  }

  /**
   * Records that this node's disk has finished a batch.
   *
   * @param since the tick at which the disk got it
   */
  void synced(long since, long now) {
    // A pause of this process is not the fault of its disk.
    long ticks = now - Math.max(since, wokeAt);
    if (settings.adaptive() && ticks >= settings.heartbeatTicks()) {
      syncs.add((int) Math.min(ticks, ticks(LONGEST_SYNC_MS)), now, now + ticks(SHORT_MEMORY_MS));
    }
  }

  /** Returns the longest pause that counts at the tick, in ticks; 0 on healthy machines. */
  int pause(long tick) {
    return pauses.at(tick);
  }

  /**
   * Returns how many ticks to allow for another node's disk; 0 while this node's disk is fast. That
   * is two syncs as slow as those here, because a write may wait for the one before it.
   */
  int disk(long tick) {
    return 2 * syncs.at(tick);
  }

  private int ticks(int ms) {
    return ms / settings.tickMs();
  }
}
