package org.rale.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.MovesFile;
import org.rale.clusterdb.Recovered;
import org.rale.clusterdb.RewriteLimits;
import org.rale.dstore.DStore;
import org.rale.dstore.HistoryLimits;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Denial;
import org.rale.raft.Event;
import org.rale.raft.HardState;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raft.RaftSettings;
import org.rale.raft.SnapshotMeta;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;
import org.rale.wire.LeaseMessage;
import org.rale.wire.PeerMessage;

/** Node 1 of three. The test supplies every input, and decides when disk writes complete. */
final class ManualReplica implements NodeOutbox {
  static final long CLUSTER = 0xc1;

  static final long MAX_OPERATION_BYTES = 56 << 20;

  /** Allows seven small replies per turn. */
  static final long READ_BYTES = 3_500;

  /** How long a client waits, in ticks. */
  static final int PATIENCE = 100;

  static final Membership THREE = new Membership(List.of(member(1), member(2), member(3)));

  /** A message sent to a peer. */
  record Sent(int to, PeerMessage message) {}

  /** A reply to a client. */
  record Answer(long token, Response response) {}

  final List<Sent> sent = new ArrayList<>();
  final List<Answer> answers = new ArrayList<>();
  final List<Event> notes = new ArrayList<>();

  /** What the transport has measured. */
  final Map<Integer, PathInfo> paths = new HashMap<>();

  private final ArrayDeque<DiskTask> tasks = new ArrayDeque<>();
  private final Replica replica;
  private long tokens;

  private ManualReplica(
      Identity identity, SnapshotMeta meta, List<Member> founders, long maxSizeBytes) {
    this(identity, meta, founders, maxSizeBytes, meta, 0, HeapLimits.NONE);
  }

  /**
   * @param snapshot the snapshot in the file
   * @param meta the position up to which the log is applied
   */
  private ManualReplica(
      Identity identity,
      SnapshotMeta meta,
      List<Member> founders,
      long maxSizeBytes,
      SnapshotMeta snapshot,
      long logBytes,
      HeapLimits heap) {
    this(
        identity,
        meta,
        founders,
        maxSizeBytes,
        snapshot,
        logBytes,
        heap,
        MovesFile.NONE,
        table(meta));
  }

  private ManualReplica(
      Identity identity,
      SnapshotMeta meta,
      List<Member> founders,
      long maxSizeBytes,
      SnapshotMeta snapshot,
      long logBytes,
      HeapLimits heap,
      MovesFile moves,
      DStore store) {
    RaftSettings raft = RaftSettings.of(10, identity.nodeId(), 1, 10, 20, 2);
    replica =
        new Replica(
            new ReplicaConfig(
                member(identity.nodeId()),
                raft,
                10,
                maxSizeBytes,
                100,
                MAX_OPERATION_BYTES,
                new RewriteLimits(1 << 20, 50, 256 << 20),
                HistoryLimits.DEFAULT,
                1 << 20,
                READ_BYTES,
                FairnessLimits.DEFAULT,
                128 << 10,
                founders,
                0,
                heap),
            new Recovered(
                identity,
                new HardState(meta.term(), 0),
                snapshot,
                new Recovered.FileUse(0, logBytes),
                store,
                meta,
                List.of(),
                false,
                0,
                false,
                moves),
            new SplittableRandom(1),
            this);
  }

  /** An empty table, in the current format unless the node is in no cluster. */
  private static DStore table(SnapshotMeta meta) {
    DStore store = new DStore();
    if (meta.index() > 0) {
      try {
        store.apply(meta.index(), StoreCodec.encode(new StoreCommand.AllowLeaseKinds()));
      } catch (MalformedException e) {
        throw new AssertionError(e);
      }
    }
    return store;
  }

  /** As {@link #inCluster()}, with a table in format 1. */
  static ManualReplica withFirstFormat() {
    return withFirstFormat(HeapLimits.NONE);
  }

  static ManualReplica withFirstFormat(HeapLimits heap) {
    SnapshotMeta meta = new SnapshotMeta(10, 1, THREE);
    DStore store = new DStore();
    store.skip(meta.index());
    return new ManualReplica(
        new Identity(CLUSTER, 1, 101), meta, List.of(), 0, meta, 0, heap, MovesFile.NONE, store);
  }

