package org.rale.replica.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Recovered;
import org.rale.dstore.DStore;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.PeerStatus;
import org.rale.raft.Raft;
import org.rale.raft.Restored;
import org.rale.raft.Role;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.ClusterView;
import org.rale.replica.NodeOutbox;
import org.rale.replica.ReplicaConfig;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.wire.Identity;

/** What all parts of a node share: configuration, links, disk, consensus, table and time. */
public final class NodeContext {
  /** The token of the hand-over with which a node shuts down. */
  public static final long LEAVE_TOKEN = -1;

  /** The token of the leader's own proposals. No request waits for their result. */
  public static final long OWN_TOKEN = Long.MAX_VALUE;

  public final ReplicaConfig config;
  public final NodeOutbox out;
  public final RandomGenerator random;
  public final Links links;
  public final DiskQueue disk;
  public final Capacities capacities;
  public final HeapGuard heap;
  public final RivalCluster rival;
  public final Disputes disputes;
  public final Succession succession;
  public final TableFormat format;

  /** Nodes that are asked to join, by an ADD or as founders. */
  private final List<Member> candidates = new ArrayList<>();

  private Identity identity;
  private Raft raft;
  private DStore store;
  private long now;
  private long leadsSince;
  private long task = LEAVE_TOKEN;
  private boolean leaving;
  private boolean viewIsOld = true;

  public NodeContext(
      ReplicaConfig config, Recovered recovered, RandomGenerator random, NodeOutbox out) {
    this.config = config;
    this.out = out;
    this.random = random;
    this.links = new Links(config);
    this.disk = new DiskQueue(out);
    this.identity = recovered.identity();
    this.store = recovered.store();
    store.past().limitHistory(config.history());
    this.raft =
        new Raft(
            config.raft(),
            recovered.identity().incarnation(),
            new Restored(
                recovered.hardState(),
                recovered.base(),
                recovered.entries(),
                recovered.store().appliedIndex()),
            random);
    this.capacities = new Capacities(this);
    this.heap = new HeapGuard(this);
    this.rival = new RivalCluster(this, recovered.contested());
    this.disputes = new Disputes(this);
    this.succession = new Succession(this, recovered, disputes);
    this.format = new TableFormat(this);
  }

  public long now() {
    return now;
  }

  public void tick() {
    now++;
  }

  /** The process was paused for this many ticks. */
  public void slept(int ticks) {
    now += ticks;
  }

  public Identity identity() {
    return identity;
  }

  public int nodeId() {
    return config.nodeId();
  }

  public Raft raft() {
    return raft;
  }

  /** Starts Raft anew, from the log that a bootstrap has written. */
  public void restart(Identity newIdentity, Restored restored) {
    identity = newIdentity;
    raft = new Raft(config.raft(), newIdentity.incarnation(), restored, random);
    viewIsOld = true;
  }

  /** This node has joined the cluster. */
  public void enter(long clusterId) {
    identity = identity.inCluster(clusterId);
    viewIsOld = true;
  }

  public DStore store() {
    return store;
  }

  /**
   * Whether the table lacks changes that Raft counts as applied, because an entry deletes more keys
   * than a turn has time for.
   */
  public boolean isApplying() {
    return store.isUnfinished() || store.appliedIndex() < raft.appliedIndex();
  }

  public void replaceStore(DStore other) {
    heap.storeReplaced();
    store = other;
    store.past().limitHistory(config.history());
  }

  /** The place in the log of the table as it is now, for a snapshot of it. */
  public SnapshotMeta meta() {
    long index = raft.appliedIndex();
    return new SnapshotMeta(index, raft.termAt(index), raft.membershipAt(index));
  }

  public Membership membership() {
    return raft.membership();
  }

  public boolean leads() {
    return raft.role() == Role.LEADER;
  }

  /** Whether this node leads, or has a link to the leader that it hears. */
  public boolean reachesLeader() {
    return leads() || links.isUp(raft.leaderId());
  }

  /**
   * The token of the present membership task for Raft. It is negative, while requests have tokens
   * from 0. Each task has another one, because a hand-over may be refused long after its task has
   * ended.
   */
  public long task() {
    return task;
  }

  public void nextTask() {
    task--;
  }

