package org.rale.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The simulated administrator, who founds the cluster, adds and removes nodes, transfers
 * leadership, and replaces disks.
 */
final class Operator {
  /** The timeout of an ADD after the fault phase. */
  private static final int ADD_MS = 4_000;

  /** After this time, no membership request can still be in progress, whatever its reply was. */
  private static final long QUIET_MICROS = 9_000_000;

  private final World world;
  private final Dice dice;
  final StaleDiskCopy staleCopy;
  private long quietAt;
  private final RetiredDisk retiredDisk;
  private final ReplacedMeanwhile replacedMeanwhile;
  final Clone clone;
  private final Map<Integer, Long> addedAt = new HashMap<>();
  private boolean founded;
  private boolean ending;

  /** The target membership; null accepts any. */
  private @Nullable List<Integer> wanted;

  Operator(World world) {
    this.world = world;
    this.dice = world.dice.split();
    this.staleCopy = new StaleDiskCopy(world, this, dice.split());
    this.retiredDisk = new RetiredDisk(world, dice.split());
    this.replacedMeanwhile = new ReplacedMeanwhile(world, this, dice.split());
    this.clone = new Clone(world, dice.split());
  }

  void begin() {
    if (world.plan.founders() == 0) {
      found();
    } else {
      founded = true;
    }
    world.schedule.after(dice.between(500_000, 2_500_000), this::order);
  }

  private void found() {
    if (world.judges.applied.last() > 0) {
      founded = true;
      return;
    }
    NodeProcess first = world.machine(1).process();
    if (first == null) {
      world.schedule.after(300_000, this::found);
      return;
    }
    first.submit(
        add(1),
        1_000,
        response -> {
          if (response instanceof Response.Added) {
            founded = true;
            addAllOthers();
          } else {
            found();
          }
        });
    world.schedule.after(
        4_000_000,
        () -> {
          if (!founded) {
            found();
          }
        });
  }

  private void addAllOthers() {
    for (Machine machine : world.machines) {
      if (machine.id != 1 && machine.id <= 3) {
        order(add(machine), 4_000);
      }
    }
  }

  static Request.Add add(int id) {
    return add(Machine.member(id));
  }

  /** The ADD of a machine that may have moved. */
  static Request.Add add(Machine machine) {
    return add(machine.config().self());
  }

  private static Request.Add add(Member node) {
    return new Request.Add(node.id(), node.name(), node.host(), node.ralePort(), node.dstorePort());
  }

  /** Ends the fault phase, and removes the nodes that have lost their disks. */
  void end() {
    ending = true;
    staleCopy.end();
    retiredDisk.end();
    replacedMeanwhile.end();
    clone.end();
    mend();
  }

  /** Picks a target membership, and keeps sending commands until it is reached. */
  void demandMembership() {
    List<Integer> all =
        world.machines.stream()
            .map(machine -> machine.id)
            .filter(id -> id == 1 || dice.chance(0.8))
            .toList();
    world.trace.add("operator wants the members", all);
    wanted = all;
  }

  @Nullable List<Integer> wanted() {
    return wanted;
  }

  private void mend() {
    Membership members = world.judges.applied.membership();
    Optional<Member> broken = members.members().stream().filter(this::lostItsDisk).findFirst();
    if (broken.isPresent()) {
      order(new Request.Remove(broken.get().id()), 1_500);
    } else {
      approach(members);
    }
    replaceDisks(members);
    world.schedule.after(500_000, this::mend);
  }

  /** One step towards the membership that is wanted. */
  private void approach(Membership members) {
    List<Integer> target = wanted;
    if (target == null) {
      return;
    }
    Optional<Integer> lacking = target.stream().filter(id -> !members.isVoter(id)).findFirst();
    if (lacking.isPresent()) {
      // Each further ADD would wait behind this one, and have too little time left for a snapshot.
      int id = lacking.get();
      if (!members.contains(id)
          || world.schedule.now() >= addedAt.getOrDefault(id, 0L) + ADD_MS * 1_000L) {
        order(add(world.machine(id)), ADD_MS);
      }
    } else {
      members.members().stream()
          .map(Member::id)
          .filter(id -> !target.contains(id))
          .findFirst()
          .ifPresent(id -> order(new Request.Remove(id), 1_500));
    }
  }

  /** Gives an empty disk to each machine that can't start and is no longer a member. */
  private void replaceDisks(Membership members) {
    for (Machine machine : world.machines) {
      if (machine.isBroken() && !members.contains(machine.id) && !retiredDisk.runsOn(machine)) {
        world.saw(CoveragePoint.REPLACED);
        // If it is still running, its next start would reject its file.
        machine.crash(false);
        machine.replaceDisk();
        machine.startIn(dice.between(0, 300_000));
      }
    }
  }

  /** Whether the member's disk is not the one that the cluster knows, or can't be read. */
  boolean lostItsDisk(Member member) {
    Machine machine = world.machine(member.id());
    NodeProcess process = machine.process();
    return machine.isBroken()
        || (process != null && member.incarnation() != process.replica().identity().incarnation());
  }

  private void order() {
    if (ending) {
      return;
    }
    if (founded) {
      choose();
    }
    world.schedule.after(dice.between(1, 2 * world.plan.operatorMicros()), this::order);
  }