  static ManualReplica withMoves(Membership members, MovesFile moves) {
    SnapshotMeta meta = new SnapshotMeta(10, 1, members);
    return new ManualReplica(
        new Identity(CLUSTER, 1, 101),
        meta,
        List.of(),
        0,
        meta,
        0,
        HeapLimits.NONE,
        moves,
        table(meta));
  }

  /** A member whose log begins behind a snapshot at index 10 of term 1. */
  static ManualReplica inCluster() {
    return inCluster(THREE);
  }

  static ManualReplica inCluster(Membership members) {
    return inCluster(members, 0);
  }

  static ManualReplica inCluster(Membership members, long maxSizeBytes) {
    return new ManualReplica(
        new Identity(CLUSTER, 1, 101), new SnapshotMeta(10, 1, members), List.of(), maxSizeBytes);
  }

  /** The same, with a file whose snapshot is older and has so much log behind it. */
  static ManualReplica withLog(long logBytes) {
    return new ManualReplica(
        new Identity(CLUSTER, 1, 101),
        new SnapshotMeta(10, 1, THREE),
        List.of(),
        0,
        new SnapshotMeta(5, 1, THREE),
        logBytes,
        HeapLimits.NONE);
  }

  /** A member with limits on memory. */
  static ManualReplica withHeap(Membership members, HeapLimits heap) {
    SnapshotMeta meta = new SnapshotMeta(10, 1, members);
    return new ManualReplica(new Identity(CLUSTER, 1, 101), meta, List.of(), 0, meta, 0, heap);
  }

  static ManualReplica inNoCluster() {
    return new ManualReplica(new Identity(0, 1, 101), SnapshotMeta.NONE, List.of(), 0);
  }

  /** Its cluster_members name nodes 1 to 3. */
  static ManualReplica founder() {
    return new ManualReplica(new Identity(0, 1, 101), SnapshotMeta.NONE, THREE.members(), 0);
  }

  /** Node 2 of the same list: node 1 founds the cluster. */
  static ManualReplica listed() {
    return new ManualReplica(new Identity(0, 2, 102), SnapshotMeta.NONE, THREE.members(), 0);
  }

  static Member member(int id) {
    return new Member(id, "node" + id, "10.0.0." + id, 7400, 7401, 100 + id, true);
  }

  /** Makes node 1 the leader of term 2, with its empty entry 11 held by node 2 as well. */
  ManualReplica leading() {
    link(2);
    link(3);
    return elected();
  }

  /** Does the same with the links that the test has made. */
  ManualReplica elected() {
    while (messages(2, Message.PreVoteRequest.class).isEmpty()) {
      turn(new ReplicaInput.Tick());
    }
    hear(2, new Message.PreVoteResponse(1, 2, Denial.NONE));
    sync();
    hear(2, new Message.VoteResponse(2, Denial.NONE, 101));
    sync();
    hear(2, accepted(11));
    return this;
  }

  /** Makes node 1 a follower of node 2 in term 2. */
  ManualReplica following() {
    link(2);
    hear(2, new Message.Heartbeat(2, 10, 0, 1));
    sync();
    return this;
  }

  void link(int id) {
    link(id, CLUSTER);
  }

  void link(int id, long cluster) {
    turn(new ReplicaInput.LinkUp(new Identity(cluster, id, 100 + id), 1));
  }

  /** An answer of node 2 to whatever append of term 2 was sent last. */
  Message.AppendResponse accepted(long index) {
    return new Message.AppendResponse(2, sequence(2), true, index, 0, 0, index);
  }

  /** A rejection from node 3, whose log is empty. */
  Message.AppendResponse refused() {
    List<Message.AppendRequest> requests = messages(3, Message.AppendRequest.class);
    Message.AppendRequest last = requests.get(requests.size() - 1);
    return new Message.AppendResponse(2, last.sequence(), false, last.prevIndex(), 0, 0, 0);
  }

  long sequence(int to) {
    List<Message.AppendRequest> requests = messages(to, Message.AppendRequest.class);
    return requests.get(requests.size() - 1).sequence();
  }

