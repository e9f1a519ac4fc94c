package org.rale.sim;

import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.VirtualStorage;
import org.rale.raft.Membership;
import org.rale.raft.PeerStatus;
import org.rale.raft.RaftStatus;

/**
 * An old copy of a node's disk is put back. What may come of it in general is a limit of the design
 * (docs/SAFETY.md), so the node talks to nobody but the leader, and is emptied soon after. What is
 * promised is judged: a leader that remembers more of the node in its own term takes it back in
 * nothing (S-06).
 */
final class StaleDiskCopy {
  private final World world;
  private final Operator operator;
  private final Dice dice;

  /** Whose disk is an old copy now. */
  private @Nullable Machine victim;

  private int leaderId;
  private long term;
  private long lastInCopy;

  /** Up to where the leader knows that the node held the log. */
  private long remembered;

  StaleDiskCopy(World world, Operator operator, Dice dice) {
    this.world = world;
    this.operator = operator;
    this.dice = dice;
  }

  boolean isUnderWay() {
    return victim != null;
  }

  /** Copies the disk now, and puts the copy back when the leader has seen more of the node. */
  void begin(Machine machine) {
    NodeProcess leader = world.leader();
    ExpectedLog expectedLog = machine.expectedLog();
    // One that is down may have got an empty disk: what its last life knew is on no disk.
    if (leader == null
        || leader.machine == machine
        || expectedLog == null
        || machine.process() == null
        || machine.isBroken()) {
      return;
    }
    VirtualStorage copy = machine.copyOfDisk();
    long last = Math.max(expectedLog.last(), expectedLog.snapshotIndex());
    long then = leader.status().term();
    world.schedule.after(
        dice.between(200_000, 1_500_000), () -> putBack(machine, copy, last, leader, then));
  }

  private void putBack(
      Machine machine, VirtualStorage copy, long last, NodeProcess leader, long termThen) {
    RaftStatus status = leader.status();
    boolean stillLeads = world.leader() == leader && status.term() == termThen;
    long match =
        status.peers().stream()
            .filter(peer -> peer.id() == machine.id)
            .mapToLong(PeerStatus::match)
            .max()
            .orElse(0);
    Membership members = world.judges.applied.membership();
    if (isUnderWay()
        || !stillLeads
        || match <= last
        || !isInTerm(machine)
        || !members.isVoter(machine.id)
        || !operator.canLoseDiskOf(machine)) {
      return;
    }
    victim = machine;
    leaderId = leader.id();
    term = termThen;
    lastInCopy = last;
    remembered = match;
    world.saw(CoveragePoint.OLD_COPY);
    machine.crash(true);
    world.trace.add("node", machine.id, "gets a copy of its disk back, log up to", last);
    world.network.quarantine(machine.id, leaderId);
    machine.put(copy);
    machine.startIn(dice.between(0, 200_000));
    world.schedule.after(dice.between(500_000, 2_000_000), this::end);
  }

  /** Otherwise it may have voted in a later term already, and would vote again. */
  private boolean isInTerm(Machine machine) {
    NodeProcess process = machine.process();
    return process != null && process.status().term() == term(world.leader());
  }

  private boolean leaderLeads() {
    NodeProcess leader = world.leader();
    return leader != null && leader.id() == leaderId && term(leader) == term;
  }

  private static long term(@Nullable NodeProcess process) {
    return process == null ? -1 : process.status().term();
  }

  /** The leader's log of events. */
  void noted(NodeProcess process, String text) {
    Machine now = victim;
    if (now != null && process.id() == leaderId && text.contains("node " + now.id + " had ack")) {
      world.saw(CoveragePoint.REFUSED_OLD_COPY);
    }
  }

  /** After each turn of the node. */
  void look(NodeProcess process, RaftStatus status) {
    Machine now = victim;
    ExpectedLog log = process.expectedLog();
    if (now == process.machine && !leaderLeads()) {
      // Nobody remembers any more what the node had, which is the limit that SAFETY.md names.
      world.schedule.after(0, this::end);
      return;
    }
    // A snapshot that has all of it, and more, makes the node what it was.
    if (now == process.machine
        && status.term() == term
        && log.last() > lastInCopy
        && log.snapshotIndex() < remembered) {
      throw new SimFailure(
          "node "
              + now.id
              + " has forgotten what it acknowledged to node "
              + leaderId
              + " in term "
              + term
              + " behind index "
              + lastInCopy
              + ", and gets entries from it as if nothing had happened");
    }
  }

  /** The node is emptied, as the leader's sentence says. */
  void end() {
    Machine now = victim;
    if (now != null) {
      victim = null;
      now.crash(true);
      world.network.release(now.id);
      now.wipe();
      now.startIn(dice.between(0, 500_000));
    }
  }
}
