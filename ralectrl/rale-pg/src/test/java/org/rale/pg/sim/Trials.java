package org.rale.pg.sim;

import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.Dice;
import org.rale.sim.SimFailure;

/** Demands that a cluster without faults becomes whole, and survives the loss of its primary. */
final class Trials {
  /** Covers a stall, a rewind and a clone, one after the other. */
  private static final long SETTLE_MS = 120_000;

  private static final long FAILOVER_SLACK_MS = 3_000;

  private static final List<Fault> OBSTACLES =
      List.of(
          Fault.REPLAY_BLOCKED,
          Fault.RESTORE_HANGS,
          Fault.SLOW_CHECKPOINT,
          Fault.SLOW_REPLAY,
          Fault.SESSIONS_REFUSED,
          Fault.BACKENDS_CRASH,
          Fault.POSTGRES_HANGS);

  private final World world;
  private final Dice dice;
  private final FastTrials fast;

  Trials(World world) {
    this.world = world;
    dice = world.dice;
    fast = new FastTrials(world);
  }

  /** Waits until the cluster is whole, and forces a failover if no server may be promoted. */
  Machine settle() {
    long end = world.now() + SETTLE_MS;
    while (!world.await(3_000, this::isWhole)) {
      require(world.now() < end, "the cluster does not become whole");
      world.overwrites.withdrawUnusable();
      world.operator.reinitOtherSystems();
      world.operator.cancelReinitOfPrimary();
      world.operator.forceIfStuck(dice.pick(world.machines));
    }
    return world.primary();
  }

  boolean isWhole() {
    Machine primary = world.primary();
    ClusterState state = world.store.state();
    if (primary == null
        || !state.holder().equals(primary.name)
        || world.restores.isPending()
        || Cutover.underWay(state) != null
        || state.has(Key.SWITCHOVER)
        || state.has(Key.POOLERS)
        || state.request() != null
        || world.now() - primary.postgres.lastAcknowledgedAt > 500
        || primary.postgres.lastAcknowledgedAt < 0) {
      return false;
    }
    for (Machine machine : world.machines) {
      Postgres postgres = machine.postgres;
      AgentReport member = state.member(machine.name);
      if (postgres == null
          || member == null
          || machine.agent == null
          || machine.agent.stopRequested
          || machine.reinit
          || !machine.policy.equals(machine.configured)
          || !postgres.answersAgent()
          || (machine == primary
              ? member.state() != AgentReport.State.PRIMARY
              : !isCaughtUp(machine, primary) || !member.streaming())) {
        return false;
      }
    }
    if (!state.quorum().standbys().stream()
        .map(world::machine)
        .allMatch(world.standbysToAwait(primary)::contains)) {
      return false;
    }
    if (fast.isWanted()) {
      return fast.isInEffect(primary);
    }
    if (primary.isOnShortLease()) {
      return false;
    }
    return primary.policy.mode() == Policy.Mode.OFF
        ? !state.has(Key.SYNC)
        : state.syncPrimary().equals(primary.name)
            && primary.postgres.syncCommit.counts(state.get(Key.SYNC).value().split(" ", -1)[1]);
  }

  static boolean isCaughtUp(Machine standby, Machine primary) {
    Startup recovery = standby.postgres.recovery;
    return recovery.streamsFrom(primary)
        && !recovery.needsRestart
        && standby.world.now() >= recovery.blockedUntil
        && standby.disk.role == Data.Role.STANDBY
        && primary.disk.log.end() - recovery.replayed < 8 * Log.PAGE;
  }

  /** Waits until the cluster has been whole for long enough that no earlier fault has an effect. */
  Machine calmDown() {
    for (int attempt = 0; attempt < 10; attempt++) {
      Machine primary = settle();
      Postgres postgres = primary.postgres;
      long until = Math.max(world.now() + 3_000, world.store.lateWritesUntil);
      if (!world.await(until - world.now(), () -> primary.postgres != postgres)
          && settle() == primary) {
        return primary;
      }
    }
    throw new SimFailure("the primary keeps changing without faults");
  }

