package org.rale.pg.rules;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.rale.agentkeys.Position;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Decides for how long a standby may tell load balancers that it is synchronous, or how far it lags
 * (P-23). Both answers come from keys that go stale once the standby is cut off.
 */
final class Freshness {
  /**
   * How long a failover can leave a standby without both its primary and the store. That is one
   * unresponsive raled, and an election.
   */
  private static final long FAILOVER_MS = 3000;

  private long storeAt = LONG_AGO;
  private long primaryAt = LONG_AGO;

  /** Until when the primary's silence is no sign of a cut. */
  private long quietUntil = LONG_AGO;

  /** Until when the standby may go without following any server. */
  private long followsUntil = LONG_AGO;

  /** The lock's token when the standby last followed; 0 once a successor has had its time. */
  private long followed;

  private Position position = Position.ZERO;

  /** When replay last waited for recovery_min_apply_delay. */
  private long delayedAt = LONG_AGO;

  /** Returns for how long a standby stays synchronous after the last news of the store. */
  static long promiseMs(Policy policy) {
    return FAILOVER_MS + policy.pauseToleranceMs();
  }

  void storeAnswered(Observation seen, long askedAt) {
    storeAt = askedAt;
    if (followed != 0 && seen.token() > followed && seen.now() < followsUntil) {
      // A new primary needs a moment. One that keeps failing must not extend this for ever.
      followed = 0;
      followsUntil = Math.max(followsUntil, seen.now() + seen.policy().ttlMs());
    }
  }

  void observe(Observation seen) {
    if (!(seen.server() instanceof Server.Standby standby)) {
      return;
    }
    long ttlMs = seen.policy().ttlMs();
    boolean fast = seen.cluster().term() != 0;
    // WAL from the archive counts too.
    if (standby.streaming()
        || (!position.equals(Position.ZERO) && seen.position().isAfter(position))) {
      followed = seen.token();
      // Without fast failover, a successor first waits for ttl.
      followsUntil = seen.reportedAt() + ttlMs + (fast ? 0 : FAILOVER_MS);
    }
    position = seen.position();
    if (standby.replay() == Server.Replay.DELAYED) {
      delayedAt = seen.reportedAt();
    }
    if (standby.streaming()) {
      primaryAt = seen.reportedAt() - standby.sourceSilentMs();
    }
    long callMs = standby.upstream().callSilentMs();
    if (!fast) {
      // A WAL receiver asks a quiet primary for a sign of life only after half of ttl.
      quietUntil = primaryAt + ttlMs / 2 + promiseMs(seen.policy());
    } else if (callMs >= 0) {
      // The guard calls all the time, and only the synchronous standbys.
      quietUntil = seen.reportedAt() - callMs + promiseMs(seen.policy());
    }
  }

  /** Returns whether the key sync, as last read, can still be believed. */
  boolean knowsSync(Observation seen) {
    return seen.now() < followsUntil
        && (seen.since(storeAt) < promiseMs(seen.policy()) || seen.now() < quietUntil);
  }

  /**
   * Returns how far the standby is behind the primary, apart from what its delay explains; {@link
   * RoleStatus#UNKNOWN_LAG} if the last known position of the primary is out of date.
   */
  long lagBytes(Observation seen, Server.Standby standby, long primaryLsn) {
    long ttlMs = seen.policy().ttlMs();
    // Between two waits, it replays for a moment.
    boolean onTime = standby.delayed() && delayedAt > seen.reportedAt() - ttlMs;
    // The standby has not asked for WAL yet, so its lack of a stream means nothing.
    boolean waits = onTime && !standby.streaming() && seen.cluster().hasPrimary();
    if (isCutOff(seen)
        || (!waits && seen.now() >= followsUntil)
        || seen.since(Math.max(storeAt, primaryAt)) >= ttlMs) {
      return RoleStatus.UNKNOWN_LAG;
    } else if (waits) {
      return 0;
    }
    long received = seen.position().lsn();
    // Without the store, only the stream shows how far the primary is.
    long end = seen.fresh() ? primaryLsn : Math.max(received, primaryLsn);
    return Math.max(0, end - (onTime ? received : standby.replayed()));
  }

  /** Only a delayed standby has this warning of its own agent. */
  private static boolean isCutOff(Observation seen) {
    return seen.report().notes().warnings().stream()
        .anyMatch(each -> each.code() == ProblemCode.STANDBY_NOT_STREAMING);
  }
}