  /** The messages about leases that were sent to the node. */
  <T extends LeaseMessage> List<T> aboutLeases(int to, Class<T> kind) {
    return sent.stream()
        .filter(each -> each.to() == to && each.message() instanceof PeerMessage.Leases)
        .map(each -> ((PeerMessage.Leases) each.message()).message())
        .filter(kind::isInstance)
        .map(kind::cast)
        .toList();
  }

  /** The node notes the last renewals that it was sent. */
  void noteRenewals(int id) {
    List<LeaseMessage.Renewed> batches = aboutLeases(id, LeaseMessage.Renewed.class);
    LeaseMessage.Renewed batch = batches.get(batches.size() - 1);
    hear(id, new LeaseMessage.Noted(batch.term(), batch.number()));
  }

  void hear(int from, LeaseMessage message) {
    Identity sender = new Identity(CLUSTER, from, 100 + from);
    turn(new ReplicaInput.FromPeer(sender, new PeerMessage.Leases(message)));
  }

  void hear(int from, Message message) {
    turn(heard(from, message));
  }

  static ReplicaInput heard(int from, Message message) {
    return heard(new Identity(CLUSTER, from, 100 + from), message);
  }

  static ReplicaInput heard(Identity from, Message message) {
    return new ReplicaInput.FromPeer(from, new PeerMessage.Raft(message));
  }

  /** Steps all of them, and flushes once. */
  void turn(ReplicaInput... inputs) {
    for (ReplicaInput input : inputs) {
      replica.step(input);
    }
    replica.flush();
  }

  /** Completes all pending disk tasks. */
  void sync() {
    while (!tasks.isEmpty()) {
      turn(new ReplicaInput.DiskDone(tasks.remove().sequence()));
    }
  }

  /** The pending compaction. */
  DiskTask.Compact compaction() {
    return (DiskTask.Compact)
        tasks.stream().filter(DiskTask.Compact.class::isInstance).findFirst().orElseThrow();
  }

  /** Completes the pending disk tasks except compactions, and returns the numbers of those. */
  List<Long> syncAllButCompactions() {
    List<Long> compactions = new ArrayList<>();
    while (!tasks.isEmpty()) {
      DiskTask task = tasks.remove();
      if (task instanceof DiskTask.Compact) {
        compactions.add(task.sequence());
      } else {
        turn(new ReplicaInput.DiskDone(task.sequence()));
      }
    }
    return compactions;
  }

  long put(String key, String value, Origin origin) {
    return submit(
        new Request.Change(new StoreCommand.Put(origin, Bytes.utf8(key), Bytes.utf8(value))));
  }

  /** Submits a client request with a timeout of one second, or {@link #PATIENCE} ticks. */
  long submit(Request request) {
    long token = ++tokens;
    turn(new ReplicaInput.Submit(token, request, 1000));
    return token;
  }

  /** The reply to the client; null if there is none yet. */
  @Nullable Response answer(long token) {
    return answers.stream()
        .filter(each -> each.token() == token)
        .map(Answer::response)
        .findFirst()
        .orElse(null);
  }

  void ticks(int count) {
    for (int i = 0; i < count; i++) {
      turn(new ReplicaInput.Tick());
    }
  }

  /** The recorded requests that were forwarded to the node. */
  List<PeerMessage.Forward> forwards(int to) {
    return sent.stream()
        .filter(each -> each.to() == to && each.message() instanceof PeerMessage.Forward)
        .map(each -> (PeerMessage.Forward) each.message())
        .toList();
  }

  Replica replica() {
    return replica;
  }

  <T extends Message> List<T> messages(int to, Class<T> kind) {
    return sent.stream()
        .filter(each -> each.to() == to && each.message() instanceof PeerMessage.Raft)
        .map(each -> ((PeerMessage.Raft) each.message()).message())
        .filter(kind::isInstance)
        .map(kind::cast)
        .toList();
  }

  @Override
  public void send(int to, PeerMessage message) {
    sent.add(new Sent(to, message));
  }

  @Override
  public void disk(DiskTask task) {
    tasks.add(task);
  }

  @Override
  public void reply(long token, Response response) {
    answers.add(new Answer(token, response));
  }

  @Override
  public void publish(ClusterView view) {}

  @Override
  public void note(Event event) {
    notes.add(event);
  }

  @Override
  public PathInfo path(int to) {
    return paths.getOrDefault(to, PathInfo.NOTHING);
  }
}
