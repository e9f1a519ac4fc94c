package org.rale.pg.rules.history;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ServerRequest;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Finds out when a primary last accepted writes, and why it stopped. It goes on watching while the
 * store is unreachable, since that may be the cause. No decision depends on it.
 */
final class OutageWatch {
  /** A shorter silence of the store is an ordinary election. */
  private static final long NOTABLE_STORE_MS = 3000;

  private static final long STILL_SHOWN = Long.MAX_VALUE;

  private final PrimaryLock lock;
  private final ShortLease shortLease;
  private final Shutdown shutdown;

  /** The last primary that this agent has seen at work, which may be its own; empty if none. */
  private String primary = "";

  /** When that was last seen to accept writes or, from a standby, to send WAL. */
  private long aliveAt = LONG_AGO;

  /** When the store last showed another server as the primary, and when it first did not. */
  private long shownAt = LONG_AGO;

  private long goneAt = STILL_SHOWN;

  /** The port of the WAL receiver at {@link #shownAt}, which identifies its connection. */
  private long connection;

  /** Why the local primary has stopped; null while it serves. */
  private @Nullable ChangeCause ownCause;

  private int crashes;

  /** When the guard stops the local primary unless the lock is renewed; never on a short lease. */
  private long guardedUntil = Long.MAX_VALUE;

  private long observedAt = LONG_AGO;

  /** The last period in which the store did not answer, and its last answer. */
  private long storeLostAt = LONG_AGO;

  private long storeBackAt = LONG_AGO;
  private long storeAnsweredAt = LONG_AGO;

  /** The revision of the primary's report when it was first read after that period; else 0. */
  private long revisionAtReturn;

  OutageWatch(PrimaryLock lock, ShortLease shortLease, Shutdown shutdown) {
    this.lock = lock;
    this.shortLease = shortLease;
    this.shutdown = shutdown;
  }

  void observe(Observation seen, boolean storeUnreachable) {
    observeStore(seen, storeUnreachable);
    if (primary.equals(seen.node()) && ownCause == null) {
      observeOwn(seen);
    }
    observedAt = seen.now();
    observeOther(seen);
  }

  private void observeOther(Observation seen) {
    AgentReport leader = seen.cluster().leader();
    boolean named = leader != null && leader.acceptsWrites() && !leader.name().equals(seen.node());
    boolean shown = seen.fresh() && named && !isLeftOver(seen);
    if (shown) {
      primary = seen.cluster().holder();
      ownCause = null;
      shownAt = seen.now();
      goneAt = STILL_SHOWN;
    } else if (seen.fresh() && !named && goneAt == STILL_SHOWN) {
      goneAt = seen.now();
    }
    // A new connection may lead to a former primary that has been started for reads only.
    if (seen.server() instanceof Server.Standby standby
        && standby.streaming()
        && !primary.equals(seen.node())
        && (shown || standby.vitals().receiverPort() == connection)) {
      connection = standby.vitals().receiverPort();
      aliveAt = seen.reportedAt() - standby.sourceSilentMs();
    }
  }

  /**
   * A store that returns renews all leases, so it shows a primary that may have stopped long ago.
   */
  private boolean isLeftOver(Observation seen) {
    long revision = seen.cluster().get(ClusterState.NODE + primary).revision();
    if (revisionAtReturn == 0) {
      revisionAtReturn = revision;
    }
    return seen.cluster().holder().equals(primary)
        && revision == revisionAtReturn
        && seen.since(storeBackAt) < seen.policy().ttlMs() + NOTABLE_STORE_MS;
  }

  private void observeOwn(Observation seen) {
    ownCause = whyStopped(seen);
    if (ownCause == null) {
      // A server that is silent may be serving others, so that alone begins no outage.
      aliveAt = seen.isUnavailable(Server.Cause.SILENT) ? aliveAt : seen.now();
      guardedUntil = shortLease.active() ? Long.MAX_VALUE : lock.validUntil();
    } else if (seen.now() >= guardedUntil && aliveAt >= observedAt) {
      // While the agent was stalled, the server went on until the guard stopped it.
      aliveAt = Math.max(aliveAt, guardedUntil);
    }
  }

