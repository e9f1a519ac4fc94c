package org.rale.sim;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.NewCluster;
import org.rale.clusterdb.Opening;
import org.rale.clusterdb.VirtualStorage;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * At the end of some runs the cluster is lost, and a cluster of one node takes its place: founded
 * on an empty disk, or restored from a copy that was made during the run. Clients of the lost
 * cluster still renew their leases, so the new one must grant none of their ids.
 */
final class ReplacementCluster {
  private static final long SALT = 0x7375_6363_6573_73L;
  private static final int GRANTS = 50;

  private final World world;
  private final Dice dice;
  private final boolean happens;
  private @Nullable VirtualStorage copy;

  ReplacementCluster(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
    this.happens = dice.chance(0.15);
  }

  void begin() {
    if (happens && dice.chance(0.7)) {
      world.schedule.after(
          dice.between(0, world.plan.faultyMicros()),
          () -> copy = world.machine(1).storage().copy(dice.generator()));
    }
  }

  void judge() {
    if (!happens) {
      return;
    }
    world.saw(CoveragePoint.SUCCESSOR);
    StandaloneNode node =
        new StandaloneNode(world, world.machine(1).config(), List.of(), disk(), dice);
    node.ask(Operator.add(1));
    for (int i = 0; i < GRANTS; i++) {
      Response response =
          node.ask(new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 60_000)));
      if (!(response instanceof Response.LeaseGranted granted)) {
        throw new SimFailure("the new cluster grants no lease: " + response);
      }
      if (world.judges.leases.wasGranted(granted.lease())) {
        throw new SimFailure("the lost and the new cluster both grant lease " + granted.lease());
      }
    }
  }

  private VirtualStorage disk() {
    VirtualStorage empty = new VirtualStorage(dice.generator());
    try {
      if (copy != null) {
        NewCluster.Source source = NewCluster.ofLostMajority(copy, 1, Opening.WHOLE);
        NewCluster.write(empty, source, Machine.member(1), dice.generator());
      }
    } catch (ClusterDbException e) {
      world.trace.add("the copy is of no use:", e.getMessage());
    } catch (IOException e) {
      throw new SimFailure("the copy is not restored", e);
    }
    return empty;
  }
}
