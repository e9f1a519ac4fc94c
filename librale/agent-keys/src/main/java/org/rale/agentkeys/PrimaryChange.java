package org.rale.agentkeys;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * A promotion, as {@code rale-pg history} shows it. The store has those of the last hundred
 * timelines.
 *
 * @param epochMs when the new primary began to accept writes, by its own clock
 * @param from the previous primary; empty if there was none
 * @param outageMs about how long no server accepted writes; {@link Text#UNKNOWN} if the new primary
 *     did not see the previous one
 */
public record PrimaryChange(
    long epochMs, long timeline, String from, String to, long outageMs, ChangeCause cause) {

  public static final int KEPT = 100;
  private static final Duration RECENT = Duration.ofDays(7);

  public static PrimaryChange parse(String value) {
    Map<String, String> fields = Text.fields(value);
    return new PrimaryChange(
        Text.number(fields.getOrDefault("at", "")),
        Text.number(fields.getOrDefault("tl", "")),
        fields.getOrDefault("from", ""),
        fields.getOrDefault("to", ""),
        Text.number(fields.getOrDefault("outage", "")),
        ChangeCause.parse(fields.getOrDefault("code", ""), fields.getOrDefault("cause", "")));
  }

  /**
   * Returns the records in the order in which they were written, which neither timelines nor clocks
   * give.
   */
  public static List<PrimaryChange> ordered(Collection<StoredValue> records) {
    return records.stream()
        .sorted(
            Comparator.comparingLong(StoredValue::revision)
                .thenComparingLong(entry -> parse(entry.value()).epochMs()))
        .map(entry -> parse(entry.value()))
        .toList();
  }

  /** Returns whether a failure has moved the primary, or may have. */
  public boolean isFailover() {
    return !cause.isRoutine() && (from.isEmpty() || !from.equals(to));
  }

  /** Returns whether the change is a failover of the last week. */
  public boolean isRecentFailover(Instant now) {
    return isFailover() && epochMs >= 0 && Age.ofEpochMilli(epochMs, now).isWithin(RECENT);
  }

  /** Returns the name of its key below {@code pg/CLUSTER/}. */
  public String path(ClusterState state) {
    return ClusterState.HISTORY + serial(state, timeline) % KEPT;
  }

  /** Counts on where an upgrade begins at timeline 1 again, so that no record is replaced early. */
  public static long serial(ClusterState state, long timeline) {
    return Math.max(0, state.get(Key.FORMER_TIMELINES).number()) + Math.max(0, timeline);
  }

  /** Returns the value for the store. */
  public String encode() {
    return "at="
        + epochMs
        + " tl="
        + timeline
        + " from="
        + from
        + " to="
        + to
        + " outage="
        + outageMs
        + " cause="
        + LegacyMessages.encode(cause)
        + " code="
        + cause.code().word();
  }
}
