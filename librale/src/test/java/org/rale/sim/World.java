package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Role;

/** The state that all parts of a run share. */
final class World {
  /** The start of the year 2027. */
  private static final long START_MS = 1_798_761_600_000L;

  final Schedule schedule = new Schedule();
  final Coverage coverage = new Coverage(CoveragePoint.values());
  final Trace trace;
  final Dice dice;
  final Plan plan;
  final Network network;
  final Judges judges;
  final Introductions introductions = new Introductions(this);

  private @Nullable Operator operator;

  /** Machine {@code id} is at position {@code id - 1}. */
  final List<Machine> machines = new ArrayList<>();

  /**
   * @param thorough see {@link Trace}
   */
  World(Dice dice, Plan plan, boolean thorough) {
    this.dice = dice;
    this.plan = plan;
    this.trace = new Trace(schedule, thorough);
    this.network = new Network(this);
    this.judges = new Judges(this);
  }

  /** Only a restore reads the time of day (S-13). */
  long timeOfDayMs() {
    return START_MS + schedule.now() / 1_000;
  }

  void saw(CoveragePoint what) {
    coverage.saw(what);
  }

  void setOperator(Operator whoRunsIt) {
    operator = whoRunsIt;
  }

  Operator operator() {
    return Objects.requireNonNull(operator);
  }

  Machine machine(int id) {
    return machines.get(id - 1);
  }

  List<NodeProcess> running() {
    List<NodeProcess> running = new ArrayList<>();
    for (Machine machine : machines) {
      NodeProcess process = machine.process();
      if (process != null) {
        running.add(process);
      }
    }
    return running;
  }

  /** The leader; if several nodes claim to lead, the one with the highest term. */
  @Nullable NodeProcess leader() {
    NodeProcess leader = null;
    for (Machine machine : machines) {
      NodeProcess process = machine.process();
      if (process != null
          && process.status().role() == Role.LEADER
          && (leader == null || leader.status().term() < process.status().term())) {
        leader = process;
      }
    }
    return leader;
  }

  /** The running nodes that have ever joined the cluster. */
  List<NodeProcess> inCluster() {
    return running().stream().filter(each -> each.replica().identity().inCluster()).toList();
  }

  /**
   * Whether the cluster has at least so many members, all of them voters that run and are linked to
   * a leader.
   */
  boolean isComplete(int size) {
    NodeProcess leader = leader();
    List<NodeProcess> members = members();
    return leader != null
        && members.size() >= size
        && members.size() == judges.applied.membership().size()
        && members.size() == leader.status().membership().voters().size()
        && members.stream()
            .allMatch(each -> !each.machine.isPaused() && each.status().leaderId() == leader.id())
        && members.stream()
            .allMatch(each -> each == leader || network.carries(leader.id(), each.id()));
  }

  /** The running nodes in the latest membership that any node has applied. */
  List<NodeProcess> members() {
    return running().stream()
        .filter(each -> judges.applied.membership().contains(each.id()))
        .toList();
  }
}
