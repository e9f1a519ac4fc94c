package org.rale.replica;

/**
 * Limits for connections that send many requests while others send few; {@link
 * org.rale.replica.requests.FairScheduler} applies them.
 *
 * @param light a connection is <i>light</i> while it has at most this many requests under way or
 *     held, 1 to 1,000,000; otherwise it is <i>heavy</i>. If more than {@value #CROWD} connections
 *     have requests, they divide {@value #CROWD} times this number among them, and each may have at
 *     least 1
 * @param together how many requests all heavy connections may have under way together, including
 *     the part that is kept free for the next one; at least 1
 * @param memoryMs for how many milliseconds the scheduler remembers that a connection was light or
 *     heavy
 */
public record FairnessLimits(int light, int together, int memoryMs) {
  /**
   * With these limits, four flooding connections have 26 requests under way together, and a single
   * one has 16. That is enough for one batch that is being synced and one that is gathered
   * meanwhile. A client that pauses for longer than {@code memoryMs} is in no hurry and needs no
   * protection.
   */
  public static final FairnessLimits DEFAULT = new FairnessLimits(32, 32, 200);

  static final int CROWD = 4;

  public FairnessLimits {
    if (light < 1 || light > 1_000_000 || together < 1 || memoryMs < 0) {
      throw new IllegalArgumentException(
          light
              + " for a light connection, "
              + together
              + " for all heavy ones, "
              + memoryMs
              + " ms");
    }
  }

  /** How many requests a light connection may have while this many connections have requests. */
  public int light(int queues) {
    return Math.max(1, Math.min(light, CROWD * light / queues));
  }
}
