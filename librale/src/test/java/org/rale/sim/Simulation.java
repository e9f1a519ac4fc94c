package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.rale.history.History;
import org.rale.raft.Member;

/**
 * One run: a cluster is founded and used under faults. Then the faults end, and it must recover.
 */
final class Simulation {
  /**
   * The result of a run.
   *
   * @param hash a hash of all events
   * @param writes the number of acknowledged writes
   * @param coverage the situations that the run reached
   */
  record Result(long hash, long events, long writes, long applied, Coverage coverage) {}

  private static final long HEAL_MICROS = 10_000_000;

  /** A backlog may be written to a slow disk one entry at a time. */
  private static final long BACKLOG_SYNCS = 200;

  private static final long STEP_MICROS = 100_000;

  private static final long MEMBERSHIP_MICROS = 40_000_000;

  /** Several of the longest election timeouts. */
  private static final long QUIET_MICROS = 1_500_000;

  /** A leadership transfer that was requested earlier may still take place. */
  private static final long MOST_TERMS = 2;

  /** How long after its deadline a request may be answered, since ADD has to roll back. */
  private static final long SLACK_MICROS = 2_500_000;

  private final long seed;
  private final World world;
  private final History history = new History();
  private final List<Client> clients = new ArrayList<>();
  private final TransactionWorkload steps;
  private final Watchers watchers;
  private final Connections connections;
  private final PartialPartition partialPartition;
  private final Operator operator;
  private final Faults faults;
  private final RollingReplacement renewal;
  private final ReplacementCluster successor;
  private final Relocation relocation;

  private Simulation(long seed, boolean thorough, ShrinkLimits limits) {
    this.seed = seed;
    Dice dice = new Dice(seed);
    Plan plan = Plan.draw(dice.split()).within(limits);
    world = new World(dice, plan, thorough);
    List<Member> founders =
        IntStream.rangeClosed(1, plan.founders()).mapToObj(Machine::member).toList();
    watchers = new Watchers(seed, world);
    connections = new Connections(seed, world);
    partialPartition = new PartialPartition(seed, world);
    for (int id = 1; id <= plan.nodes(); id++) {
      world.machines.add(new Machine(id, world, founders, watchers, connections.share()));
    }
    for (int id = 1; id <= plan.clients(); id++) {
      clients.add(new Client(id, world, history));
    }
    steps = new TransactionWorkload(seed, world, history);
    operator = new Operator(world);
    world.setOperator(operator);
    faults = new Faults(world, operator);
    successor = new ReplacementCluster(seed, world);
    renewal = new RollingReplacement(seed, world, operator);
    relocation = new Relocation(seed, world);
  }

  /**
   * @throws AssertionError when something does not hold, with the seed and the last events
   */
  static Result run(long seed) {
    return run(seed, false, ShrinkLimits.NONE);
  }

  /**
   * @param thorough see {@link Trace}
   */
  static Result run(long seed, boolean thorough, ShrinkLimits limits) {
    Simulation simulation = new Simulation(seed, thorough, limits);
    try {
      return simulation.run();
    } catch (RuntimeException e) {
      throw new AssertionError(simulation.report(e), e);
    }
  }

  private String report(RuntimeException e) {
    String sentence = "seed " + seed + ": " + e.getMessage();
    return sentence
        + "\n"
        + world.plan
        + "\n"
        + world.trace.text(String.valueOf(e.getMessage()))
        + "\n"
        + sentence
        + "\nagain: scripts/sim --seed "
        + seed;
  }

  private Result run() {
    new OlderDisks(seed, world).begin();
    for (Machine machine : world.machines) {
      long late = world.dice.chance(0.2) ? world.dice.between(0, 2_500_000) : 0;
      world.schedule.after(late, machine::start);
    }
    world.network.begin();
    world.network.releases.begin();
    clients.forEach(Client::begin);
    steps.begin();
    watchers.begin();
    connections.begin();
    operator.begin();
    faults.begin();
    successor.begin();
    relocation.begin();
    runUntil(world.plan.faultyMicros());
    world.trace.add("the faults are over");
    world.introductions.begin();
    relocation.end();
    faults.end();
    operator.end();
    clients.forEach(Client::end);
    steps.end();
    watchers.end();
    connections.end();
    heal();
    moveBack();
    renew();
    readAll();
    history.judge();
    connections.judge();
    successor.judge();
    if (!new RebuiltNode(seed, world).judge()
        && !new SlowMachines(seed, world).judge()
        && !new AbandonedLease(seed, world).judge()) {
      partialPartition.judge();
      if (!new SmallHeaps(seed, world).judge()) {
        new LargeLimits(seed, world).judge();
      }
    }
    new OneCluster(seed, world).judge();
    return new Result(
        world.trace.hash(),
        world.trace.count(),
        history.writesDone(),
        world.judges.applied.last(),
        world.coverage);
  }

