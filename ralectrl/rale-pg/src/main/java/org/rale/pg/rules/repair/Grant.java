package org.rale.pg.rules.repair;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;

/** The short lease that a standby's PostgreSQL grants to the primary's guard (P-09). */
public final class Grant {
  private static final long GRANT_AGAIN_MS = 1000;

  private final Outbox out;
  private final Shutdown shutdown;

  /**
   * Whether the running server is known to have loaded no grant. It matters only without a session.
   */
  private boolean loadedNone;

  /** An earlier agent may have withdrawn a grant a moment ago. */
  private boolean mayGrant = true;

  private long withdrawnAt = LONG_AGO;
  private long grantFailedAt = LONG_AGO;

  public Grant(Outbox out, Shutdown shutdown) {
    this.out = out;
    this.shutdown = shutdown;
  }

  /** Notes a {@link Command.Start}, which clears the grant. */
  void starting() {
    loadedNone = true;
  }

  public void observe(Observation seen, Server.Standby standby) {
    if (mayGrant && isSettled(standby, 0)) {
      withdrawnAt = seen.now();
    }
    mayGrant = !isSettled(standby, 0);
    loadedNone = !mayGrant;
  }

  /** A term that only the file has would take effect with the next reload. */
  private boolean isSettled(Server.Standby standby, long term) {
    if (!standby.hot() && !loadedNone) {
      return false;
    }
    return standby.upstream().grant() == term && standby.upstream().grantInFile() == term;
  }

  /** Grants the lease for this term, or with 0 withdraws it. */
  public void set(Observation seen, Server.Standby standby, long term) {
    if (!standby.hot() || isSettled(standby, term)) {
      return;
    }
    if (!seen.report().failure().isEmpty()) {
      grantFailedAt = seen.now();
      out.report(ProblemCode.COMMAND_FAILED, seen.report().failure());
    }
    if (seen.since(grantFailedAt) >= GRANT_AGAIN_MS) {
      mayGrant = true;
      loadedNone = false;
      out.command(new Command.Grant(term));
    }
  }

  /** Withdraws the grant, and returns whether that has taken effect. */
  public boolean withdraw(Observation seen, Server.Standby standby) {
    set(seen, standby, 0);
    if (!standby.hot() && !isSettled(standby, 0)) {
      shutdown.restartWarmStandby(seen);
    }
    return isSettled(standby, 0);
  }

  /** Returns when the standby was first seen to grant nothing. */
  public long withdrawnAt() {
    return withdrawnAt;
  }
}
