package org.rale.sim;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.NewCluster;
import org.rale.clusterdb.Opening;
import org.rale.clusterdb.RevisionGap;
import org.rale.clusterdb.VirtualStorage;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * At the end of some runs the cluster is lost, and a cluster of one node takes its place: founded
 * on an empty disk, or restored from a copy that was made during the run. Clients of the lost
 * cluster still renew their leases, so the new one must grant none of their ids. If it was
 * restored, it must also repeat no revision, and end all their watches (S-28).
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
    VirtualStorage disk = new VirtualStorage(dice.generator());
    long nowMs = world.timeOfDayMs();
    boolean restored = restore(disk, nowMs);
    StandaloneNode node = start(disk);
    judgeLeases(node);
    if (restored) {
      long reached = judgeRevisions(node, world.judges.applied.last());
      // The same copy again: on a bare machine, or on the same one with a clock that is wrong.
      boolean bare = dice.chance(0.5);
      disk.processDeath();
      VirtualStorage next = bare ? new VirtualStorage(dice.generator()) : disk;
      if (restore(next, bare ? nowMs + dice.between(1_000, 60_000) : dice.between(0, nowMs))) {
        judgeRevisions(start(next), reached);
      }
    }
  }

  private StandaloneNode start(VirtualStorage disk) {
    StandaloneNode node =
        new StandaloneNode(world, world.machine(1).config(), List.of(), disk, dice);
    node.ask(Operator.add(1));
    return node;
  }

  private void judgeLeases(StandaloneNode node) {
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

  /**
   * Returns the last revision of the new cluster.
   *
   * @param reached the last revision of the cluster that it replaces
   */
  private long judgeRevisions(StandaloneNode node, long reached) {
    Bytes key = Bytes.utf8("k" + dice.below(6));
    KeyRange single = KeyRange.of(key);
    for (long from : List.of(reached, dice.between(0, reached))) {
      requireTooOld(node, new Request.Watch(Bytes.EMPTY, from));
      requireTooOld(node, new Request.Watch(key, from, /* previous= */ false, single));
    }
    if (node.ask(new Request.Get(key, false)) instanceof Response.Value value
        && value.revision() < reached) {
      requireTooOld(node, new Request.Wait(key, reached));
    }
    // Unlike a PUT, this works in a full store.
    Response response = node.ask(new Request.Change(new StoreCommand.Delete(Origin.NONE, key)));
    if (!(response instanceof Response.Deleted deleted) || deleted.revision() <= reached) {
      throw new SimFailure("after revision " + reached + ", the new cluster answers " + response);
    }
    return deleted.revision();
  }

  private static void requireTooOld(StandaloneNode node, Request watch) {
    Response response = node.ask(watch);
    if (!(response instanceof Response.Failed failed)
        || failed.code() != ErrorCode.REVISION_TOO_OLD) {
      throw new SimFailure("the new cluster answers " + watch + " with " + response);
    }
  }

  /** Returns false if there is no copy that can be restored. */
  private boolean restore(VirtualStorage disk, long nowMs) {
    if (copy == null) {
      return false;
    }
    try {
      NewCluster.Source source = NewCluster.ofLostMajority(copy, 1, Opening.WHOLE);
      NewCluster.write(
          disk,
          RevisionGap.skip(source, disk, nowMs).source(),
          Machine.member(1),
          dice.generator());
      return true;
    } catch (ClusterDbException e) {
      world.trace.add("the copy is of no use:", e.getMessage());
      return false;
    } catch (IOException e) {
      throw new SimFailure("the copy is not restored", e);
    }
  }
}
