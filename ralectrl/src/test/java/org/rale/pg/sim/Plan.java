package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.List;
import org.rale.pg.cluster.Address;
import org.rale.pg.rules.Policy;
import org.rale.sim.Dice;

/**
 * What a seed decides before the run begins.
 *
 * @param faultGapMs the mean time between two random faults
 * @param aim the probability of a fault at each delicate moment
 * @param writeChance the probability of a commit in each tick
 * @param archive whether WAL is archived
 */
record Plan(
    long seed,
    int servers,
    Policy.Mode mode,
    long ttlMs,
    long marginMs,
    long maximumLag,
    List<Fault> faults,
    long faultyMs,
    long faultGapMs,
    double aim,
    double writeChance,
    boolean archive) {
  static final long HEALTH_TIMEOUT_MS = 10_000;
  static final long START_TIMEOUT_MS = 15_000;

  /** A few kinds of faults at a high rate reach states that all kinds together never reach. */
  static Plan draw(long seed, Dice dice) {
    Theme theme = Theme.of(seed);
    long ttl = 1000 * (dice.chance(0.7) ? dice.between(5, 10) : dice.between(11, 20));
    double share = dice.pick(List.of(0.06, 0.12, 0.25, 0.6));
    List<Fault> faults = new ArrayList<>();
    for (Fault fault : Fault.values()) {
      if (dice.chance(share)) {
        faults.add(fault);
      }
    }
    return new Plan(
        seed,
        dice.pick(theme != null ? List.of(2, 2, 3) : List.of(2, 2, 2, 3, 3, 3, 3, 4, 5)),
        theme != null ? theme.mode : dice.pick(List.of(Policy.Mode.values())),
        ttl,
        ttl >= 7000 && dice.chance(0.3) ? 2500 : 1500,
        dice.pick(List.of(32L << 10, 256L << 10, 1L << 20)),
        theme != null ? theme.faults : List.copyOf(faults),
        dice.between(30_000, 60_000),
        dice.pick(List.of(2_000L, 5_000L, 10_000L)),
        theme != null ? 0.6 : dice.pick(List.of(0.0, 0.1, 0.3, 0.6)),
        dice.pick(List.of(0.02, 0.2, 0.6)),
        theme != null ? theme.archive : dice.chance(0.6));
  }

  Policy policy(String node, Policy.Mode ownMode, boolean mayLead) {
    return new Policy(
        node,
        new Address(node, 5432),
        ttlMs,
        marginMs,
        ownMode,
        HEALTH_TIMEOUT_MS,
        START_TIMEOUT_MS,
        maximumLag,
        mayLead,
        false);
  }
}
