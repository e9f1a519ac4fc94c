package org.rale.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.request.Request;

/**
 * Replaces every machine in turn, as in a hardware refresh: REMOVE, an empty disk, ADD. In the end,
 * none of the disks named at the start of the log is left, yet a node that replays the log must
 * still be able to join (S-06).
 *
 * <p>It follows the faults in a quarter of the runs, and has a separate random stream, so it does
 * not affect the earlier part of the run. Meanwhile a client writes, links break, and a joining
 * node may be killed. With four or more voters, one may be away until all the others have been
 * replaced.
 */
final class RollingReplacement {
  private static final long SALT = 0x7265_6e65_7761_6cL;
  private static final long LOOK_MICROS = 100_000;
  private static final int SPARES_ONE = 4;

  /**
   * How long writes continue while a new node catches up. If the leader retains no entries, the
   * node catches up only once a whole snapshot is transferred without a write.
   */
  private static final long WRITING_MICROS = 3_000_000;

  /**
   * A snapshot in thousands of tiny pieces never completes between two faults, or within a short
   * ADD. After this time, the new node gets no more faults, and the operator waits longer.
   */
  private static final long SLOW_MICROS = 10_000_000;

  /** A member, and the disk that it is to lose. */
  private record Old(Machine machine, long incarnation) {}

  private final World world;
  private final Operator operator;
  private final Dice dice;
  private final boolean happens;
  private final double disturbs;
  private final ArrayDeque<Old> waiting = new ArrayDeque<>();
  private @Nullable Machine away;

  /** Whether the first member in the queue has been wiped. */
  private boolean emptied;

  private long emptiedAt = Long.MAX_VALUE;
  private int writes;

  RollingReplacement(long seed, World world, Operator operator) {
    this.world = world;
    this.operator = operator;
    this.dice = new Dice(seed ^ SALT);
    this.happens = dice.chance(0.25);
    this.disturbs = dice.chance(0.5) ? 0.1 : 0;
  }

  /**
   * Returns whether this run replaces its machines. A single member can't be replaced, having no
   * peer to copy from; and if all founders are wiped, they found a second cluster.
   */
  boolean begin() {
    List<Member> members = new ArrayList<>(world.judges.applied.membership().members());
    if (!happens || members.size() < 2 || !operator.foundersKnow()) {
      return false;
    }
    world.saw(CoveragePoint.RENEWAL);
    if (members.size() >= SPARES_ONE && dice.chance(0.5)) {
      Machine gone = world.machine(dice.pick(members).id());
      members.removeIf(member -> member.id() == gone.id);
      away = gone;
      gone.crash(false);
    }
    while (!members.isEmpty()) {
      Member next = dice.pick(members);
      members.remove(next);
      waiting.add(new Old(world.machine(next.id()), next.incarnation()));
    }
    world.trace.add("operator replaces", waiting.stream().map(old -> old.machine().id).toList());
    look();
    return true;
  }

  /** Describes what remains to be replaced; null if nothing does. */
  @Nullable String missing() {
    return waiting.isEmpty() ? null : "the replacement of " + waiting;
  }

  private void look() {
    Old first = waiting.peek();
    if (first == null) {
      comeBack();
      return;
    }
    if (world.schedule.now() - emptiedAt < WRITING_MICROS) {
      write();
    }
    proceed(first);
    if (dice.chance(disturbs) && !isSlow()) {
      disturb(first.machine());
    }
    world.schedule.after(LOOK_MICROS, this::look);
  }

  private boolean isSlow() {
    return emptied && world.schedule.now() - emptiedAt > SLOW_MICROS;
  }

  private void comeBack() {
    Machine last = away;
    if (last != null) {
      away = null;
      last.start();
    }
  }

  private void proceed(Old old) {
    Machine machine = old.machine();
    Membership membership = world.judges.applied.membership();
    Optional<Member> member = membership.member(machine.id);
    if (member.isPresent() && member.get().incarnation() == old.incarnation()) {
      if (membership.members().size() == 1) {
        // A REMOVE from the time of the faults took effect late. Nobody can remove the last member.
        waiting.add(waiting.remove());
      } else {
        operator.order(new Request.Remove(machine.id), 2_000);
      }
    } else if (!emptied) {
      emptied = true;
      emptiedAt = world.schedule.now();
      machine.crash(false);
      machine.replaceDisk();
      machine.startIn(dice.between(0, 100_000));
    } else if (member.isEmpty()) {
      operator.order(Operator.add(machine.id), isSlow() ? 20_000 : 3_000);
    } else if (member.get().voter()) {
      waiting.remove();
      emptied = false;
    }
  }

  /** Entries that have left the log reach the new node in a snapshot. */
  private void write() {
    NodeProcess process = dice.pick(world.inCluster());
    Bytes value = Bytes.utf8("x".repeat(dice.below(1_000)) + ++writes);
    process.submit(
        new Request.Change(new StoreCommand.Put(Origin.NONE, Bytes.utf8("renewal"), value)),
        1_000,
        response -> {});
  }

  private void disturb(Machine newcomer) {
    if (emptied && dice.chance(0.3)) {
      newcomer.crash(false);
      newcomer.startIn(dice.between(0, 100_000));
    } else {
      world.network.reset(newcomer.id, dice.pick(world.machines).id);
    }
  }
}