  /** Tries one piece of daily work. */
  void maintain() {
    long choice = world.plan.seed() % 9;
    // These trials expect every standby to be in the quorum.
    boolean timed = fast.isWanted() && world.plan.zones().isEmpty();
    if (timed && DataAtRisk.extraMs(world) > 0) {
      fast.pause(calmDown());
    }
    if (choice > 3
        && world.plan.seed() / 9 % 3 == 0
        && world.machines.get(0).configured.mode() == Policy.Mode.ON) {
      DoubleFaults.judge(world, calmDown());
      return;
    }
    if (choice > 2 && choice < 7 && timed) {
      fast.disturb(calmDown(), choice - 3);
      return;
    }
    if (choice >= 7 && timed) {
      new SingleFaults(world).judge(calmDown());
    }
    if (choice > 3) {
      return;
    }
    Machine primary = calmDown();
    world.trace("trial", "of daily work", choice);
    world.pooler.clientsFailed = false;
    Postgres before = primary.postgres;
    if (choice == 0) {
      // A higher number, as after a promotion by hand, rules out continuing the timeline.
      boolean resumable =
          world.store.state().get(Key.TIMELINE).number() == primary.disk.log.timeline();
      world.operator.request("restart", primary);
      require(
          world.await(30_000, () -> primary.postgres != before), "the primary is not restarted");
      require(world.await(30_000, () -> world.primary() != null), "the primary does not return");
      require(
          primary.isWritable() && (primary.disk.unloggedRows || !resumable),
          "a restart empties unlogged tables");
      world.saw(Seen.TRIAL_RESTART);
    } else if (choice == 1) {
      primary.endAgent(dice.between(300, 900));
      boolean ended = world.await(world.plan.ttlMs(), () -> primary.postgres != before);
      require(!ended, "a restart of the agent stops PostgreSQL");
    } else if (choice == 2) {
      switchOver(primary);
    } else {
      Machine standby = standbyOf(primary);
      standby.suspect = false;
      world.faults.strike(
          dice.chance(0.5) ? Fault.WRONG_PASSWORD : Fault.NETWORK_CUT, standby, 35_000);
      standby.postgres.recovery.disconnect();
      Postgres serving = standby.postgres;
      primary.disk.oldest = Math.min(primary.disk.oldest, standby.disk.oldest);
      require(
          !world.await(35_000, () -> standby.postgres != serving),
          "a standby with good data is stopped");
    }
    if (world.plan.poolers()) {
      require(!world.pooler.clientsFailed, "the primary is stopped while the pooler is not paused");
      require(world.await(5_000, () -> !world.pooler.paused), "the pooler stays paused");
    }
  }

  private void switchOver(Machine primary) {
    String synchronous = world.store.state().synchronousStandby();
    Machine target =
        synchronous.isEmpty() || fast.isWanted() ? standbyOf(primary) : world.machine(synchronous);
    world.faults.strike(dice.pick(List.of(Fault.LOGICAL_SENDER, Fault.BULK_LOAD)), primary, 0);
    Postgres before = primary.postgres;
    world.operator.switchover(target.name);
    world.await(
        25_000,
        () ->
            target.isWritable()
                || (world.primary() == primary && !world.store.state().has(Key.SWITCHOVER)));
    boolean refused = primary.postgres == before && world.store.state().has(Key.SWITCHOVER_REFUSAL);
    require(
        target.isWritable() || refused,
        "the switchover is neither done, nor refused while writes go on");
  }

  private Machine standbyOf(Machine primary) {
    return dice.pick(world.machines.stream().filter(machine -> machine != primary).toList());
  }

