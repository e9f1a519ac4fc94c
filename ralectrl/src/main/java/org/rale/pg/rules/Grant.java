package org.rale.pg.rules;

import static org.rale.pg.rules.Observation.LONG_AGO;

import org.rale.postgres.ProblemCode;

/** The short lease that a standby's PostgreSQL grants to the primary's guard (P-09). */
final class Grant {
  private static final long GRANT_AGAIN_MS = 1000;

  private final Outbox out;

  /** The term of the last {@link Command.Grant}; -1 if an earlier agent may have sent one. */
  private long requested;

  private boolean mayGrant;
  private long withdrawnAt = LONG_AGO;
  private long grantFailedAt = LONG_AGO;

  Grant(Outbox out, boolean fast) {
    this.out = out;
    // An earlier agent may have withdrawn a grant a moment ago.
    mayGrant = fast;
    requested = fast ? -1 : 0;
  }

  void observe(Observation seen, Server.Standby standby) {
    if (mayGrant && standby.upstream().grant() == 0) {
      withdrawnAt = seen.now();
    }
    mayGrant = standby.upstream().grant() != 0;
  }

  /** Grants the lease for this term, or with 0 withdraws it. */
  void set(Observation seen, Server.Standby standby, long term) {
    // A grant that sessions don't see yet would take effect later, unless it is overwritten.
    if (standby.upstream().grant() == term && requested == term) {
      return;
    }
    if (!seen.report().failure().isEmpty()) {
      grantFailedAt = seen.now();
      out.report(ProblemCode.COMMAND_FAILED, seen.report().failure());
    }
    if (seen.since(grantFailedAt) >= GRANT_AGAIN_MS) {
      mayGrant = true;
      requested = term;
      out.command(new Command.Grant(term));
    }
  }

  /** Withdraws the grant, and returns whether that has taken effect. */
  boolean withdraw(Observation seen, Server.Standby standby) {
    set(seen, standby, 0);
    return requested == 0 && standby.upstream().grant() == 0;
  }

  /** Returns when the standby was first seen to grant nothing. */
  long withdrawnAt() {
    return withdrawnAt;
  }
}
