package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.Address;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.Quorum;

/**
 * The primary's side of fast failover. While {@link Key#SYNC} has a term, or may come to have one,
 * a standby can take the lock before it has expired. So the primary then runs on a lease of a
 * fraction of a second, which either of two sources renews: a read of the store that finds no
 * {@link Key#SUSPECT}, or the standbys, which its guard asks directly.
 */
final class ShortLease {
  /** How often the store is read meanwhile. */
  static final long RENEWAL_MS = 100;

  private final Context c;
  private boolean active;
  private long confirmedUntil = Context.LONG_AGO;

  /** The standbys that PostgreSQL waits for; null until this agent has seen the primary. */
  private @Nullable Quorum enforced;

  /** What the guard was last told; null if an earlier agent told it. */
  private Action.@Nullable ShortLease told;

  ShortLease(Context c, boolean inherited) {
    this.c = c;
    this.active = inherited;
  }

  boolean active() {
    return active;
  }

  /** Returns whether the store must be read often. */
  boolean wanted() {
    return c.lock.held() && (active || c.policy.fast());
  }

  /** Returns whether a standby suspects this primary, which must object before it is replaced. */
  boolean isChallenged() {
    return c.lock.held() && c.fresh && c.cluster.has(Key.SUSPECT);
  }

  /**
   * @param sentAt when the exchange began
   */
  void renewed(long sentAt) {
    if (c.lock.held() && !c.cluster.has(Key.SUSPECT)) {
      confirmedUntil = sentAt + Action.ShortLease.LENGTH_MS;
    }
    if (c.lock.held() && c.cluster.term() != 0 && c.cluster.syncPrimary().equals(c.node())) {
      active = true;
    }
  }

  /** Begins the lease before a term is written, unless it would run out at once. */
  boolean begin() {
    active |= confirmedUntil - c.now >= Action.ShortLease.LENGTH_MS / 2;
    return active;
  }

  /** Ends the lease, after the store has confirmed a record without a term. */
  void end() {
    active = false;
  }

  /** Tells the guard what has changed. */
  void publish() {
    active &= c.lock.held() || c.lock.armed();
    Action.ShortLease next = Action.ShortLease.NONE;
    if (active && c.lock.armed()) {
      if (confirmedUntil == Context.LONG_AGO && told == null) {
        return;
      }
      next = current();
    }
    if (!next.equals(told)) {
      told = next;
      c.emit(next);
    }
  }

  /** The standbys that can acknowledge a commit can also prevent a failover. */
  private Action.ShortLease current() {
    if (c.server() instanceof Server.Primary primary) {
      enforced = Quorum.parseNames(primary.syncNames());
    }
    // A new agent must not take the standbys away from the guard that it has inherited.
    Quorum grantors = enforced != null ? enforced : c.cluster.quorum();
    long term = c.cluster.term();
    List<Address> addresses = new ArrayList<>();
    if (c.lock.held() && term == c.lock.token() && grantors.implies(c.cluster.quorum())) {
      for (String name : grantors.standbys()) {
        Member member = c.cluster.member(name);
        KnownServer known = c.cluster.server(name);
        Address address =
            member != null ? member.address() : known != null ? known.address() : null;
        if (address != null && !addresses.contains(address)) {
          addresses.add(address);
        }
      }
    }
    return new Action.ShortLease(
        Math.max(0, confirmedUntil), term, addresses, Math.max(1, grantors.required()));
  }
}
