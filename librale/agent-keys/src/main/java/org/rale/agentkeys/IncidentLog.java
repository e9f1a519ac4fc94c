package org.rale.agentkeys;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The key {@link Key#INCIDENTS}, by which each primary continues the record of the one before.
 *
 * @param count how many incidents have been recorded; it chooses the key of the next
 * @param open the period without a synchronous standby that has not been recorded as ended
 */
public record IncidentLog(long count, @Nullable Incident open) {
  private static final int KEPT = 100;

  public static IncidentLog of(ClusterState state) {
    Map<String, String> fields = Text.fields(state.get(Key.INCIDENTS).value());
    return new IncidentLog(
        Math.max(0, Text.number(fields.getOrDefault("count", ""))),
        Incident.parse(fields, /* ongoing= */ true));
  }

  /**
   * Returns the open period for display. It may not have been closed yet, so it counts as ongoing
   * only while the store still names no synchronous standby.
   */
  public static @Nullable Incident unfinished(ClusterState state) {
    Incident open = of(state).open;
    return open == null
            || (state.has(Key.SYNC) && state.quorum().isEmpty() && !state.site().hasNoLeader())
        ? open
        : open.lasting(Text.UNKNOWN);
  }

  /** Adds to an update that this period has begun. */
  public Update begin(Update update, Incident period) {
    return update.put(Key.INCIDENTS, new IncidentLog(count, period).encode());
  }

  /** Adds to an update that the open period has ended; the argument is its final form. */
  public Update end(Update update, Incident period) {
    return new IncidentLog(count, null).add(update, period);
  }

  /** Adds to an update an incident that has ended. It replaces the oldest of a hundred. */
  public Update add(Update update, Incident incident) {
    return update
        .put(Key.INCIDENTS, new IncidentLog(count + 1, open).encode())
        .put(
            ClusterState.INCIDENT + count % KEPT,
            "version=" + Incident.VERSION + incident.encode(),
            0);
  }

  private String encode() {
    return "version=" + Incident.VERSION + " count=" + count + (open == null ? "" : open.encode());
  }
}
