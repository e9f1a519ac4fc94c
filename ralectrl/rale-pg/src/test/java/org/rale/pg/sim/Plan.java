package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.rale.Build;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Traits;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.Dice;

/**
 * What a seed decides before the run begins.
 *
 * @param faultGapMs the mean time between two random faults
 * @param aim the probability of a fault at each delicate moment
 * @param writeChance the probability of a commit in each tick
 * @param archive whether WAL is archived
 * @param fast whether fast failover is configured
 * @param slowServer the index of a server that lacks fast failover all the same; -1 if none does
 * @param translatesPorts whether the standbys reach the primary through a proxy
 * @param zones a letter for each server; empty if they have none
 * @param priorities a digit for each server; empty if all are equal
 * @param second whether this is the second of two sites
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
    boolean archive,
    boolean fast,
    int slowServer,
    boolean poolers,
    boolean translatesPorts,
    String zones,
    String priorities,
    boolean second) {
  /** Stands for no pause_tolerance in rale-pg.conf. */
  static final long UNSET = -1;

  static final long HEALTH_TIMEOUT_MS = 10_000;
  static final long STALL_TIMEOUT_MS = 1500;
  static final long START_TIMEOUT_MS = 15_000;

  /** A few kinds of faults at a high rate reach states that all kinds together never reach. */
  static Plan draw(long seed, Dice dice) {
    Theme theme = Theme.of(seed);
    long ttl = 1000 * (dice.chance(0.7) ? dice.between(5, 10) : dice.between(11, 20));
    Policy.Mode mode = theme != null ? theme.mode : dice.pick(List.of(Policy.Mode.values()));
    boolean fast = theme != null ? theme.isFast() : mode != Policy.Mode.OFF && dice.chance(0.5);
    double share = dice.pick(List.of(0.06, 0.12, 0.25, 0.6));
    List<Fault> faults = new ArrayList<>();
    for (Fault fault : Fault.values()) {
      if (fault != Fault.STORE_RESTORED
          && fault != Fault.IMPOSTOR
          && !Fault.RARE.contains(fault)
          && (Fault.FAST.contains(fault) ? fast && dice.chance(share + 0.1) : dice.chance(share))) {
        faults.add(fault);
      }
    }
    if (seed % 2000 >= 1500) {
      // Only the store could tell that a disk is old, and only a clock keeps a missing primary out.
      faults.removeAll(List.of(Fault.SNAPSHOT_RESTORED, Fault.CLOCK_WRONG));
      faults.addAll(Collections.nCopies(1 + faults.size() / 4, Fault.STORE_RESTORED));
    }
    if (seed % 2000 >= 1200 && seed % 2000 < 1500) {
      faults.addAll(Collections.nCopies(1 + faults.size() / 4, Fault.IMPOSTOR));
    }
    if (seed % 2000 >= 900 && seed % 2000 < 1100) {
      faults.addAll(
          Collections.nCopies(
              1 + faults.size() / 4, seed % 2 == 0 ? Fault.COMMANDS_FAIL : Fault.COMMANDS_IGNORED));
    }
    if (seed % 2000 >= 1100 && seed % 2000 < 1200) {
      faults.addAll(Collections.nCopies(1 + faults.size() / 4, Fault.RELOADS_IGNORED));
      faults.addAll(List.of(Fault.AGENT_RESTARTED, Fault.NETWORK_CUT));
    }
    if (seed % 17 < 4) {
      faults.addAll(
          Collections.nCopies(
              2 + faults.size() / 3, seed % 17 == 0 ? Fault.LOGINS_LOCKED : Fault.SAVEPOINTS));
      faults.add(Fault.POWER_LOST);
    }
    if (seed % 10 == 9) {
      faults.addAll(List.of(Fault.SHARED_MEMORY_REMOVED, Fault.LOGINS_FAIL, Fault.SENDER_HANGS));
    }
    if (fast && seed % 3 == 1) {
      faults.addAll(Collections.nCopies(1 + faults.size() / 3, Fault.TOLERANCE_CHANGED));
    }
    if (fast && seed % 20 == 13) {
      faults.addAll(Collections.nCopies(1 + faults.size() / 3, Fault.CALLS_REFUSED));
    }
    if (seed % 19 < 3) {
      faults.addAll(Collections.nCopies(1 + faults.size() / 4, Fault.LIBRARIES_UPGRADED));
      faults.addAll(List.of(Fault.POWER_LOST, Fault.AGENT_RESTARTED, Fault.ISOLATION));
    }
    if (seed % 29 < 3) {
      faults.addAll(Collections.nCopies(1 + faults.size() / 3, Fault.ADDRESS_LATE));
      faults.add(Fault.BIND_FAILS);
    }
    if (seed % 5 == 1) {
      faults.addAll(
          List.of(
              Fault.CHECKPOINTER_BUSY,
              Fault.NO_FREE_SENDER,
              Fault.STAND_IN_KILLED,
              Fault.STAND_IN_HANGS,
              Fault.NETWORK_CUT));
      if (seed % 15 == 6) {
        faults.addAll(Collections.nCopies(1 + faults.size() / 4, Fault.STAND_IN_SWITCHED));
      }
    } else if (seed % 5 == 2) {
      faults.addAll(List.of(Fault.DIRTY_BUFFERS, Fault.SWITCHOVER));
    } else if (seed % 10 == 3) {
      faults.addAll(List.of(Fault.DIRTY_BUFFERS, Fault.ARCHIVE_HANGS, Fault.SERVICE_STOPPED));
    } else if (seed % 10 == 4) {
      faults.addAll(List.of(Fault.SESSIONS_REFUSED, Fault.POLLS_TIME_OUT, Fault.SENDER_HANGS));
    }
    if (seed % 4000 >= 2900 && seed % 4000 < 3500) {
      // Until the first clone, the new database has only one copy, which must not be destroyed.
      faults.removeAll(
          List.of(Fault.SNAPSHOT_RESTORED, Fault.DISK_WIPED, Fault.DATA_DAMAGED, Fault.IMPOSTOR));
      faults.addAll(
          Collections.nCopies(
              1 + faults.size() / 4,
              seed % 2 == 0 ? Fault.DATABASE_RESTORED : Fault.DATABASE_UPGRADED));
      faults.addAll(List.of(Fault.AGENT_KILLED, Fault.POWER_LOST, Fault.CUTOVER_CANCELED));
    }
    if (overwrites(seed)) {
      // The operator accepts that the database has only one copy for a while.
      faults.removeAll(List.of(Fault.SNAPSHOT_RESTORED, Fault.DISK_WIPED, Fault.DATA_DAMAGED));
      faults.addAll(List.of(Fault.REINIT, Fault.REINIT, Fault.SWITCHOVER, Fault.SYNC_WRITE_HELD));
    }
    // The seeds with a cutover or --in-place have only one copy of the database for a while.
    if (seed % 23 < 2 && !faults.contains(Fault.CUTOVER_CANCELED) && !overwrites(seed)) {
      faults.addAll(Collections.nCopies(1 + faults.size() / 4, Fault.WAL_RESET));
    }
    if (faults.contains(Fault.CLOCK_WRONG)) {
      // Mode off and forced failovers keep the old primary out by its clock alone.
      faults.removeAll(List.of(Fault.MODE_CHANGED, Fault.FORCED_FAILOVER, Fault.WAL_RESET));
    }
    return new Plan(
        seed,
        dice.pick(theme != null ? theme.servers() : List.of(2, 2, 2, 3, 3, 3, 3, 4, 5)),
        mode,
        ttl,
        ttl >= 7000 && dice.chance(0.3) ? 2500 : 1500,
        dice.pick(List.of(32L << 10, 256L << 10, 1L << 20)),
        theme != null ? theme.faults : List.copyOf(faults),
        // Fast failover takes ten times as many steps in each second.
        !fast
            ? dice.between(30_000, 60_000)
            : theme == Theme.QUORUM_IMPOSTORS
                ? 25_000
                : theme != null ? ttl + 4000 : dice.between(6_000, 14_000),
        dice.pick(fast ? List.of(1_000L, 2_000L, 4_000L) : List.of(2_000L, 5_000L, 10_000L)),
        theme != null && !fast ? 0.6 : dice.pick(List.of(0.0, 0.1, 0.3, 0.6)),
        dice.pick(List.of(0.02, 0.2, 0.6)),
        theme != null ? theme.archive : dice.chance(0.6),
        fast,
        theme == null && dice.chance(0.1) ? dice.below(2) : -1,
        theme == Theme.POOLERS || seed % 7 == 3,
        seed % 2000 >= 1000 && seed % 2000 < 1250,
        seed % 11 == 5 ? List.of("xyxyz", "xxyyz", "xyzxy").get((int) (seed / 11 % 3)) : "",
        seed % 13 == 6 ? List.of("12345", "31221").get((int) (seed / 13 % 2)) : "",
        false);
  }

  /** Returns the plan of a {@link Scenario}: rale-pg's default settings, and no random faults. */
  static Plan scripted(
      long seed,
      int servers,
      Policy.Mode mode,
      long ttlMs,
      boolean archive,
      boolean fast,
      boolean poolers,
      boolean translatesPorts,
      String zones,
      String priorities) {
    return new Plan(
        seed,
        servers,
        mode,
        ttlMs,
        1500,
        1L << 20,
        List.of(),
        0,
        0,
        0,
        0,
        archive,
        fast,
        -1,
        poolers,
        translatesPorts,
        zones,
        priorities,
        false);
  }

  /** Returns the same settings with wait_for_other_site = off. */
  static Policy withoutWait(Policy policy) {
    return new Policy(
        policy.node(),
        policy.address(),
        policy.ttlMs(),
        policy.fenceMarginMs(),
        policy.mode(),
        policy.healthTimeoutMs(),
        policy.stallTimeoutMs(),
        policy.startTimeoutMs(),
        policy.maximumLag(),
        policy.mayLead(),
        policy.fast(),
        policy.standIn(),
        policy.traits(),
        policy.poolers(),
        false,
        policy.cautiousToleranceMs());
  }

  /** Returns the same plan for a second site with so many servers. */
  Plan forSecondSite(int count) {
    return new Plan(
        seed,
        count,
        mode,
        ttlMs,
        marginMs,
        maximumLag,
        faults,
        faultyMs,
        faultGapMs,
        aim,
        writeChance,
        archive,
        fast,
        slowServer,
        poolers,
        translatesPorts,
        zones,
        priorities,
        true);
  }

  /** Returns what precedes a name in a trace. */
  String label() {
    return second ? "second " : "";
  }

  boolean isFast(int server) {
    return fast && server != slowServer;
  }

  private Traits traits(String node, long toleranceMs) {
    int index = node.charAt(0) - 'a';
    return new Traits(
        zones.isEmpty() ? "" : zones.substring(index, index + 1),
        priorities.isEmpty() ? 1 : priorities.charAt(index) - '0',
        0,
        toleranceMs,
        Build.CURRENT.version());
  }

  Policy policy(String node, Policy.Mode ownMode, boolean mayLead, boolean ownFast) {
    return policy(node, ownMode, mayLead, ownFast, true, UNSET);
  }

  Policy policy(
      String node,
      Policy.Mode ownMode,
      boolean mayLead,
      boolean ownFast,
      boolean standIn,
      long toleranceMs) {
    return new Policy(
        node,
        new Address(second ? node + ".second" : node, 5432),
        ttlMs,
        marginMs,
        ownMode,
        HEALTH_TIMEOUT_MS,
        STALL_TIMEOUT_MS,
        START_TIMEOUT_MS,
        maximumLag,
        mayLead,
        ownFast && ownMode != Policy.Mode.OFF,
        standIn,
        traits(node, toleranceMs == UNSET ? Policy.SHORTEST_TOLERANCE_MS : toleranceMs),
        poolers ? "list" : "",
        true,
        toleranceMs == UNSET ? derivedToleranceMs() : toleranceMs);
  }

  /** Returns what an unset pause_tolerance means while a failover would destroy data. */
  long derivedToleranceMs() {
    return Math.min(5000, Math.min(ttlMs / 2, ttlMs * 95 / 100 - marginMs - 2000));
  }

  /**
   * Returns whether the operator uses --in-place. These seeds include half of those with cutovers.
   */
  static boolean overwrites(long seed) {
    return seed % 4000 >= 3200 && seed % 4000 < 3700;
  }
}