  private void choose() {
    Membership members = world.judges.applied.membership();
    Optional<Member> broken = members.members().stream().filter(this::lostItsDisk).findFirst();
    if (broken.isPresent() && dice.chance(0.6)) {
      order(new Request.Remove(broken.get().id()), timeout());
      return;
    }
    replaceDisks(members);
    Optional<Machine> replaced =
        world.machines.stream()
            .filter(each -> each.hasForgotten() && each.isUp() && !members.contains(each.id))
            .findFirst();
    if (replaced.isPresent() && dice.chance(0.6)) {
      order(add(replaced.get()), timeout());
      return;
    }
    OperatorAction order = world.plan.orders().next(dice);
    if (order != null) {
      carryOut(order, dice.pick(world.machines), members);
    }
  }

  private void carryOut(OperatorAction order, Machine machine, Membership members) {
    switch (order) {
      case TRANSFER -> order(new Request.Transfer(dice.chance(0.5) ? 0 : machine.id), timeout());
      case ADD -> {
        if (!members.contains(machine.id) || dice.chance(0.2)) {
          order(add(machine), timeout());
        }
      }
      case REMOVE -> order(new Request.Remove(machine.id), timeout());
      case REMOVE_LEADER -> {
        NodeProcess leader = world.leader();
        if (leader != null) {
          world.saw(CoveragePoint.REMOVED_LEADER);
          order(new Request.Remove(leader.id()), timeout());
        }
      }
      case EMPTY_DISK -> {
        if (canLoseDiskOf(machine) && machine.isUp()) {
          machine.crash(true);
          machine.replaceDisk();
          machine.startIn(dice.between(0, 1_500_000));
        }
      }
      case REPLACE -> {
        if (canLoseDiskOf(machine) && machine.isUp()) {
          machine.die();
        }
      }
      case REPLACE_MEANWHILE -> replacedMeanwhile.begin(machine);
      case RESTART -> machine.leave(dice.latency(100_000));
      case ROLLING_RESTART -> {
        world.saw(CoveragePoint.ROLLING_RESTART);
        restartFrom(0);
      }
      case OLD_COPY -> staleCopy.begin(machine);
      case CLONE -> {
        if (!staleCopy.isUnderWay() && !retiredDisk.isUnderWay()) {
          clone.begin(machine);
        }
      }
      case RETIRED -> {
        if (!staleCopy.isUnderWay()) {
          retiredDisk.begin(machine);
        }
      }
    }
  }

  private void restartFrom(int next) {
    if (next < world.machines.size() && !ending) {
      world.machines.get(next).leave(dice.latency(100_000));
      world.schedule.after(dice.between(300_000, 2_000_000), () -> restartFrom(next + 1));
    }
  }

  private int timeout() {
    return (int) dice.between(300, 4_000);
  }

  /** The time by which all operator requests have ended. A TRANSFER may use its whole timeout. */
  long quietAt() {
    return quietAt;
  }

  void order(Request request, int timeoutMs) {
    // A node that is in no cluster would found a second one by an ADD of itself.
    List<NodeProcess> up = world.inCluster();
    if (!up.isEmpty()) {
      if (request instanceof Request.Add add) {
        addedAt.put(add.id(), world.schedule.now());
      }
      world.trace.add("operator asks", request);
      // Node clocks differ from true time by up to 5 %.
      quietAt = Math.max(quietAt, world.schedule.now() + timeoutMs * 1_100L);
      dice.pick(up).submit(request, timeoutMs, response -> {});
      boolean changes = !(request instanceof Request.Transfer);
      if (changes && world.plan.faults().has(Fault.ISOLATE) && dice.chance(0.3)) {
        world.schedule.after(dice.between(0, 30_000), this::silenceLeader);
      }
    }
  }

  /**
   * Cuts the leader's outgoing paths just after it appends a change, so that its successor lacks
   * it.
   */
  private void silenceLeader() {
    NodeProcess leader = world.leader();
    if (leader != null) {
      for (Machine other : world.machines) {
        if (other != leader.machine) {
          world.network.cut(leader.id(), other.id);
        }
      }
    }
  }

  /**
   * Whether the cluster can survive losing this disk. Data lost by a majority is unrecoverable, and
   * if all founders are wiped, they found a second cluster.
   */
  boolean canLoseDiskOf(Machine machine) {
    Membership members = world.judges.applied.membership();
    if (!founded
        || ending
        || staleCopy.isUnderWay()
        || retiredDisk.isUnderWay()
        || replacedMeanwhile.isUnderWay()
        || !allAgreeOn(members)) {
      return false;
    }
    if (members.contains(machine.id)) {
      return members.voters().size() >= 3 && otherFoundersKnow(machine);
    }
    long added = addedAt.getOrDefault(machine.id, -QUIET_MICROS);
    return world.plan.founders() == 0 && world.schedule.now() - added > QUIET_MICROS;
  }

  /** Whether every founder has joined, and so can tell a wiped founder that the cluster exists. */
  boolean foundersKnow() {
    return world.machines.stream().filter(Machine::isFounder).allMatch(Operator::isInCluster);
  }

  private boolean otherFoundersKnow(Machine machine) {
    return world.machines.stream()
        .filter(other -> other != machine && other.isFounder())
        .allMatch(Operator::isInCluster);
  }

  private static boolean isInCluster(Machine machine) {
    NodeProcess process = machine.process();
    return process != null && process.replica().identity().inCluster();
  }

  private boolean allAgreeOn(Membership members) {
    for (Member member : members.members()) {
      NodeProcess process = world.machine(member.id()).process();
      if (process == null
          || lostItsDisk(member)
          || !member.voter()
          || !process.status().membership().equals(members)) {
        return false;
      }
    }
    return !members.isEmpty();
  }
}
