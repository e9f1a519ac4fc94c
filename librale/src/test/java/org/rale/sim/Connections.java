package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import org.rale.raft.Role;
import org.rale.replica.FairnessLimits;

/**
 * Adds pipelining clients to a third of the runs. They have a separate random stream, so they don't
 * affect the other runs.
 */
final class Connections {
  private static final long SALT = 0x636f_6e6e_6563_7473L;
  private static final long SHARE_SALT = 0x7368_6172_6573L;

  private final World world;
  private final Dice dice;
  private final int most;
  private final FairnessLimits share;

  /** See {@link Connection}. If links break, the clients use nodes that forward their changes. */
  private final double breaks;

  private final List<Connection> all = new ArrayList<>();
  private boolean ending;

  Connections(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
    this.most = dice.chance(0.33) ? 1 + dice.below(3) : 0;
    Dice other = new Dice(seed ^ SHARE_SALT);
    this.share = most > 0 ? share(other) : FairnessLimits.DEFAULT;
    this.breaks = most > 0 && other.chance(0.5) ? 0.1 : 0;
  }

  private static FairnessLimits share(Dice dice) {
    return dice.chance(0.5)
        ? new FairnessLimits(1 + dice.below(5), 1 + dice.below(8), (int) dice.between(0, 500))
        : FairnessLimits.DEFAULT;
  }

  /** The fairness limits of all nodes, often low enough to throttle connections. */
  FairnessLimits share() {
    return share;
  }

  void begin() {
    for (int i = 0; i < most; i++) {
      world.schedule.after(dice.between(0, 1_000_000), this::connect);
    }
  }

  private void connect() {
    if (ending) {
      return;
    }
    List<NodeProcess> up = world.inCluster();
    List<NodeProcess> leaders =
        up.stream().filter(each -> each.status().role() == Role.LEADER).toList();
    if (up.isEmpty()) {
      world.schedule.after(100_000, this::connect);
      return;
    }
    if (breaks > 0) {
      leaders = up.stream().filter(each -> each.status().role() == Role.FOLLOWER).toList();
    }
    List<NodeProcess> replaced = leaders.stream().filter(each -> each != world.leader()).toList();
    NodeProcess process =
        dice.pick(
            !replaced.isEmpty() && dice.chance(0.5)
                ? replaced
                : !leaders.isEmpty() && dice.chance(0.8) ? leaders : up);
    Connection connection = new Connection(all.size() + 1L, world, dice.split(), process, breaks);
    all.add(connection);
    connection.begin();
    next(connection);
  }

  private void next(Connection connection) {
    world.schedule.after(
        20_000,
        () -> {
          if (connection.isDone()) {
            connect();
          } else {
            next(connection);
          }
        });
  }

  void end() {
    ending = true;
    all.forEach(Connection::end);
  }

  boolean isIdle() {
    return all.stream().allMatch(Connection::isDone);
  }

  void judge() {
    all.forEach(Connection::judge);
  }
}