  private void observeStore(Observation seen, boolean unreachable) {
    // The store is not to blame for the time in which the agent was not running.
    if (seen.since(observedAt) >= NOTABLE_STORE_MS || (seen.fresh() && !unreachable)) {
      storeAnsweredAt = seen.now();
    }
    if (unreachable) {
      // A store that answers once in between has not really returned.
      if (storeAnsweredAt - storeBackAt >= NOTABLE_STORE_MS) {
        storeLostAt = storeAnsweredAt;
      }
      storeBackAt = seen.now();
      revisionAtReturn = 0;
    }
  }

  private @Nullable ChangeCause whyStopped(Observation seen) {
    boolean answers =
        seen.server() instanceof Server.Primary || seen.isUnavailable(Server.Cause.REFUSING);
    if (!lock.held()
        || (seen.now() >= guardedUntil && !shutdown.reason().isEmpty())
        || (!answers && shortLease.mayHaveLapsed(seen))) {
      return new ChangeCause(
          ChangeCause.Code.LOCK_EXPIRED,
          seen.node() + " did not renew its lock in time: its agent, machine or network stalled");
    }
    ServerRequest request = seen.cluster().request();
    if (!shutdown.reason().isEmpty()) {
      return request != null
              && request.verb() == ServerRequest.Verb.RESTARTS
              && request.node().equals(seen.node())
          ? new ChangeCause(ChangeCause.Code.RESTART, "restart on request")
          : new ChangeCause(ChangeCause.Code.PRIMARY_RESTARTED, shutdown.reason());
    }
    if (!seen.writable() || !seen.mayBeServing() || crashesOf(seen) > crashes) {
      return new ChangeCause(
          ChangeCause.Code.PRIMARY_RESTARTED,
          seen.isUnavailable(Server.Cause.STOPPING)
                  || (seen.server() instanceof Server.Stopped stopped
                      && stopped.ending() == Server.Ending.CLEAN)
              ? "PostgreSQL was shut down, but not by rale-pg"
              : "PostgreSQL was restarted after a failure");
    }
    return null;
  }

  private static int crashesOf(Observation seen) {
    return seen.server() instanceof Server.Running server ? server.vitals().crashes() : 0;
  }

  /** Notes that the local server accepts writes, which ends any outage. */
  void serving(Observation seen) {
    primary = seen.node();
    aliveAt = seen.now();
    ownCause = null;
    guardedUntil = shortLease.active() ? Long.MAX_VALUE : lock.validUntil();
    crashes = crashesOf(seen);
  }

  /** Returns why the local primary stopped; null if it has not, or if this agent did not see it. */
  @Nullable ChangeCause ownCause() {
    return ownCause;
  }

  /**
   * Returns for how long no server has accepted writes; {@link Text#UNKNOWN} if this agent has not
   * seen the last primary at work.
   */
  long outageMs(Observation seen, String lastPrimary) {
    return primary.isEmpty() || !primary.equals(lastPrimary)
        ? Text.UNKNOWN
        : seen.since(beganAt(seen));
  }

  /** The store goes on showing a lost primary until its lease ends. */
  private long beganAt(Observation seen) {
    return primary.equals(seen.node())
        ? aliveAt
        : Math.min(goneAt, Math.max(aliveAt, shownAt - seen.policy().ttlMs()));
  }

  /** Corrects or completes a cause by the part that the store has played. */
  ChangeCause withStore(Observation seen, ChangeCause cause) {
    long began = primary.isEmpty() ? LONG_AGO : beganAt(seen);
    long storeMs = storeBackAt - storeLostAt;
    // From a standby, a primary that was lost together with the store looks much the same.
    boolean storeFirst =
        primary.equals(seen.node())
            ? storeLostAt <= began + NOTABLE_STORE_MS
            : storeMs >= NOTABLE_STORE_MS && storeLostAt < began - Policy.POLL_INTERVAL_MS;
    if (storeBackAt < began || cause.isPlanned()) {
      return cause;
    }
    if (storeFirst
        && (cause.code() == ChangeCause.Code.LOCK_EXPIRED
            || cause.code() == ChangeCause.Code.PRIMARY_SILENT)) {
      return new ChangeCause(
          ChangeCause.Code.STORE_UNREACHABLE,
          "raled was unreachable or had no majority, so " + primary + " could not renew its lock");
    }
    return storeMs < NOTABLE_STORE_MS
        ? cause
        : cause.followedBy("; raled was unreachable for " + storeMs / 1000 + " s");
  }
}
