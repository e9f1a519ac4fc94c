package org.rale.raft;

import java.util.Arrays;

/**
 * Remembers the longest silence of the current leader within about a minute, in ticks.
 *
 * <p>It is the maximum, not a mean with a deviation, because rare long pauses are what breaks a
 * timeout: a full disk queue, a garbage collection, a burst of packet loss. No mean predicts these.
 * The maximum rises at once with a long silence, and falls when that is a minute old.
 *
 * <p>The history starts again with each leader and each term, because another machine, or the same
 * one after a restart, may be on another network path. It also does when datagrams begin or cease
 * to get through.
 */
final class LeaderSilenceHistory {
  static final int UNKNOWN = -1;

  /** How many windows are remembered. */
  private static final int WINDOWS = 32;

  /**
   * How many of the longest election timeouts make a window. With the usual timeout of 300 ms, all
   * windows together cover 58 s.
   */
  private static final int TIMEOUTS_PER_WINDOW = 6;

  /** How many silences must be measured before {@link #longestOf} returns a value. */
  static final int ENOUGH = 20;

  private final int windowTicks;
  private final int longestTicks;
  private final int[] longest = new int[WINDOWS];

  /** The number of the latest window; time is divided into windows from tick 0 on. */
  private long window;

  private int leader = Core.NOBODY;
  private long term;
  private long heardAt;
  private int count;

  LeaderSilenceHistory(RaftSettings settings) {
    this.windowTicks = TIMEOUTS_PER_WINDOW * settings.electionTicksMax();
    this.longestTicks = settings.electionTicksMax();
  }

  /** Records that the leader of the term was heard. */
  void heard(int from, long inTerm, long now) {
    if (from != leader || inTerm != term) {
      leader = from;
      term = inTerm;
      count = 0;
      Arrays.fill(longest, 0);
    } else if (now > heardAt) {
      // Messages within one tick belong to one burst, so they are no sample.
      count++;
      forgetUpTo(now / windowTicks);
      int silence = (int) Math.min(now - heardAt, longestTicks);
      int slot = (int) (window % WINDOWS);
      longest[slot] = Math.max(longest[slot], silence);
    }
    heardAt = now;
  }

  /** Forgets everything, because the leader's messages now take another path. */
  void forget() {
    leader = Core.NOBODY;
  }

  /** Keeps a pause of this process from being counted as the leader's silence. */
  void slept(long now) {
    heardAt = now;
  }

  /**
   * Returns the longest silence of this leader in ticks, without the current one, or {@link
   * #UNKNOWN} if too few were measured.
   */
  int longestOf(int from, long inTerm, long now) {
    if (from != leader || inTerm != term || count < ENOUGH) {
      return UNKNOWN;
    }
    forgetUpTo(now / windowTicks);
    int most = 0;
    for (int each : longest) {
      most = Math.max(most, each);
    }
    return most;
  }

  private void forgetUpTo(long current) {
    long from = Math.max(window + 1, current - WINDOWS + 1);
    for (long number = from; number <= current; number++) {
      longest[(int) (number % WINDOWS)] = 0;
    }
    window = Math.max(window, current);
  }
}
