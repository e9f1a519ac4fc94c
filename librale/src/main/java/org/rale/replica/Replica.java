package org.rale.replica;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.Batch;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Lack;
import org.rale.clusterdb.Recovered;
import org.rale.clusterdb.Salvage;
import org.rale.dstore.DStore;
import org.rale.raft.Effect;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Member;
import org.rale.raft.Message;
import org.rale.raft.RaftStatus;
import org.rale.replica.membership.Bootstrap;
import org.rale.replica.membership.GracefulShutdown;
import org.rale.replica.membership.MembershipCoordinator;
import org.rale.replica.membership.MembershipGossip;
import org.rale.replica.node.CutOff;
import org.rale.replica.node.HeapGuard;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.PeerFormats;
import org.rale.replica.node.StateHashes;
import org.rale.replica.requests.Lessor;
import org.rale.replica.requests.Operations;
import org.rale.replica.requests.Requester;
import org.rale.replica.snapshot.Snapshots;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * A node: consensus, table and {@code cluster.db} as one unit.
 *
 * <p>The caller passes all events that are at hand to {@link #step}, and then calls {@link #flush}.
 * So everything that came together goes to the disk with one sync, and to each peer in one message.
 */
public final class Replica {
  private final NodeContext context;
  private final Snapshots snapshots;
  private final Applier applier;
  private final Reports reports;
  private final Bootstrap bootstrap;
  private final MembershipCoordinator coordinator;
  private final RequestRouter requests;
  private final Lessor leases;
  private final MembershipGossip gossip;
  private final GracefulShutdown shutdown;
  private final CutOff cutOff;
  private int knownLeader = -1;
  private long knownTerm = -1;
  private boolean wasLeader;

  /** The last known data of each member by id, so that a removed one can still be told. */
  private final Map<Integer, Member> lastKnownMembers = new HashMap<>();

  /**
   * @param recovered the contents of cluster.db; the replica owns its table from now on
   */
  public Replica(ReplicaConfig config, Recovered recovered, RandomGenerator random, Outbox out) {
    Operations operations = new Operations(config, random, out);
    context = new NodeContext(config, recovered, random, out);
    PeerFormats formats = new PeerFormats(context);
    snapshots = new Snapshots(context, formats, recovered.snapshot().index(), recovered.use());
    gossip = new MembershipGossip(context);
    shutdown = new GracefulShutdown(context, operations);
    cutOff = new CutOff(context);
    bootstrap = new Bootstrap(context, operations);
    StateHashes stateHashes = new StateHashes();
    reports = new Reports(context, snapshots, stateHashes, new Problem(context, bootstrap, cutOff));
    coordinator = new MembershipCoordinator(context, operations, formats);
    leases = new Lessor(context, operations, formats);
    requests =
        new RequestRouter(
            context, operations, coordinator, bootstrap, reports, leases, formats, cutOff);
    applier = new Applier(context, requests.proposals, leases, gossip, stateHashes);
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
    if (input instanceof ReplicaInput.FromPeer from) {
      receive(from.sender(), from.message());
    } else if (input instanceof ReplicaInput.Submit submit) {
      requests.submit(
          new Requester.Client(submit.token()),
          submit.connection(),
          submit.request(),
          submit.timeoutMs());
    } else if (input instanceof ReplicaInput.DiskDone done) {
      diskDone(done.sequence());
    } else if (input instanceof ReplicaInput.DiskFull full) {
      diskFull(full.lack(), full.why());
    } else if (input instanceof ReplicaInput.NoRoom noRoom) {
      context.disk.drop(noRoom.sequence());
      snapshots.givenUp(noRoom.lack(), noRoom.why());
    } else if (input instanceof ReplicaInput.Tick) {
      tick();
    } else if (input instanceof ReplicaInput.Woke woke) {
      context.slept(woke.missedTicks());
      requests.timePassed();
      leases.woke(woke.missedTicks());
      context.ask(new Input.Woke(woke.missedTicks()));
    } else if (input instanceof ReplicaInput.LinkUp up) {
      context.links.up(up.peer(), up.version());
      gossip.tell(up.peer().nodeId());
      context.capacities.tell(up.peer().nodeId());
      leases.linkUp();
      context.ask(new Input.PeerPriority(up.peer().nodeId(), up.priority()));
    } else if (input instanceof ReplicaInput.LinkDown down) {
      context.links.peer(down.nodeId()).ifPresent(gossip::forget);
      context.links.down(down.nodeId());
      context.ask(new Input.Unlinked(down.nodeId()));
      requests.linkDown(down.nodeId());
    } else if (input instanceof ReplicaInput.LinkBroke broke) {
      context.ask(new Input.LinkBroken(broke.nodeId()));
      requests.forwarder.linkBroke(broke.nodeId());
      gossip.tell(broke.nodeId());
      context.capacities.tell(broke.nodeId());
    } else if (input instanceof ReplicaInput.PathChanged changed) {
      context.ask(new Input.PathChanged(changed.nodeId()));
    } else if (input instanceof ReplicaInput.ForwardDropped dropped) {
      requests.forwarder.dropped(dropped.nodeId(), dropped.id());
    } else if (input instanceof ReplicaInput.LinkFailed failed) {
      context.links.failed(failed.nodeId(), failed.reason());
    } else if (input instanceof ReplicaInput.LinkRefused refused) {
      linkRefused(refused);
    } else if (input instanceof ReplicaInput.Leave) {
      requests.leave();
      shutdown.begin();
    } else {
      throw new IllegalStateException("nobody handles " + input);
    }
  }

  /** Ends a turn: carries out everything that the steps since the last call made necessary. */
  public void flush() {
    applier.beginTurn();
    boolean moved = true;
    while (moved) {
      bootstrap.advance();
      coordinator.advance();
      requests.advance();
      List<Effect> effects = context.raft().drain(applier.bytesLeft(), context.store().liveBytes());
      for (Effect effect : effects) {
        carryOut(effect);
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
    if (context.isViewOld()) {
      context.out.publish(context.freshView(gossip.newest(), departing()));
    }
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
            || snapshots.isUnderWay()
            || coordinator.isWorking()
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

  public HeapGuard heap() {
    return context.heap;
  }

  public RaftStatus raftStatus() {
    return context.raft().status();
  }

  /** What the network code should know about the cluster now. */
  public ClusterView view() {
    return context.freshView(gossip.newest(), departing());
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
    return reports.metrics(requests.keyWatches());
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
    gossip.tick();
    snapshots.tick();
    cutOff.tick();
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
      context.note(Event.Level.INFO, "writing works again: node " + context.nodeId() + " resumes");
    }
    context.disk.done(sequence);
  }

  private void linkRefused(ReplicaInput.LinkRefused refused) {
    // The other node may still have a link of its own to this one: a refusal concerns only the link
    // that this node dialled.
    if (context.links.refused(refused.nodeId(), refused.refused(), context.now())) {
      context.note(
          Event.Level.WARNING,
          "no link to node " + refused.nodeId() + ": " + refused.refused().reason());
    }
  }

  private void receive(Identity sender, PeerMessage message) {
    int from = sender.nodeId();
    if (isForeign(from) || !Admission.takes(context.membership(), sender, message)) {
      return;
    }
    if (message instanceof PeerMessage.Raft raft) {
      if (!context.identity().inCluster() && !joinsClusterOf(from, raft.message())) {
        return;
      }
      if (raft.message() instanceof Message.AppendRequest append && !context.heap.admits(append)) {
        return;
      }
      if (raft.message() instanceof Message.PreVoteResponse answer) {
        cutOff.heard(from, answer);
      }
      context.ask(new Input.Received(from, raft.message()));
    } else if (message instanceof PeerMessage.Forward forward) {
      requests.submit(
          new Requester.Node(from, forward.id(), forward.after()),
          forward.connection(),
          forward.request(),
          forward.timeoutMs());
    } else if (message instanceof PeerMessage.ForwardReply reply) {
      requests.forwarder.answered(from, reply.id(), reply.response());
    } else if (message instanceof PeerMessage.ForwardLost lost) {
      requests.forwarder.lost(from, lost.id());
    } else if (message instanceof PeerMessage.Leases aboutLeases) {
      leases.receive(from, aboutLeases.message());
    } else if (message instanceof PeerMessage.Members members) {
      gossip.hear(sender, members);
    } else if (message instanceof PeerMessage.Capacities report) {
      context.capacities.hear(sender, report);
    } else if (message instanceof PeerMessage.StateDigest digest) {
      applier.compare(from, digest);
    } else if (!(message instanceof PeerMessage.Parting
        || message instanceof PeerMessage.KeepAlive)) {
      // The transport handles those two itself.
      throw new IllegalStateException("nobody handles " + message);
    }
  }

  /**
   * Whether the node belongs to another cluster than this one. It can still be linked if it was let
   * in before this node joined a cluster; its link is about to be closed (S-06).
   */
  private boolean isForeign(int from) {
    Identity own = context.identity();
    return own.inCluster()
        && context
            .links
            .peer(from)
            .filter(peer -> peer.inCluster() && peer.clusterId() != own.clusterId())
            .isPresent();
  }

  /**
   * Joins the sender's cluster if the message is an append request or a piece of a snapshot, and
   * returns true. A node in no cluster ignores everything else.
   */
  private boolean joinsClusterOf(int from, Message message) {
    boolean entries =
        message instanceof Message.AppendRequest || message instanceof Message.SnapshotPiece;
    Identity leader = context.links.peer(from).orElse(null);
    if (!entries || leader == null || !leader.inCluster()) {
      return false;
    }
    bootstrap.enter(leader.clusterId(), from);
    return true;
  }

  private void carryOut(Effect effect) {
    if (effect instanceof Effect.Send send) {
      post(send);
    } else if (effect instanceof Effect.Persist persist) {
      persist(persist);
    } else if (effect instanceof Effect.Apply apply) {
      applier.apply(apply.entries());
    } else if (effect instanceof Effect.Accepted accepted) {
      if (accepted.token() < NodeContext.LEAVE_TOKEN) {
        coordinator.accepted(accepted.token(), accepted.index());
      } else {
        requests.proposals.accepted(accepted.token(), accepted.index(), accepted.term());
      }
    } else if (effect instanceof Effect.Refused refused) {
      if (refused.token() == NodeContext.LEAVE_TOKEN) {
        shutdown.refused(refused.refusal());
      } else if (refused.token() < NodeContext.LEAVE_TOKEN) {
        coordinator.refused(refused.token(), refused.refusal());
      } else {
        requests.refused(refused.token(), refused.refusal());
      }
    } else if (effect instanceof Effect.ReadReady ready) {
      requests.reads.confirmed(ready);
    } else if (effect instanceof Effect.Note note) {
      context.out.note(note.event());
    } else if (effect instanceof Effect.MembershipChanged) {
      context.viewChanged();
      gossip.tellAll();
    } else {
      snapshots.carryOut(effect);
    }
  }

  private void post(Effect.Send send) {
    if (send.message() instanceof Message.Syncing && context.disk.lack().isPresent()) {
      // A full disk is not worth waiting for.
      return;
    }
    context.send(send.to(), new PeerMessage.Raft(send.message()));
  }

  private void persist(Effect.Persist persist) {
    snapshots.written(persist.entries());
    context.disk.order(
        sequence ->
            new DiskTask.Write(
                sequence, new Batch(persist.hardState(), persist.entries(), persist.commit())),
        () -> {
          persist.then().forEach(this::post);
          context.ask(new Input.Persisted(persist.batch()));
        });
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
