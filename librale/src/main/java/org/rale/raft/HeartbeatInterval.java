package org.rale.raft;

/**
 * Computes how often a leader sends heartbeats to a peer.
 *
 * <p>The interval is that of the settings, or shorter if heartbeats get lost: so short that the
 * peer hardly ever misses all of them within the shortest election timeout. (Dynatune, arXiv
 * 2507.15154, 3.3, derives the interval from the loss in the same way.)
 */
final class HeartbeatInterval {
  /**
   * The accepted probability that all heartbeats within a timeout get lost: at a hundred heartbeats
   * a second, that is once a day. Losses in bursts are more frequent; {@link LeaderSilenceHistory}
   * adapts the timeout to those.
   */
  private static final double ACCEPTED_RISK = 1e-7;

  private HeartbeatInterval() {}

  /**
   * Returns the interval in ticks, at least 1.
   *
   * @param loss the share of heartbeats that get lost, in thousandths, as measured by the peer
   */
  static int heartbeatTicks(RaftSettings settings, int loss) {
    if (!settings.adaptive() || loss <= 0) {
      return settings.heartbeatTicks();
    }
    if (loss >= Message.HeartbeatResponse.LOSS_MAX) {
      return 1;
    }
    double share = (double) loss / Message.HeartbeatResponse.LOSS_MAX;
    int needed = (int) Math.ceil(Math.log(ACCEPTED_RISK) / Math.log(share));
    int ticks = settings.electionTicksMin() / needed;
    return Math.clamp(ticks, 1, settings.heartbeatTicks());
  }
}