  /** Takes the primary away, in half of the runs with an obstacle on the standbys. */
  void loseThePrimary() {
    // While it warns of an impostor, a primary goes on alone if that standby reconnects.
    require(world.await(SETTLE_MS, () -> !warnsOfImpostor()), "an impostor is never forgotten");
    Machine primary = calmDown();
    long limit = world.plan.ttlMs() + FAILOVER_SLACK_MS;
    List<Machine> standbys = world.machines.stream().filter(machine -> machine != primary).toList();
    int turn = (int) (world.plan.seed() % ((fast.isWanted() ? 4 : 2) * OBSTACLES.size()));
    Fault drawn = turn < OBSTACLES.size() ? OBSTACLES.get(turn) : Fault.POWER_LOST;
    // Between two crashes, a busy primary may get further ahead than a small maximum_lag allows.
    boolean tight =
        primary.policy.mode() == Policy.Mode.OFF && world.plan.maximumLag() <= Log.SEGMENT;
    Fault fault = drawn == Fault.BACKENDS_CRASH && tight ? Fault.POWER_LOST : drawn;
    world.trace("trial", "of a failover with", fault);
    Postgres failed = primary.postgres;
    if (fault == Fault.BACKENDS_CRASH || fault == Fault.POSTGRES_HANGS) {
      world.faults.strike(fault, primary, 1_000_000);
      limit += (Plan.HEALTH_TIMEOUT_MS + Plan.START_TIMEOUT_MS);
    } else {
      if (fault != Fault.POWER_LOST) {
        standbys.forEach(standby -> world.faults.strike(fault, standby, 1_000_000));
        limit += obstruct(fault, primary);
      } else if (fast.isWanted()) {
        limit = fast.prepareFailover(primary);
      }
      primary.lost = true;
      world.faults.strike(Fault.POWER_LOST, primary, 0);
    }
    world.clientsAreBusy = true;
    long end = world.now() + limit;
    String late = " within " + limit + " ms of " + fault;
    boolean mayReturn = fault == Fault.POSTGRES_HANGS;
    require(
        world.await(
            limit,
            () ->
                world.primary() != null
                    && world.primary().postgres != failed
                    && (mayReturn || world.primary() != primary)),
        "no server takes over" + late);
    Machine next = world.primary();
    Postgres promoted = next.postgres;
    // In mode strict, commits also wait for a standby, which may need a rewind or a long replay.
    boolean canFollow =
        standbys.stream()
            .anyMatch(each ->
                each != next
                    && next.disk.log.contains(each.disk.log)
                    && (world.plan.zones().isEmpty()
                        || each.policy.traits().isApartFrom(next.policy.traits())));
    if (next.policy.mode() != Policy.Mode.STRICT || (canFollow && fault != Fault.SLOW_REPLAY)) {
      require(
          world.await(end - world.now(), () -> promoted.lastAcknowledgedAt >= 0),
          "no commit is acknowledged" + late);
    }
    world.saw(Seen.TRIAL_FAILOVER);
  }

  private boolean warnsOfImpostor() {
    return world.store.state().members().stream()
        .flatMap(member -> member.agent().warnings().stream())
        .anyMatch(warning -> warning.code() == ProblemCode.UNKNOWN_WAL_RECEIVER);
  }

  /** Lets an obstacle take effect, and returns by how much it may delay the failover. */
  private long obstruct(Fault fault, Machine primary) {
    if (fault == Fault.SLOW_REPLAY) {
      // This takes longer to replay than the lock lasts and a start may take, together.
      primary.postgres.write(
          (world.plan.ttlMs() + 2 * Plan.START_TIMEOUT_MS) / World.TICK_MS * Startup.SLOW_RECORDS);
      world.machines.forEach(machine -> machine.disturbedUntil = 0);
    }
    world.clientsAreBusy = fault != Fault.SLOW_REPLAY;
    world.await(fault == Fault.SESSIONS_REFUSED ? 0 : 500, () -> false);
    return switch (fault) {
      case SLOW_REPLAY -> 6 * Plan.START_TIMEOUT_MS;
      case SESSIONS_REFUSED -> Plan.HEALTH_TIMEOUT_MS + Plan.START_TIMEOUT_MS;
      case SLOW_CHECKPOINT -> primary.policy.mode() == Policy.Mode.OFF ? 0 : 5_000;
      default -> 2_000;
    };
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new SimFailure(otherwise);
    }
  }
}
