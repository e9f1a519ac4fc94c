package org.rale.ralectrl.bench;

import java.time.Duration;

/**
 * What the user wants to measure.
 *
 * @param readsPercent the share of reads in MIX, 0 to 100
 * @param valueBytes the size of each value
 * @param keys the number of keys, at most {@link #MAX_KEYS}
 * @param outstanding the number of requests in flight on all connections together, at least one for
 *     each
 * @param measured how long to measure
 * @param warmUp how long to run before that; may be zero
 * @param prefix the beginning of each key; not empty
 * @param seed determines the random keys and values
 * @param timeout how long a server may be silent
 */
public record BenchSettings(
    BenchOperation operation,
    int readsPercent,
    int valueBytes,
    int keys,
    int outstanding,
    int connections,
    Duration measured,
    Duration warmUp,
    String prefix,
    long seed,
    Duration timeout) {
  /** The number of digits that follow the prefix in a key. */
  public static final int DIGITS = 9;

  public static final int MAX_KEYS = 100_000_000;

  /** Returns the key with this number, from 0. */
  public String key(int number) {
    String digits = Integer.toString(number);
    return prefix + "0".repeat(DIGITS - digits.length()) + digits;
  }
}
