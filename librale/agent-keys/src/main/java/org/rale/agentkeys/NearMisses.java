package org.rale.agentkeys;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * How often a server has come close to a failover, and has remained the primary.
 *
 * @param freezes how often its guard has frozen and thawed it, since the machine started
 * @param challenges how many challenges by standbys it has rejected, since its agent started
 * @param lastSecond when the latest ended, in epoch seconds; 0 if there was none
 */
public record NearMisses(long freezes, long challenges, long lastSecond) {
  public static final NearMisses NONE = new NearMisses(0, 0, 0);

  private static final Duration RECENT = Duration.ofDays(1);

  public NearMisses {
    freezes = Math.max(0, freezes);
    challenges = Math.max(0, challenges);
    lastSecond = Math.max(0, lastSecond);
  }

  public NearMisses plus(NearMisses other) {
    return new NearMisses(
        freezes + other.freezes,
        challenges + other.challenges,
        Math.max(lastSecond, other.lastSecond));
  }

  /** Returns a phrase with the remedy, if the latest was within a day. */
  public Optional<String> note(Instant now) {
    Age age = Age.ofEpochSecond(lastSecond, now);
    return lastSecond == 0 || !age.isWithin(RECENT)
        ? Optional.empty()
        : Optional.of(
            "was frozen %s and challenged %s as the primary, last %s; if machines or links are slow at times, raise pause_tolerance (ttl limits it): see \"Pauses and distance\" in operate/FAILOVER.md"
                .formatted(times(freezes), times(challenges), age.phrase()));
  }

  private static String times(long count) {
    return count == 1 ? "once" : count + " times";
  }
}
