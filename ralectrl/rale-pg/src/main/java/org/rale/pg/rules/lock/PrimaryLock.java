package org.rale.pg.rules.lock;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.LockOwner;
import org.rale.pg.rules.cycle.AgentInvariant;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Inheritance;

/** The agent's lease, the lock on it, and the deadline that the guard enforces (P-01, P-02). */
public final class PrimaryLock {
  /** Clocks may differ by 5 %. */
  private static final long TRUSTED_PERCENT = 95;

  private final Outbox out;
  private long lease;
  private long abandoned = -1;
  private long validUntil = LONG_AGO;
  private boolean held;
  private boolean armed;

  public PrimaryLock(Outbox out, @Nullable Inheritance inheritance) {
    this.out = out;
    if (inheritance != null) {
      lease = inheritance.lease();
      armed = inheritance.deadline() != Action.Deadline.NONE;
      held = armed;
      validUntil = inheritance.deadline();
    }
  }

  /** Returns the lease; 0 if there is none. */
  public long lease() {
    return lease;
  }

  /** Returns the lease that the agent last gave up. It must not be used again. */
  public long abandoned() {
    return abandoned;
  }

  /** Returns whether the agent may rely on the lock. */
  public boolean held() {
    return held;
  }

  /** Returns whether the server may accept writes: the guard has a deadline. */
  public boolean armed() {
    return armed;
  }

  public long validUntil() {
    return validUntil;
  }

  /** Returns the value of the lock when this agent holds it. */
  LockOwner owner(Observation seen) {
    return new LockOwner(seen.node(), seen.instance(), lease);
  }

  /** Returns whether the store, as last read, has the lock on this agent's lease. */
  public boolean isOwned(Observation seen) {
    return seen.cluster().lock().equals(owner(seen));
  }

  /** Returns whether the lock is on another lease of this instance, which nothing relies on. */
  public boolean leftBehind(Observation seen) {
    LockOwner owner = seen.cluster().lock();
    return owner.node().equals(seen.node())
        && seen.identity().includes(owner.instance())
        && owner.lease() != lease;
  }

  /**
   * @param sentAt when the exchange began. The lease lasts from then, not from the reply
   */
  public void renewed(Observation seen, AgentInput.Exchanged reply, long sentAt) {
    lease = reply.lease();
    validUntil = sentAt + reply.ttlMs() * TRUSTED_PERCENT / 100 - seen.policy().fenceMarginMs();
    read(seen);
    if (held && armed) {
      out.emit(new Action.Deadline(validUntil));
    }
  }

  /** Takes a fresh state of the cluster, which does not move the deadline. */
  public void read(Observation seen) {
    // A backup from before initdb has the first lock, but no database to mark as restored.
    boolean restored = seen.cluster().isRestored() || (armed && seen.cluster().knowsNoDatabase());
    held = !restored && isOwned(seen);
  }

  /** Notes that {@link #validUntil} has passed. */
  public void expire(boolean onShortLease) {
    // On a short lease the standbys keep the primary alive, and the guard stops it if they don't.
    held &= armed && onShortLease;
  }

  /** Stops renewing the lease. */
  public void abandon() {
    if (lease != 0) {
      abandoned = lease;
    }
    lease = 0;
    held = false;
  }

  /**
   * Gives the guard the deadline, before the server becomes writable. The guard then stops the
   * primary in time even if the agent hangs right after the promotion (P-02).
   */
  public void arm() {
    AgentInvariant.check(held, "only the holder of the lock becomes writable (P-01)");
    armed = true;
    out.emit(new Action.Deadline(validUntil));
  }

  /** Notes that no process of PostgreSQL is left. */
  public void disarm() {
    armed = false;
  }
}
