package org.rale.replica;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Lack;
import org.rale.clusterdb.NewCluster;
import org.rale.clusterdb.Recovered;
import org.rale.clusterdb.Salvage;
import org.rale.dstore.DStore;
import org.rale.raft.Effect;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.RaftStatus;
import org.rale.replica.membership.Bootstrap;
import org.rale.replica.membership.GracefulShutdown;
import org.rale.replica.membership.MemberLocations;
import org.rale.replica.membership.MemberMoves;
import org.rale.replica.membership.MembershipCoordinator;
import org.rale.replica.membership.MembershipGossip;
import org.rale.replica.node.CutOff;
import org.rale.replica.node.HeapGuard;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.StateHashes;
import org.rale.replica.requests.Lessor;
import org.rale.replica.requests.Operations;
import org.rale.replica.requests.Requester;
import org.rale.replica.snapshot.Snapshots;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;

/**
 * A node: consensus, table and {@code cluster.db} as one unit.
 *
 * <p>The caller passes all events that are at hand to {@link #step}, and then calls {@link #flush}.
 * So everything that came together goes to the disk with one sync, and to each peer in one message.
 */
public final class Replica {
  private final NodeContext context;
  private final Operations operations;
  private final Snapshots snapshots;
  private final Applier applier;
  private final Reports reports;
  private final Bootstrap bootstrap;
  private final MembershipCoordinator coordinator;
  private final RequestRouter requests;
  private final Lessor leases;
  private final MembershipGossip gossip;
  private final MemberLocations memberLocations;
  private final MemberMoves moves;
  private final GracefulShutdown shutdown;
  private final CutOff cutOff;
  private final PeerInputs peers;
  private final RaftEffects raftEffects;
  private int knownLeader = -1;
  private long knownTerm = -1;
  private boolean wasLeader;

  /** The last known data of each member by id, so that a removed one can still be told. */
  private final Map<Integer, Member> lastKnownMembers = new HashMap<>();

  /**
   * Creates a node from what its disk holds.
   *
   * @param recovered the contents of cluster.db; the replica owns its table from now on
   */
  public Replica(
      ReplicaConfig config, Recovered recovered, RandomGenerator random, NodeOutbox out) {
    operations = new Operations(config, random, out);
    context = new NodeContext(config, recovered, random, out);
    snapshots = new Snapshots(context, recovered.snapshot().index(), recovered.use());
    gossip = new MembershipGossip(context);
    shutdown = new GracefulShutdown(context, operations);
    cutOff = new CutOff(context);
    bootstrap = new Bootstrap(context, operations);
    memberLocations = new MemberLocations(context);
    moves = new MemberMoves(context, operations, bootstrap, memberLocations);
    StateHashes stateHashes = new StateHashes();
    reports =
        new Reports(
            context,
            snapshots,
            stateHashes,
            new NodeProblem(context, bootstrap, cutOff),
            moves,
            this::keyWatches);
    coordinator = new MembershipCoordinator(context, operations);
    leases = new Lessor(context, operations);
    requests =
        new RequestRouter(
            context, operations, coordinator, moves, bootstrap, reports, leases, cutOff);
    applier = new Applier(context, requests.proposals, leases, gossip, stateHashes);
    peers =
        new PeerInputs(
            context, requests, leases, gossip, memberLocations, bootstrap, cutOff, applier);
    raftEffects =
        new RaftEffects(context, snapshots, applier, requests, coordinator, shutdown, gossip);
    memberLocations.update();
  }

  /** Steps the inputs in their order, and looks up the keys of their GET requests in groups. */
  public void stepAll(List<ReplicaInput> inputs) {
    for (int from = 0; from < inputs.size(); from += DStore.PREFETCHED) {
      int to = Math.min(inputs.size(), from + DStore.PREFETCHED);
      List<Bytes> keys = new ArrayList<>();
      for (int i = from; i < to; i++) {
        if (inputs.get(i) instanceof ReplicaInput.Submit submit
            && submit.request() instanceof Request.Get get) {
          keys.add(get.key());
        }
      }
      if (!keys.isEmpty()) {
        context.store().prefetchValues(keys);
      }
      for (int i = from; i < to; i++) {
        step(inputs.get(i));
      }
    }
  }