  private void heal() {
    Convergence recovery = recover();
    while (!clients.stream().allMatch(Client::isIdle)
        || !steps.isIdle()
        || !watchers.isIdle()
        || !connections.isIdle()) {
      step();
    }
    long until = world.schedule.now() + HEAL_MICROS;
    while (!world.judges.reference.leases().isEmpty()) {
      requireTime(until, "the end of leases " + world.judges.reference.leases());
      step();
    }
    if (world.dice.chance(0.4)) {
      operator.demandMembership();
      until = world.schedule.now() + MEMBERSHIP_MICROS;
      while (recovery.missingMembers() != null) {
        requireTime(until, recovery.missingMembers());
        step();
      }
    }
  }

  private Convergence recover() {
    Convergence recovery = new Convergence(world, operator);
    long until = world.schedule.now() + HEAL_MICROS + BACKLOG_SYNCS * world.plan.diskMicros();
    while (recovery.missing() != null) {
      requireTime(until, recovery.missing());
      recovery.tryWrites();
      step();
    }
    return recovery;
  }

  private void moveBack() {
    awaitAddresses();
    if (relocation.returnAll()) {
      recover();
      awaitAddresses();
    }
    relocation.finish();
  }

  private void awaitAddresses() {
    long until = world.schedule.now() + HEAL_MICROS;
    while (relocation.missing() != null) {
      requireTime(until, relocation.missing());
      step();
    }
  }

  private void renew() {
    if (renewal.begin()) {
      long until = world.schedule.now() + MEMBERSHIP_MICROS;
      while (renewal.missing() != null) {
        requireTime(until, renewal.missing());
        step();
      }
      recover();
    }
  }

  private void requireTime(long until, @Nullable String missing) {
    if (world.schedule.now() >= until) {
      throw new SimFailure("long after the last fault there is still missing: " + missing);
    }
  }

  private void step() {
    runUntil(world.schedule.now() + STEP_MICROS);
  }

  /**
   * Adds a final read of every key to the history, to detect lost writes. There are no faults or
   * operator actions meanwhile, so no node has a reason to campaign.
   */
  private void readAll() {
    runUntil(world.operator().quietAt());
    long term = world.judges.applied.highestTerm();
    for (int i = 0; i < world.plan.keys(); i++) {
      Client.lookAt("k" + i, world, history);
    }
    steps.lookAtAll();
    watchers.catchUp(world.judges.applied.last());
    // Watchers pick nodes at random, and each request to a non-member may time out.
    boolean strays = !watchers.haveCaughtUp() && !world.members().containsAll(world.inCluster());
    long patience = strays ? 4 * HEAL_MICROS : HEAL_MICROS;
    long until = world.schedule.now() + patience;
    long quiet = world.schedule.now() + QUIET_MICROS;
    long told = watchers.told();
    while (history.looks() < world.plan.keys() + steps.looks()
        || !watchers.haveCaughtUp()
        || world.schedule.now() < quiet) {
      requireTime(until, "a read of every key, or what the followers know");
      step();
      if (watchers.told() > told) {
        // A watcher is slow if it gets one change per reply and also asks non-members.
        told = watchers.told();
        until = world.schedule.now() + patience;
      }
    }
    long risen = world.judges.applied.highestTerm() - term;
    if (risen > MOST_TERMS) {
      throw new SimFailure("nothing goes wrong, and the terms rise by " + risen);
    }
  }

  private void runUntil(long time) {
    while (world.schedule.now() < time) {
      world.schedule.runUntil(Math.min(time, world.schedule.now() + STEP_MICROS));
      world.running().forEach(this::requireAnswers);
    }
  }

  private void requireAnswers(NodeProcess process) {
    if (!process.machine.isPaused()) {
      List<String> overdue = process.overdue(world.schedule.now() - SLACK_MICROS);
      if (!overdue.isEmpty()) {
        throw new SimFailure("node " + process.id() + " does not answer: " + overdue);
      }
    }
  }
}
