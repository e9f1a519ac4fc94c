package org.rale.pg.rules.lock;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * The primary's side of fast failover. While {@link Key#SYNC} has a term, or may come to have one,
 * a standby can take the lock before it has expired. So the primary then runs on a lease of a
 * fraction of a second, which either of two sources renews: a read of the store that finds no
 * {@link Key#SUSPECT}, or the standbys, which its guard asks directly. A {@link LeaseExtension}
 * lengthens the former.
 *
 * <p>The standbys' PostgreSQL grants the short lease, so it needs no JVM, port or password.
 * Heartbeat commits would write WAL continually, and can't thaw a frozen server.
 *
 * <p>Before the key gets a term, the guard asks the future quorum for its grants, for at most a
 * second, and these already renew the lease. If the key names a standby meanwhile, only that one is
 * asked, and it withdraws its grant before it takes an expired lock.
 */
public final class ShortLease {
  private static final long RENEWAL_MS = 100;

  /** How long a new quorum has to grant the lease in advance. */
  private static final long FIRST_GRANT_MS = 1000;

  private final Outbox out;
  private final PrimaryLock lock;
  private final LeaseExtension extension;

  /** The token that this agent has resigned. */
  private long surrendered = -1;

  private boolean active;
  private NearMisses challenges = NearMisses.NONE;

  /** The quorum that is about to get the first term, and that the guard asks already. */
  private Quorum invited = Quorum.NONE;

  private long invitedAt;

  /**
   * Whether no write of a term has been attempted yet, so that the lease may last as long as the
   * lock.
   */
  private boolean unshortened;

  /** When the lease from the store ends, without its extension. */
  private long confirmedUntil = LONG_AGO;

  /** The standbys that PostgreSQL waits for; null until this agent has seen the primary. */
  private @Nullable Quorum enforced;

  /** What the guard was last told; null if an earlier agent told it. */
  private Action.@Nullable ShortLease told;

  public ShortLease(Outbox out, PrimaryLock lock, boolean inherited) {
    this.out = out;
    this.lock = lock;
    this.extension = new LeaseExtension(out);
    this.active = inherited;
  }

  public boolean active() {
    return active;
  }

  /** Returns whether the store must be read often. */
  public boolean wanted(Observation seen) {
    return lock.held() && (active || seen.policy().fast());
  }

  /** Returns how often the store is read while the lease is {@link #wanted}. */
  public long renewalMs(Observation seen) {
    return Math.min(Policy.POLL_INTERVAL_MS, RENEWAL_MS + extension.usableMs(seen) / 20);
  }

  /** A server that finds the lock expired need not wait for the extension. */
  private long until(Observation seen) {
    return Math.min(confirmedUntil + extension.usableMs(seen), lock.validUntil());
  }

  private long guardedUntil(Observation seen) {
    return unshortened ? lock.validUntil() : until(seen);
  }

  /** Returns whether a standby suspects this primary, which must object before it is replaced. */
  public boolean isChallenged(Observation seen) {
    return lock.held()
        && seen.fresh()
        && seen.cluster().has(Key.SUSPECT)
        && seen.token() != surrendered;
  }

  /** Notes that this primary has rejected a challenge that no stop of its own had caused. */
  public void countChallenge(Observation seen) {
    // After the clock was set back, NearMisses.plus would keep a time in the future.
    challenges = new NearMisses(0, challenges.challenges() + 1, seen.epochMs() / 1000);
  }

  public NearMisses nearMisses(Observation seen) {
    return challenges.plus(seen.report().notes().freezes());
  }

  /** Stops objecting to challenges of this token. */
  public void surrender(long token) {
    surrendered = token;
  }

  /** Returns whether this primary has resigned, and no challenge tells the standbys so. */
  public boolean needsChallenge(Observation seen) {
    return lock.held()
        && seen.fresh()
        && seen.token() == surrendered
        && !seen.cluster().has(Key.SUSPECT);
  }

  /**
   * Returns whether the store has not renewed the lease for a while, so that the guard may have
   * frozen the server.
   */
  public boolean mayHaveLapsed(Observation seen) {
    return active && seen.since(guardedUntil(seen)) >= Policy.POLL_INTERVAL_MS;
  }

  /**
   * @param sentAt when the exchange began
   */
  public void renewed(Observation seen, long sentAt) {
    if (lock.held() && !seen.cluster().has(Key.SUSPECT)) {
      confirmedUntil = sentAt + Action.ShortLease.LENGTH_MS;
    }
    if (lock.held()
        && seen.cluster().term() != 0
        && seen.cluster().syncPrimary().equals(seen.node())) {
      active = true;
      unshortened = false;
      invited = Quorum.NONE;
    }
    extension.measure(seen.since(sentAt));
  }

  /**
   * Begins the lease before a term is written, and returns whether it is in force. The guard first
   * obtains the standbys' grants, or a pause of the store alone would freeze the primary.
   */
  public boolean begin(Observation seen, Server.Primary primary, Quorum wanted) {
    unshortened |= !active;
    active = true;
    if (seen.cluster().term() == 0 && !wanted.equals(invited)) {
      invited = wanted;
      invitedAt = seen.now();
    }
    boolean granted = primary.granting().size() >= wanted.required();
    if ((granted || seen.since(invitedAt) >= FIRST_GRANT_MS)
        && until(seen) - seen.now() >= Action.ShortLease.LENGTH_MS / 2) {
      unshortened = false;
    }
    return !unshortened;
  }

  /** Ends the lease, after the store has confirmed a record without a term. */
  public void end() {
    active = false;
    invited = Quorum.NONE;
  }

  /** Tells the guard what has changed. */
  public void publish(Observation seen) {
    active &= lock.held() || lock.armed();
    invited = lock.held() ? invited : Quorum.NONE;
    chooseExtension(seen);
    Action.ShortLease next = Action.ShortLease.NONE;
    if (active && lock.armed()) {
      if (confirmedUntil == LONG_AGO && told == null) {
        return;
      }
      next = current(seen);
    }
    if (!next.equals(told)) {
      told = next;
      out.emit(next);
    }
  }

  /** Tells the standbys of a new extension. */
  public void announce(Observation seen) {
    if (lock.held() && lock.armed() && seen.fresh()) {
      // A new agent learns its tolerance from the same read that shows it the announced extension.
      chooseExtension(seen);
      extension.announce(seen);
    }
  }

  private void chooseExtension(Observation seen) {
    extension.choose(seen, wanted(seen) && seen.token() != surrendered);
  }

  /** The standbys that can acknowledge a commit can also prevent a failover. */
  private Action.ShortLease current(Observation seen) {
    if (seen.server() instanceof Server.Primary primary) {
      enforced = Quorum.parseNames(primary.syncNames());
    }
    // A new agent must not take the standbys away from the guard that it has inherited.
    Quorum grantors = enforced != null ? enforced : seen.cluster().quorum();
    long term =
        !invited.isEmpty() && grantors.equals(invited) ? seen.token() : seen.cluster().term();
    List<Address> addresses = new ArrayList<>();
    if (lock.held() && term == seen.token() && grantors.implies(seen.cluster().quorum())) {
      for (String name : grantors.standbys()) {
        AgentReport member = seen.cluster().member(name);
        KnownServer known = seen.cluster().server(name);
        Address address =
            member != null ? member.address() : known != null ? known.address() : null;
        if (address != null && !addresses.contains(address)) {
          addresses.add(address);
        }
      }
    }
    return new Action.ShortLease(
        Math.max(0, guardedUntil(seen)), term, addresses, Math.max(1, grantors.required()));
  }
}
