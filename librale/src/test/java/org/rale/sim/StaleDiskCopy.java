package org.rale.sim;

import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.VirtualStorage;
import org.rale.raft.Membership;
import org.rale.raft.PeerStatus;
import org.rale.raft.RaftStatus;

/**
 * Restores an old copy of a node's disk. The design can't make that safe in general
 * (docs/dev/SAFETY.md), so the node can reach only the leader, and is wiped soon after. This checks
 * the one guarantee: a leader that has seen the node acknowledge more in its term never counts it
 * again (S-06).
 */
final class StaleDiskCopy {
  private final World world;
  private final Operator operator;
  private final Dice dice;

  /** The machine that is running on the old copy. */
  private @Nullable Machine victim;

  private int leaderId;
  private long term;
  private long lastInCopy;

  /** The leader's match index for the node. */
  private long remembered;

  StaleDiskCopy(World world, Operator operator, Dice dice) {
    this.world = world;
    this.operator = operator;
    this.dice = dice;
  }

  boolean isUnderWay() {
    return victim != null;
  }

  /** Copies the disk now, and restores the copy once the node has acknowledged more entries. */
  void begin(Machine machine) {
    NodeProcess leader = world.leader();
    ExpectedLog expectedLog = machine.expectedLog();
    // A machine that is down may have been wiped, so its last process's state may be on no disk.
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
      // No leader remembers the node's match index now. reference/GUARANTEES.md documents this
      // limit.
      world.schedule.after(0, this::end);
      return;
    }
    // A snapshot that covers all the lost entries repairs the node. The copy may still have
    // entries whose truncation was under way.
    if (now == process.machine
        && status.term() == term
        && (log.last() > Math.max(lastInCopy, log.recoveredLast()) || log.cuts() > 0)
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

  /** Wipes the node, as the leader's error message advises. */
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
