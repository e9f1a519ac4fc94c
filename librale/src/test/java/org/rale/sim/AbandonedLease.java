package org.rale.sim;

import org.rale.request.Request;

/**
 * After the faults of some runs, a client stops renewing its lease while the leader keeps changing.
 * The lease must expire within its ttl plus the time without a leader and a grace period, however
 * many leaders there are. {@link LeaseSafety} checks that it does not expire early.
 */
final class AbandonedLease {
  private static final long SALT = 0x6162_616e_646f_6eL;
  private static final long STEP_MICROS = 10_000;

  /** The grace that docs/store/PROTOCOL.md states. */
  private static final long GRACE_MICROS = 1_000_000;

  /** The rate of the slowest clock; see {@link Machine}. */
  private static final double SLOWEST_CLOCK = 0.975;

  private final World world;
  private final Dice dice;

  AbandonedLease(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
  }

  /** Returns whether this run had such a lease. It leaves the cluster in no particular state. */
  boolean judge() {
    long ttlMs = dice.between(3_000, 8_000);
    SingleLeaseClient leaseClient =
        dice.chance(0.15) && world.isComplete(3)
            ? SingleLeaseClient.grant(world, dice, ttlMs)
            : null;
    if (leaseClient == null) {
      return false;
    }
    world.saw(CoveragePoint.LEASE_ABANDONED);
    leaseClient.keepAlive(dice.between(50_000, 1_000_000));
    NodeProcess first = world.leader();
    NodeProcess away = dice.pick(world.members());
    boolean missesRenewals = first != null && away != first && dice.chance(0.6);
    if (missesRenewals) {
      // It hears heartbeats and counts the time, and its log stays complete, so it may lead next.
      world.network.cutLinks(first.id(), away.id());
    }
    run(dice.between(0, 2_500_000));
    leaseClient.abandon();
    run(300_000);
    if (missesRenewals) {
      first.machine.pause(1_000_000);
      world.network.mend();
    }
    long allowed = (long) (ttlMs * 1000 / SLOWEST_CLOCK) + GRACE_MICROS;
    long renewedAt = leaseClient.renewedAt();
    long led = world.schedule.now() - renewedAt;
    // A third leader would have the renewals that the second one missed.
    long untilChange = missesRenewals ? Long.MAX_VALUE : 0;
    while (!world.judges.leases.hasExpired(leaseClient.lease())) {
      run(STEP_MICROS);
      if (leaseClient.renewedAt() > renewedAt) {
        // The holder's last request had waited at a node without a link to the leader.
        renewedAt = leaseClient.renewedAt();
        led = 0;
      }
      NodeProcess leader = world.leader();
      if (leader == null || !leader.status().ready() || leader.machine.isPaused()) {
        continue;
      }
      led += STEP_MICROS;
      if (led > allowed) {
        throw new SimFailure(
            "lease "
                + leaseClient.lease()
                + " of "
                + ttlMs
                + " ms has outlived its holder by "
                + led / 1000
                + " ms with a leader");
      }
      untilChange -= STEP_MICROS;
      if (untilChange <= 0 && world.isComplete(3)) {
        depose(leader);
        untilChange = dice.between(500_000, 1_500_000);
      }
    }
    return true;
  }

  private void depose(NodeProcess leader) {
    switch (dice.below(3)) {
      case 0 -> leader.submit(new Request.Transfer(0), 1_000, response -> {});
      case 1 -> leader.machine.pause(dice.between(300_000, 1_500_000));
      default -> {
        leader.machine.crash(dice.chance(0.5));
        leader.machine.startIn(dice.between(0, 600_000));
      }
    }
  }

  private void run(long micros) {
    world.schedule.runUntil(world.schedule.now() + micros);
  }
}
