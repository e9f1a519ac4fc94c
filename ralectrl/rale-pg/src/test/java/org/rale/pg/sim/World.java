package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Server;
import org.rale.sim.Coverage;
import org.rale.sim.Dice;
import org.rale.sim.Schedule;

/** What the parts of one cluster share. A run with {@link TwoSites} has two. */
final class World {
  /** PostgreSQL and the guards advance in steps of this length. */
  static final long TICK_MS = 50;

  final Schedule schedule;
  final Coverage coverage;
  final List<Machine> machines = new ArrayList<>();

  /** All stints, the oldest first. */
  final List<Stint> stints = new ArrayList<>();

  /** The timelines whose history files are in the archive. */
  final Set<Long> archivedHistories = new HashSet<>();

  final Dice dice;
  final Plan plan;
  final Store store;
  final Commits commits = new Commits(this);
  final Timelines timelines;
  final Operator operator = new Operator(this);
  final Restores restores = new Restores(this);
  final SharedChanges shared = new SharedChanges(this);
  final Overwrites overwrites = new Overwrites(this);
  final Cutovers cutovers = new Cutovers(this);
  final Pooler pooler = new Pooler(this);
  final Faults faults;

  /** The events so far; null if the run is not traced. */
  final @Nullable List<String> events;

  /** When an agent last began to look for history files in the archive. */
  long scannedAt;

  /** Whether clients commit in every tick, so that the first acknowledgment shows at once. */
  boolean clientsAreBusy;

  /** Whether a clock was so wrong that no lease can be relied on. */
  boolean clocksWereWrong;

  /** Null unless this cluster is one of two sites. */
  @Nullable TwoSites sites;

  private long connections;

  World(long seed, Set<Fault> omitted, boolean traced) {
    this(seed, dice -> Plan.draw(seed, dice), omitted, traced, null);
  }

  World(Plan plan, boolean traced) {
    this(plan.seed(), dice -> plan, Set.of(), traced, null);
  }

  /**
   * @param first the first site, if this is the second
   */
  World(
      long seed,
      Function<Dice, Plan> planner,
      Set<Fault> omitted,
      boolean traced,
      @Nullable World first) {
    schedule = first == null ? new Schedule() : first.schedule;
    coverage = first == null ? new Coverage(Seen.values()) : first.coverage;
    timelines = first == null ? new Timelines(this) : first.timelines;
    dice = new Dice(seed);
    plan = planner.apply(dice.split());
    events = first != null ? first.events : traced ? new ArrayList<>() : null;
    store = new Store(this);
    faults = new Faults(this, omitted);
    for (int index = 0; index < plan.servers(); index++) {
      machines.add(new Machine(this, index));
    }
  }

  /** Returns the time of day. */
  long epochMs() {
    return 1_700_000_000_000L + now();
  }

  long now() {
    return schedule.now();
  }

  /** Returns the time at a random distance from now. */
  long in(long leastMs, long mostMs) {
    return now() + dice.between(leastMs, mostMs);
  }

  void after(long leastMs, long mostMs, Runnable action) {
    schedule.after(dice.between(leastMs, mostMs), action);
  }

  /** Advances by one tick. */
  void tick() {
    schedule.runUntil(now() + TICK_MS);
    if (sites == null) {
      tickCluster();
    } else {
      sites.tick();
    }
  }

  void tickCluster() {
    for (Machine machine : machines) {
      machine.tick();
    }
    store.expireLeases();
    pooler.judge();
  }

  /** Advances until the condition holds, and returns false if the time runs out first. */
  boolean await(long limitMs, BooleanSupplier condition) {
    long end = now() + limitMs;
    while (!condition.getAsBoolean()) {
      if (now() >= end) {
        return false;
      }
      tick();
    }
    return true;
  }

  /** Returns a connection whose process ID and port no other has. */
  Server.Client newClient(String host) {
    connections++;
    return new Server.Client(connections, host, connections);
  }

  void saw(Seen situation) {
    coverage.saw(situation);
  }

  boolean isTraced() {
    return events != null;
  }

  void trace(Object subject, Object event, Object detail) {
    if (events != null) {
      Object label = subject instanceof Machine ? subject : plan.label() + subject;
      events.add(String.format(Locale.ROOT, "%8.3f %s: %s %s", now() / 1e3, label, event, detail));
    }
  }

  @Nullable Machine machine(String name) {
    for (Machine machine : machines) {
      if (machine.name.equals(name)) {
        return machine;
      }
    }
    return null;
  }

  /** Returns the machine of either site that has this address, whatever the port. */
  @Nullable Machine machineAt(Address address) {
    for (Machine machine : sites == null ? machines : sites.machines) {
      if (machine.configured.address().host().equals(address.host())) {
        return machine;
      }
    }
    return null;
  }

  /** Returns whether a server of the other site has written this stint. */
  boolean isRemote(Stint stint) {
    return sites != null && sites.other(this).stints.contains(stint);
  }

  /** Returns whether the store says that no server of this site may take the lock. */
  boolean hasNoLeader() {
    return store.state().site().hasNoLeader();
  }

  /** Returns the server that an agent has made writable, and not a frozen predecessor. */
  @Nullable Machine primary() {
    Machine primary = null;
    for (Machine machine : machines) {
      if (machine.isWritable()
          && machine.disk.log.stint().managed
          && (primary == null || machine.disk.log.timeline() > primary.disk.log.timeline())) {
        primary = machine;
      }
    }
    return primary;
  }

  /** Returns the standbys in other zones than the primary's, or all if there are none. */
  List<Machine> standbysToAwait(Machine primary) {
    List<Machine> apart =
        machines.stream()
            .filter(each -> each.policy.traits().isApartFrom(primary.policy.traits()))
            .toList();
    return apart.isEmpty() ? machines.stream().filter(each -> each != primary).toList() : apart;
  }

  /** Returns the WAL that an agent's primary wrote up to a position; null if none did. */
  @Nullable Log logAt(Position position) {
    Log log = ownLogAt(position);
    return log != null || sites == null ? log : sites.other(this).ownLogAt(position);
  }

  private @Nullable Log ownLogAt(Position position) {
    for (int index = stints.size() - 1; index >= 0; index--) {
      Stint stint = stints.get(index);
      if (stint.managed
          && stint.timeline == position.timeline()
          && stint.start() <= position.lsn()) {
        return stint.upTo(Math.min(stint.end, position.lsn()));
      }
    }
    return null;
  }
}
