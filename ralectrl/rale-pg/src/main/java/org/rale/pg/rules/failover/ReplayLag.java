package org.rale.pg.rules.failover;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.model.Server;

/**
 * Keeps a standby that lags in replay from delaying a fast failover, since a promotion waits for
 * replay. It lets a quicker one go first, and that one fetches from it whatever WAL it lacks. This
 * changes only which standby meets P-10.
 */
final class ReplayLag {
  static final long FETCH_MS = 1500;
  static final long YIELD_MS = FETCH_MS + 1000;

  private ReplayLag() {}

  /**
   * Returns whether another standby of the quorum would accept writes sooner.
   *
   * @param first what counts before the replay
   */
  static boolean hasQuickerRival(Observation seen, Server.Standby standby, Criterion first) {
    AgentReport self = seen.cluster().member(seen.node());
    return rivals(seen)
        .filter(other -> other.mayTakeOver() && other.isFit())
        .filter(other -> self == null || !first.prefers(self, other))
        .anyMatch(other -> Criterion.isBehind(standby.replayed(), other.replayed()));
  }

  /**
   * Returns the detached standby with the most WAL, if it has more than this one, but lags or is
   * barred.
   */
  static Optional<AgentReport> donor(Observation seen, Server.Standby standby, long challenge) {
    return rivals(seen)
        .filter(other -> other.revoked() == challenge && other.lsn() > seen.position().lsn())
        .max(Comparator.comparingLong(AgentReport::lsn))
        .filter(other ->
            other.timeline() == seen.position().timeline()
                && (other.barred() || Criterion.isBehind(other.replayed(), standby.replayed())));
  }

  private static Stream<AgentReport> rivals(Observation seen) {
    return seen.cluster().members().stream()
        .filter(other ->
            other.isHotStandby()
                && !other.name().equals(seen.node())
                && seen.cluster().quorum().contains(other.name()));
  }
}
