package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.postgres.Key;
import org.rale.postgres.LockOwner;

/** The agent's lease, the lock on it, and the deadline that the guard enforces. */
final class Lock {
  /** Clocks may differ by 5 %. */
  private static final long TRUSTED_PERCENT = 95;

  private final Context c;
  private long lease;
  private long abandoned = -1;
  private long validUntil = Context.LONG_AGO;
  private boolean held;
  private boolean armed;

  Lock(Context c, Agent.@Nullable Inheritance inheritance) {
    this.c = c;
    if (inheritance != null) {
      lease = inheritance.lease();
      armed = inheritance.deadline() != Action.Deadline.NONE;
      held = armed;
      validUntil = inheritance.deadline();
    }
  }

  /** Returns the lease; 0 if there is none. */
  long lease() {
    return lease;
  }

  /** Returns the lease that the agent last gave up. It must not be used again. */
  long abandoned() {
    return abandoned;
  }

  boolean held() {
    return held;
  }

  /** Returns whether the server may accept writes: the guard has a deadline. */
  boolean armed() {
    return armed;
  }

  long validUntil() {
    return validUntil;
  }

  long token() {
    return c.cluster.get(Key.PRIMARY).revision();
  }

  /** Returns the value of the lock when this agent holds it. */
  LockOwner owner() {
    return new LockOwner(c.node(), c.instance, lease);
  }

  /** Returns whether the lock is on another lease of this instance, which nothing relies on. */
  boolean leftBehind() {
    LockOwner owner = c.cluster.lock();
    return owner.node().equals(c.node())
        && owner.instance().equals(c.instance)
        && owner.lease() != lease;
  }

  /**
   * @param sentAt when the exchange began. The lease lasts from then, not from the reply
   */
  void renewed(Input.Exchanged reply, long sentAt) {
    lease = reply.lease();
    validUntil = sentAt + reply.ttlMs() * TRUSTED_PERCENT / 100 - c.policy.fenceMarginMs();
    // A backup from before initdb has the first lock, but no database to mark as restored.
    held =
        !c.cluster.isRestored()
            && !(armed && c.cluster.knowsNoDatabase())
            && c.cluster.lock().equals(owner());
    if (held && armed) {
      c.emit(new Action.Deadline(validUntil));
    }
  }

  void expire() {
    if (c.now >= validUntil) {
      // On a short lease the standbys keep the primary alive, and the guard stops it if they don't.
      held &= armed && c.shortLease.active();
      c.fresh = false;
    }
  }

  /** Stops renewing the lease. */
  void abandon() {
    if (lease != 0) {
      abandoned = lease;
    }
    lease = 0;
    held = false;
    c.fresh = false;
  }

  /** Gives the guard the deadline. That must precede anything that makes the server writable. */
  void arm() {
    armed = true;
    c.emit(new Action.Deadline(validUntil));
  }

  /** Notes that no process of PostgreSQL is left. */
  void disarm() {
    armed = false;
  }
}
