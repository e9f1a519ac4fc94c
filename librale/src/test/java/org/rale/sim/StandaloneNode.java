package org.rale.sim;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.NewCluster;
import org.rale.clusterdb.Opening;
import org.rale.clusterdb.RevisionGap;
import org.rale.clusterdb.VirtualStorage;
import org.rale.raft.Event;
import org.rale.raft.Member;
import org.rale.raft.RaftSettings;
import org.rale.replica.ClusterView;
import org.rale.replica.HeapLimits;
import org.rale.replica.NodeOutbox;
import org.rale.replica.Replica;
import org.rale.replica.ReplicaConfig;
import org.rale.replica.ReplicaInput;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.PeerMessage;

/**
 * A node outside the simulated cluster, which {@link Judges} does not check. The caller supplies
 * its ticks and requests, and its disk has no latency.
 */
final class StandaloneNode implements NodeOutbox {
  static final int FOUNDING_WAIT_MS = 1_500;

  /** Shorter than the founding delay, which must not count against the timeout. */
  private static final int TIMEOUT_MS = 1_000;

  final VirtualStorage storage;
  private final World world;
  private final ReplicaConfig config;
  private final Dice dice;
  private final Queue<ReplicaInput> inbox = new ArrayDeque<>();
  private final Map<Long, Response> answers = new HashMap<>();
  private ClusterDb db;
  private Replica replica;
  private long tokens;
  private ClusterView view;
  private BiConsumer<Integer, PeerMessage> network = this::requireNoCluster;

  StandaloneNode(
      World world, ReplicaConfig former, List<Member> founders, VirtualStorage storage, Dice dice) {
    this(world, former, former.self(), founders, storage, dice);
  }

  /** Creates the node {@code self}, with the limits of another configuration. */
  StandaloneNode(
      World world,
      ReplicaConfig former,
      Member self,
      List<Member> founders,
      VirtualStorage storage,
      Dice dice) {
    this.world = world;
    this.config = alone(former, self, founders);
    this.storage = storage;
    this.dice = dice;
    start();
  }

  private static ReplicaConfig alone(ReplicaConfig former, Member self, List<Member> founders) {
    return new ReplicaConfig(
        self,
        RaftSettings.of(
            Plan.TICK_MS,
            self.id(),
            1,
            Plan.ELECTION_TICKS_MIN,
            Plan.ELECTION_TICKS_MAX,
            Plan.HEARTBEAT_TICKS),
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
        founders,
        FOUNDING_WAIT_MS,
        HeapLimits.NONE);
  }

  private void start() {
    try {
      ClusterDb.Opened opened = ClusterDb.open(storage, config.nodeId(), dice.generator());
      db = opened.db();
      replica = new Replica(config, opened.recovered(), dice.generator(), this);
      view = replica.view();
    } catch (IOException | ClusterDbException e) {
      throw new SimFailure("the outsider does not start", e);
    }
  }

  void losePowerAndStart() {
    storage.powerLoss(dice.pick(List.of(VirtualStorage.Survival.values())));
    start();
  }

  /** Restarts as with {@code --force-new-cluster}. */
  void forceNewCluster() {
    storage.processDeath();
    try {
      NewCluster.Source source = NewCluster.ofLostMajority(storage, config.nodeId(), Opening.WHOLE);
      NewCluster.Source skipped = RevisionGap.skip(source, storage, world.timeOfDayMs()).source();
      NewCluster.write(storage, skipped, config.self(), dice.generator());
    } catch (IOException | ClusterDbException e) {
      throw new SimFailure("no new cluster can be forced", e);
    }
    start();
  }

  Replica replica() {
    return replica;
  }

  ClusterView view() {
    return view;
  }

  /** Passes this node's messages, with the receiver's id, to a network. */
  void connect(BiConsumer<Integer, PeerMessage> to) {
    network = to;
  }

  void deliver(ReplicaInput input) {
    inbox.add(input);
    while (!inbox.isEmpty()) {
      replica.step(inbox.remove());
      replica.flush();
      replica = replica.next();
    }
  }

  long submit(Request request) {
    deliver(new ReplicaInput.Submit(++tokens, request, TIMEOUT_MS));
    return tokens;
  }

  /** Returns the answer, once; null if there is none yet. */
  @Nullable Response poll(long token) {
    return answers.remove(token);
  }

  /** Lets this node's time pass until it has answered. */
  Response await(long token) {
    while (!answers.containsKey(token)) {
      deliver(new ReplicaInput.Tick());
    }
    return answers.remove(token);
  }

  Response ask(Request request) {
    return await(submit(request));
  }

  @Override
  public void disk(DiskTask task) {
    try {
      db.perform(task);
      while (db.compacting()) {
        db.step();
      }
    } catch (IOException | ClusterDbException e) {
      throw new SimFailure("the outsider's disk fails", e);
    }
    inbox.add(new ReplicaInput.DiskDone(task.sequence()));
  }

  @Override
  public void reply(long token, Response response) {
    answers.put(token, response);
  }

  @Override
  public void send(int to, PeerMessage message) {
    network.accept(to, message);
  }

  private void requireNoCluster(int to, PeerMessage message) {
    if (replica.identity().inCluster()) {
      throw new SimFailure("the only member sends " + message + " to node " + to);
    }
  }

  @Override
  public void publish(ClusterView next) {
    view = next;
  }

  @Override
  public void note(Event event) {
    world.trace.add("the outsider", config.nodeId(), "at", config.self().host(), event.text());
  }

  @Override
  public PathInfo path(int to) {
    return PathInfo.NOTHING;
  }
}