  public void step(ReplicaInput input) {
    switch (input) {
      case ReplicaInput.Submit(long token, long connection, Request request, int timeoutMs) ->
          requests.submit(new Requester.Client(token), connection, request, timeoutMs);
      case ReplicaInput.OfPeers ofPeers -> peers.step(ofPeers);
      case ReplicaInput.DiskDone(long sequence) -> diskDone(sequence);
      case ReplicaInput.DiskFull(Lack lack, String why) -> diskFull(lack, why);
      case ReplicaInput.NoRoom(long sequence, Lack lack, String why) -> {
        context.disk.drop(sequence);
        snapshots.givenUp(lack, why);
      }
      case ReplicaInput.Tick _ -> tick();
      case ReplicaInput.Woke(int missedTicks) -> woke(missedTicks);
      case ReplicaInput.Leave _ -> {
        requests.leave();
        shutdown.begin();
      }
    }
  }

  private void woke(int missedTicks) {
    context.slept(missedTicks);
    if (context.raft().leadsAlone()) {
      // No other node could answer instead, and this one is about to.
      operations.extend(missedTicks);
    }
    requests.timePassed();
    leases.woke(missedTicks);
    context.ask(new Input.Woke(missedTicks));
  }

  /** Ends a turn: carries out everything that the steps since the last call made necessary. */
  public void flush() {
    applier.beginTurn();
    boolean moved = true;
    while (moved) {
      bootstrap.advance();
      context.format.raise();
      coordinator.advance();
      requests.advance();
      if (context.succession.needsReview()) {
        context.succession.review(gossip.newest());
      }
      List<Effect> effects = context.raft().drain(applier.bytesLeft(), context.store().liveBytes());
      for (Effect effect : effects) {
        raftEffects.carryOut(effect);
      }
      moved = noticeLeaderChange() || !effects.isEmpty();
    }
    if (!applier.isBehind()) {
      requests.reads.serve();
    }
    if (!context.store().isUnfinished()) {
      requests.serveWatches();
    }
    leases.advance();
    context.heap.limitImages(snapshots.receivedBytes());
    context.capacities.logWarning();
    if (!applier.isBehind()) {
      snapshots.sendWanted();
      snapshots.compactIfDue();
    }
    context.succession.advance(memberLocations.own());
    if (context.isViewOld()) {

      memberLocations.update();
      context.out.publish(view());
    }
  }

  /**
   * Returns the replica that takes the next turn; call this after {@link #flush}. It is this one,
   * unless the node gives up its unused cluster for another one that is adding it (S-22).
   */
  public Replica next() {
    if (!context.rival.shouldYield()
        || context.isLeaving()
        || !operations.isIdle()
        || !context.disk.isIdle()
        || !context.links.all().isEmpty()) {
      return this;
    }
    context.note(
        Event.Level.INFO,
        "another cluster is adding this node: dissolving cluster "
            + NewCluster.hex(identity().clusterId())
            + ", which has never stored anything");
    requests.leave();
    Replica empty =
        new Replica(
            context.config.withoutFounders(),
            Recovered.empty(identity().inCluster(0)),
            context.random,
            context.out);
    empty.context.disk.order(DiskTask.Dissolve::new, () -> {});
    empty.flush();
    return empty;
  }

  /** Whether the last turn left work for the next one, which should then follow at once. */
  public boolean isBehind() {
    return requests.isBehind() || applier.isBehind() || context.raft().hasReady();
  }

