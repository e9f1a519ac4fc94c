package org.rale.sim;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCommand;

/**
 * Checks that a lease neither expires, nor is reported missing, until its ttl has passed since the
 * holder sent its last confirmed request. Only a client may end it earlier. Holders must allow for
 * clock drift, so the judge subtracts it.
 */
final class LeaseSafety {
  /** The rate of the fastest clock; see {@link Machine}. */
  private static final double FASTEST_CLOCK = 1.025;

  private final World world;

  /** The time until which each lease is guaranteed. */
  private final Map<Long, Long> promised = new HashMap<>();

  /** The time at which any node first applied each lease's end. */
  private final Map<Long, Long> ended = new HashMap<>();

  private final Set<Long> revoked = new HashSet<>();
  private final Set<Long> granted = new HashSet<>();

  LeaseSafety(World world) {
    this.world = world;
  }

  /** A client was told that the lease is alive. */
  void kept(long lease, long sent, long ttlMs) {
    promised.merge(lease, sent + (long) (ttlMs * 1000 / FASTEST_CLOCK), Math::max);
    Long end = ended.get(lease);
    if (end != null) {
      check(lease, end, "has ended");
    }
  }

  /** A client is about to revoke the lease. */
  void revoking(long lease) {
    revoked.add(lease);
  }

  /** A client was told that there is no such lease. */
  void denied(long lease) {
    check(lease, world.schedule.now(), "is said to have ended");
  }

  /** Whether this cluster has ever granted a lease with this id. */
  boolean wasGranted(long lease) {
    return granted.contains(lease);
  }

  boolean hasExpired(long lease) {
    return ended.containsKey(lease);
  }

  /** A command was applied for the first time, anywhere. */
  void applied(StoreCommand command, Outcome outcome) {
    if (outcome instanceof Outcome.LeaseGranted grant) {
      granted.add(grant.lease());
    }
    if (command instanceof StoreCommand.LeaseExpire expire
        && outcome instanceof Outcome.LeaseEnded) {
      world.saw(CoveragePoint.LEASE_EXPIRED);
      ended.put(expire.lease(), world.schedule.now());
      check(expire.lease(), world.schedule.now(), "has ended");
    }
  }

  private void check(long lease, long when, String what) {
    long until = promised.getOrDefault(lease, 0L);
    if (when < until && !revoked.contains(lease)) {
      throw new SimFailure(
          "lease "
              + lease
              + " "
              + what
              + " at "
              + when / 1000.0
              + " ms, and was promised until "
              + until / 1000.0
              + " ms");
    }
  }
}
