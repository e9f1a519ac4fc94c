package org.rale.pg.rules.cycle;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;

/** Decides when the local server is polled, and whether its last report can still be relied on. */
public final class PollSchedule {
  private static final long SHORTEST_PAUSE_MS = 10;
  private static final long RECENT_MS = 5000;

  /** A poll without commands is bounded by its timeouts, unless the file system hangs. */
  private static final long TIMEOUTS_MS = 5000;

  private enum Status {
    NONE,
    OBSERVING,
    COMMANDING,
    HUNG
  }

  private Status status = Status.NONE;
  private long now;
  private long beganAt = LONG_AGO;
  private long endedAt = LONG_AGO;

  /** When the server or the lock last changed. */
  private long eventAt;

  /** When the agent last acted on the server. */
  private long invalidatedAt = LONG_AGO;

  private boolean reportOutdated = true;
  private boolean notified;

  // What the last decision asked for.
  private boolean frequent;
  private long requiredAt = Long.MAX_VALUE;

  public void advanceTo(long time) {
    now = time;
  }

  void beginDecision() {
    frequent = false;
    requiredAt = Long.MAX_VALUE;
  }

  void speedUp() {
    frequent = true;
  }

  void require(long time) {
    requiredAt = Math.min(requiredAt, time);
  }

  public void noteEvent() {
    eventAt = now;
  }

  /** Makes a poll due, because PostgreSQL may have exited. */
  public void serverChanged() {
    notified = true;
  }

  /** Notes an action on the server, which only a poll that begins later can show. */
  public void invalidateReport() {
    reportOutdated = true;
    invalidatedAt = now;
    noteEvent();
  }

  public boolean isReportOutdated() {
    return reportOutdated;
  }

  /** Returns whether the agent is waiting for the consequences of a recent event. */
  public boolean isUrgent() {
    return frequent && now - eventAt < RECENT_MS;
  }

  public boolean isPolling() {
    return status != Status.NONE;
  }

  public boolean isHung() {
    return status == Status.HUNG;
  }

  public long beganAt() {
    return beganAt;
  }

  /** Returns when the next poll is due. Frequent polls slow down as the last event recedes. */
  public long dueAt() {
    long pause =
        frequent
            ? Math.min(Policy.POLL_INTERVAL_MS, (beganAt - eventAt) / 8)
            : Policy.POLL_INTERVAL_MS;
    if (notified || reportOutdated) {
      pause = 0;
    }
    return Math.max(Math.min(beganAt + pause, requiredAt), endedAt + SHORTEST_PAUSE_MS);
  }

  public Action begin(List<Command> commands) {
    status = commands.isEmpty() ? Status.OBSERVING : Status.COMMANDING;
    notified = false;
    beganAt = now;
    requiredAt = Long.MAX_VALUE;
    return new Action.Poll(commands);
  }

  /**
   * @param replacingData whether a job is working on the data directory, so that no newer report is
   *     to be expected
   */
  public void end(boolean commandsPending, boolean replacingData) {
    status = Status.NONE;
    endedAt = now;
    reportOutdated = commandsPending || (!replacingData && beganAt < invalidatedAt);
  }

  /** Returns true once if the current poll has outlasted all its timeouts. */
  public boolean detectHang(Policy policy) {
    long limit =
        TIMEOUTS_MS
            + (status == Status.COMMANDING ? policy.startTimeoutMs() : policy.healthTimeoutMs());
    if (!isPolling() || isHung() || now - beganAt <= limit) {
      return false;
    }
    status = Status.HUNG;
    return true;
  }
}