  /**
   * How many of the next ticks only move the clock, if no other input comes before them. The caller
   * need not take a turn for them, but must pass them to {@link #step} before the next input.
   */
  public long idleTicks() {
    boolean working =
        isBehind()
            || context.isLeaving()
            || !context.identity().inCluster()
            || bootstrap.isAsked()
            || snapshots.isUnderWay()
            || coordinator.isWorking()
            || moves.isWorking()
            || context.disputes.isWorking()
            || cutOff.isSuspected()
            || gossip.hasStrangers();
    long idle =
        Math.min(context.raft().idleTicks(), Math.min(requests.idleTicks(), leases.idleTicks()));
    return working ? 0 : Math.max(0, idle);
  }

  /** The log index up to which the table has all changes. */
  public long appliedIndex() {
    return context.store().appliedIndex();
  }

  /** See {@link org.rale.dstore.DStore#revision}. */
  public long revision() {
    return context.store().revision();
  }

  /** Keeps this node from raising the table beyond format 5. Call it before the first turn. */
  public void stayAtFormat5() {
    context.format.stayAt5();
  }

  public HeapGuard heap() {
    return context.heap;
  }

  public RaftStatus raftStatus() {
    return context.raft().status();
  }

  /** What the network code should know about the cluster now. */
  public ClusterView view() {
    Membership newest = gossip.newest();
    return context.freshView(
        newest, gossip.isLeftOut(), departing(), memberLocations.locations(newest));
  }

  /** This node's role: follower, candidate, leader or learner. */
  public String role() {
    return reports.ownRole();
  }

  public Identity identity() {
    return context.identity();
  }

  public Response.StatusReport status() {
    return reports.status();
  }

  public ReplicaMetrics metrics() {
    return reports.metrics();
  }

  private int keyWatches() {
    return requests.keyWatches();
  }

  /**
   * The hash of the table at the applied index. Nodes with the same applied index have the same
   * hash (S-19).
   */
  public long stateHash() {
    return context.store().stateHash();
  }

  /**
   * Whether the table is in the middle of a long deletion, which {@link #stateHash} would complete.
   */
  public boolean isApplying() {
    return applier.isBehind();
  }

  /** Whether a node that is shutting down has handed over everything and may end. */
  public boolean mayEnd() {
    return shutdown.mayEnd();
  }

  /** Returns the state to save after cluster.db was lost. No turn may follow. */
  public Salvage salvage() {
    applier.finishSilently();
    return snapshots.salvage();
  }

  private void tick() {
    context.tick();
    requests.timePassed();
    context.ask(new Input.Tick());
    bootstrap.tick();
    context.rival.tick();
    context.disputes.tick();
    gossip.tick();
    snapshots.tick();
    cutOff.tick();
    moves.tick();
    requests.tick();
    leases.tick();
    shutdown.tick();
  }

  private void diskFull(Lack lack, String why) {
    if (context.disk.full(lack)) {
      context.note(
          Event.Level.ERROR,
          lack.fault()
              + ": node "
              + context.nodeId()
              + " can neither acknowledge writes nor vote until it can write ("
              + why
              + "); "
              + lack.remedy()
              + ": it then resumes by itself");
    }
  }

  private void diskDone(long sequence) {
    if (context.disk.lack().isPresent()) {
      context.note(
          Event.Level.INFO,
          "cluster.db is writable again: node " + context.nodeId() + " is resuming");
    }
    context.disk.done(sequence);
  }

  /** Tells the other parts of a change of leader, term or role. Returns whether there was one. */
  private boolean noticeLeaderChange() {
    int leader = context.raft().leaderId();
    long term = context.raft().term();
    boolean leads = context.leads();
    if (leader == knownLeader && term == knownTerm && leads == wasLeader) {
      return false;
    }
    knownLeader = leader;
    knownTerm = term;
    context.viewChanged();
    if (wasLeader && !leads) {
      coordinator.leadershipLost();
    }
    wasLeader = leads;
    requests.leaderChanged(leader);
    return true;
  }

  private List<Member> departing() {
    context.membership().members().forEach(member -> lastKnownMembers.put(member.id(), member));
    return context.raft().departing().stream()
        .flatMap(id -> Stream.ofNullable(lastKnownMembers.get(id)))
        .toList();
  }
}
