package org.rale.pg.rules.sync;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.function.ToLongFunction;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.lock.AcknowledgedWal;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Measures for how long a primary's commits have waited for standbys that confirm nothing, whether
 * or not the agent has a session. Its expiry only begins the steps of {@link SyncStandby}.
 *
 * <p>Only a confirmation starts the time over, or a restart of PostgreSQL, which ends all commits
 * that wait. Crashes do so only until the leader gives up its lock for them.
 */
final class CommitDeadline {
  /**
   * A WAL receiver retries every 5 s, unless the primary's agent has a session and can announce
   * that it is ready.
   */
  static final long RETRY_MS = 5000 + SyncStandby.RECONNECT_MS;

  /** One long gap between two reports may be a pause of the primary itself. */
  private static final int FEWEST_REPORTS = 3;

  private final ServerHealth health;

  private int starts;
  private int failures;
  private Quorum awaited = Quorum.NONE;

  /** The furthest LSNs that the standbys were seen to have confirmed, and to owe. */
  private long confirmed;

  private long owed;

  /** The time of the last report, if that showed a wait. */
  private long waitingAt = LONG_AGO;

  private long waitedMs;

  CommitDeadline(ServerHealth health) {
    this.health = health;
  }

  /**
   * @param recorded the standbys in the key sync
   */
  void observe(Observation seen, Server.Primary primary, Quorum recorded) {
    Quorum quorum =
        primary.syncNames().equals(Command.NOBODY)
            ? recorded
            : Quorum.parseNames(primary.syncNames());
    owed = seen.position().lsn();
    long flushed = quorum.isEmpty() ? owed : AcknowledgedWal.flushedBy(primary, quorum);
    measure(seen, quorum, flushed, flushed < owed);
  }

  /** Goes by the commits that wait, and by what the standbys' agents report. */
  void observe(Observation seen, Server.Unavailable primary, Quorum recorded) {
    long oldest = primary.awaited();
    // A client may cancel its wait, but the standby owes that WAL all the same.
    owed = Math.max(owed, oldest);
    long received = reported(seen, recorded, AgentReport::lsn);
    // As with a session, a standby is not dropped for the replay that remote_apply waits for.
    if (oldest == 0
        || (received >= oldest && reported(seen, recorded, AgentReport::replayed) < oldest)) {
      measure(seen, recorded, received, received == 0 || received < owed);
    } else {
      measure(seen, recorded, Math.min(received, oldest), true);
    }
  }

  /** Returns the LSN that the required number of standbys have reached, among those that stream. */
  private long reported(Observation seen, Quorum quorum, ToLongFunction<AgentReport> position) {
    if (quorum.isEmpty()) {
      return Math.max(1, owed);
    }
    long[] reached =
        seen.cluster().members().stream()
            .filter(member -> member.streaming() && quorum.contains(member.name()))
            .mapToLong(position)
            .sorted()
            .toArray();
    return reached.length < quorum.required() ? 0 : reached[reached.length - quorum.required()];
  }

  private void measure(Observation seen, Quorum quorum, long reached, boolean waits) {
    boolean restarted =
        (starts != health.starts() || failures < health.failures())
            && health.failures() < ServerHealth.MAX_PRIMARY_FAILURES;
    starts = health.starts();
    failures = health.failures();
    boolean same = quorum.equals(awaited);
    // The standbys that replace an overdue one get their own time.
    if (!waits || restarted || (same ? reached > confirmed : hasExpired(seen))) {
      startOver();
    } else if (waitingAt != LONG_AGO) {
      waitedMs += Math.min(seen.reportedAt() - waitingAt, limitMs(seen) / FEWEST_REPORTS + 1);
    }
    waitingAt = waits ? seen.reportedAt() : LONG_AGO;
    confirmed = same ? Math.max(confirmed, reached) : reached;
    awaited = quorum;
  }

  /** Gives a remedy time to take effect. */
  void startOver() {
    waitedMs = 0;
  }

  long waitedMs() {
    return waitedMs;
  }

  boolean hasExpired(Observation seen) {
    return seen.policy().mode() == Policy.Mode.ON && waitedMs >= limitMs(seen);
  }

  /** Once it has expired, keeps the standbys that are to blame from being chosen again. */
  void enforce(Observation seen, StandbyProgress progress) {
    if (hasExpired(seen)) {
      awaited.standbys().forEach(name -> progress.giveUp(seen, name, confirmed, owed));
    }
  }

  /** A primary whose own disk is at fault resigns within four times stall_timeout. */
  private static long limitMs(Observation seen) {
    return Math.max(RETRY_MS, Math.max(seen.policy().ttlMs(), 4 * seen.policy().stallTimeoutMs()));
  }
}