  /** Why this node serves nothing until an administrator acts; null if it does serve. */
  public @Nullable Failed outOfService() {
    if (succession.isSuperseded()) {
      return succession.refusal(ErrorCode.NOT_MEMBER);
    }
    if (disputes.isContested()) {
      return disputes.refusal();
    }
    return rival.isContested() ? rival.refusal() : null;
  }

  /** The STATUS field {@code cluster_warning}; null if no other cluster or history is known. */
  public @Nullable String clusterWarning() {
    String warning = disputes.warning();
    return warning != null ? warning : rival.warning();
  }

  public boolean isLeaving() {
    return leaving;
  }

  public void leave() {
    leaving = true;
  }

  /** Passes an event or a request to Raft. */
  public void ask(Input input) {
    boolean led = leads();
    raft.step(input);
    if (!led && leads()) {
      leadsSince = now;
    }
  }

  /** Proposes a command that no client has sent. */
  public void proposeOwn(StoreCommand command) {
    ask(new Input.Propose(OWN_TOKEN, StoreCodec.encode(command)));
  }

  public void note(Event.Level level, String text) {
    out.note(new Event(level, text));
  }

  public void addCandidate(Member node) {
    candidates.removeIf(other -> other.id() == node.id());
    candidates.add(node);
    links.forget(node.id());
    viewIsOld = true;
  }

  public void dropCandidate(int id) {
    if (candidates.removeIf(node -> node.id() == id)) {
      viewIsOld = true;
    }
  }

  public void viewChanged() {
    viewIsOld = true;
  }

  /** Whether something changed since the last view was made. */
  public boolean isViewOld() {
    return viewIsOld;
  }

  /**
   * The view for the network code.
   *
   * @param newest the newest membership that is known
   * @param outdated see {@link ClusterView}
   * @param departing members that were removed and still have to be told
   * @param locations see {@link ClusterView}
   */
  public ClusterView freshView(
      Membership newest,
      boolean outdated,
      List<Member> departing,
      Map<Integer, List<Location>> locations) {
    viewIsOld = false;
    List<Member> wanted = new ArrayList<>(candidates);
    departing.stream()
        .filter(node -> candidates.stream().noneMatch(other -> other.id() == node.id()))
        .forEach(wanted::add);
    return new ClusterView(
        identity,
        newest,
        wanted,
        raft.leaderId(),
        raft.term(),
        outdated,
        locations,
        succession.moves(),
        succession.isSuperseded(),
        succession.standing());
  }

  /**
   * Whether this node hears the other one. A leader judges by the answers to its messages, and any
   * other node by the link.
   */
  public boolean hears(int id) {
    if (id == nodeId()) {
      return true;
    }
    if (leads()) {
      return peer(id).map(peer -> peer.heardTicks() <= patience()).orElse(false);
    }
    return links.isUp(id);
  }

  /**
   * Like {@link #hears}, but a new leader that has not heard from the node yet judges by the link.
   */
  public boolean isOnline(int id) {
    return hears(id) || (leadsNewly() && links.isUp(id));
  }

  /** Whether this leader is so new that silence does not mean anything yet. */
  public boolean leadsNewly() {
    return leads() && now - leadsSince <= patience();
  }

  /** The tick in which this node began to lead. */
  public long leadsSince() {
    return leadsSince;
  }

  /** What this leader knows of the peer. */
  public Optional<PeerStatus> peer(int id) {
    return raft.status().peers().stream().filter(peer -> peer.id() == id).findFirst();
  }

  /** The earliest tick at which to retry a request that a node has rejected. */
  public long afterRest() {
    return now + config.raft().heartbeatTicks();
  }

  /** After how many ticks of silence a node is called offline. */
  public long patience() {
    return 3L * config.raft().electionTicksMax() + raft.pauseAllowance();
  }

  /** The ticks within which a healthy node should have stored an entry. */
  public long writePatience() {
    return (long) config.raft().electionTicksMax() + raft.diskAllowance();
  }

  /** How many of these voters are online, to be shown to people. */
  public long online(Membership members) {
    return members.voters().stream().filter(this::isOnline).count();
  }

  /** How many of these voters this leader has heard in that tick or later, itself included. */
  public long heardSince(Membership members, long tick) {
    return members.voters().stream()
        .filter(voter ->
            voter == nodeId()
                || peer(voter).map(peer -> now - peer.heardTicks() >= tick).orElse(false))
        .count();
  }

  /** How many of these voters this node hears. */
  public long heard(Membership members) {
    return members.voters().stream().filter(this::hears).count();
  }
}
