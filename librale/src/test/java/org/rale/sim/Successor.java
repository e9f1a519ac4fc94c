package org.rale.sim;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.NewCluster;
import org.rale.clusterdb.Opening;
import org.rale.clusterdb.Recovered;
import org.rale.clusterdb.VirtualStorage;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Event;
import org.rale.replica.ClusterView;
import org.rale.replica.HeapLimits;
import org.rale.replica.Outbox;
import org.rale.replica.Replica;
import org.rale.replica.ReplicaConfig;
import org.rale.replica.ReplicaInput;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.PeerMessage;

/**
 * At the end of some runs the cluster is lost, and a cluster of one node takes its place: founded
 * on an empty disk, or restored from a copy that was made during the run. Clients of the lost
 * cluster still renew their leases, so the new one must grant none of their ids.
 */
final class Successor implements Outbox {
  private static final long SALT = 0x7375_6363_6573_73L;
  private static final int GRANTS = 50;
  private static final int TIMEOUT_MS = 5_000;

  private final World world;
  private final Dice dice;
  private final boolean happens;
  private final Queue<ReplicaInput> inbox = new ArrayDeque<>();
  private @Nullable VirtualStorage copy;
  private @Nullable Response answer;

  Successor(long seed, World world) {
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
    world.saw(Seen.SUCCESSOR);
    Replica node = new Replica(alone(world.machine(1).config()), open(), dice.generator(), this);
    ask(node, Operator.add(1));
    for (int i = 0; i < GRANTS; i++) {
      Response response =
          ask(node, new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 60_000)));
      if (!(response instanceof Response.LeaseGranted granted)) {
        throw new SimFailure("the new cluster grants no lease: " + response);
      }
      if (world.judges.leases.wasGranted(granted.lease())) {
        throw new SimFailure("the lost and the new cluster both grant lease " + granted.lease());
      }
    }
  }

  private static ReplicaConfig alone(ReplicaConfig former) {
    return new ReplicaConfig(
        former.self(),
        former.raft(),
        former.tickMs(),
        0,
        former.maxOperations(),
        former.maxOperationBytes(),
        former.rewrite(),
        former.history(),
        former.applyBytesATurn(),
        former.readBytesATurn(),
        former.fairness(),
        former.pieceBytes(),
        List.of(),
        HeapLimits.NONE);
  }

  private Recovered open() {
    try {
      return ClusterDb.open(disk(), 1, dice.generator(), new Opening(0, (done, size) -> {}))
          .recovered();
    } catch (IOException | ClusterDbException e) {
      throw new SimFailure("the new cluster does not start", e);
    }
  }

  private VirtualStorage disk() throws IOException {
    VirtualStorage empty = new VirtualStorage(dice.generator());
    try {
      if (copy != null) {
        NewCluster.Source source = NewCluster.ofLostMajority(copy, 1, Opening.WHOLE);
        NewCluster.write(empty, source, Machine.member(1), dice.generator());
      }
    } catch (ClusterDbException e) {
      world.trace.add("the copy is of no use:", e.getMessage());
    }
    return empty;
  }

  private Response ask(Replica node, Request request) {
    answer = null;
    inbox.add(new ReplicaInput.Submit(1, request, TIMEOUT_MS));
    while (answer == null) {
      node.step(inbox.isEmpty() ? new ReplicaInput.Tick() : inbox.remove());
      node.flush();
    }
    return answer;
  }

  /** The new cluster never restarts, so its disk need not keep anything. */
  @Override
  public void disk(DiskTask task) {
    inbox.add(new ReplicaInput.DiskDone(task.sequence()));
  }

  @Override
  public void reply(long token, Response response) {
    answer = response;
  }

  @Override
  public void send(int to, PeerMessage message) {
    throw new SimFailure("the only member sends " + message);
  }

  @Override
  public void publish(ClusterView view) {}

  @Override
  public void note(Event event) {
    world.trace.add("the new cluster:", event.text());
  }

  @Override
  public PathInfo path(int to) {
    return PathInfo.NOTHING;
  }
}
