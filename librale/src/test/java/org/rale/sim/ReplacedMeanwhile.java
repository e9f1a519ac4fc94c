package org.rale.sim;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Membership;
import org.rale.request.Request;

/**
 * Replaces a node while another member is away. The new node is the leader when that member
 * returns, knowing only the old disk (S-06).
 */
final class ReplacedMeanwhile {
  private static final long LOOK_MICROS = 150_000;
  private static final long PATIENCE_MICROS = 6_000_000;

  private final World world;
  private final Operator operator;
  private final Dice dice;
  private @Nullable Machine away;

  ReplacedMeanwhile(World world, Operator operator, Dice dice) {
    this.world = world;
    this.operator = operator;
    this.dice = dice;
  }

  boolean isUnderWay() {
    return away != null;
  }

  void begin(Machine replaced) {
    Membership members = world.judges.applied.membership();
    List<Machine> others =
        world.machines.stream()
            .filter(each -> each != replaced && members.isVoter(each.id))
            .toList();
    // With only three members, none can be replaced while another is away.
    if (isUnderWay()
        || others.size() < 3
        || !members.isVoter(replaced.id)
        || !operator.canLoseDiskOf(replaced)) {
      return;
    }
    Machine gone = dice.pick(others);
    away = gone;
    world.trace.add("node", replaced.id, "is replaced while node", gone.id, "is away");
    world.network.quarantine(gone.id, gone.id);
    replaced.crash(true);
    replaced.replaceDisk();
    replaced.startIn(dice.between(0, 200_000));
    operator.order(new Request.Remove(replaced.id), 2_000);
    proceed(replaced, gone, world.schedule.now() + PATIENCE_MICROS, false);
  }

  private void proceed(Machine replaced, Machine gone, long until, boolean removed) {
    if (away != gone) {
      return;
    }
    NodeProcess leader = world.leader();
    if (leader != null && leader.machine == replaced) {
      world.saw(CoveragePoint.REPLACED_MEANWHILE);
      end();
      return;
    }
    if (world.schedule.now() > until) {
      end();
      return;
    }
    Membership members = world.judges.applied.membership();
    boolean out = removed || !members.contains(replaced.id);
    if (!out) {
      operator.order(new Request.Remove(replaced.id), 2_000);
    } else if (members.isVoter(replaced.id)) {
      operator.order(new Request.Transfer(replaced.id), 1_000);
    } else {
      operator.order(Operator.add(replaced), 2_000);
    }
    world.schedule.after(LOOK_MICROS, () -> proceed(replaced, gone, until, out));
  }

  void end() {
    Machine gone = away;
    if (gone != null) {
      away = null;
      world.network.release(gone.id);
    }
  }
}
