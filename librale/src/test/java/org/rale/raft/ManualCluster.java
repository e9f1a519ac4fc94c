package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.rale.bytes.Bytes;

/**
 * A few nodes on a network that does only what a test says: messages wait until they are delivered,
 * and may be held back, lost or cut off. Disks finish at once; {@link Node} has one that does not.
 * After each step it is checked that a term has one leader, and that all nodes apply the same
 * entries.
 */
final class ManualCluster {
  record Packet(int from, int to, Message message) {
    boolean is(Class<? extends Message> kind) {
      return kind.isInstance(message);
    }
  }

  private static final class Host {
    final int id;
    final Raft raft;
    final List<Effect> effects = new ArrayList<>();
    boolean up = true;

    Host(int id, Raft raft) {
      this.id = id;
      this.raft = raft;
    }
  }

  private final Map<Integer, Host> hosts = new TreeMap<>();
  private final Deque<Packet> network = new ArrayDeque<>();
  private final List<Packet> held = new ArrayList<>();
  private final Set<List<Integer>> cut = new HashSet<>();

  /** Nodes that wait out the longest timeout; the others take the shortest. */
  private final Set<Integer> patient = new HashSet<>();

  private final Map<Long, Integer> leaders = new HashMap<>();
  private final Map<Long, Entry> applied = new HashMap<>();
  private final BiConsumer<Integer, Effect> listener;
  private Predicate<Packet> holds = packet -> false;
  private Predicate<Packet> loses = packet -> false;
  private long trailingBytes = Long.MAX_VALUE / 8;
  private long snapshotBytes = Long.MAX_VALUE;
  private long token = 1_000;

  ManualCluster() {
    this((id, effect) -> {});
  }

  /** The listener is told each effect of each node when it happens. */
  ManualCluster(BiConsumer<Integer, Effect> listener) {
    this.listener = listener;
  }

  /** These nodes, all started, with empty logs. */
  static ManualCluster of(int... voters) {
    return new ManualCluster().founders(Node.voters(voters));
  }

  /** Three nodes, of which node 1 leads term 1; all have its opening entry and know so. */
  static ManualCluster led() {
    ManualCluster cluster = of(1, 2, 3);
    cluster.elect(1);
    cluster.run(Node.HEARTBEAT);
    return cluster;
  }

  /** Starts all members, with empty logs. */
  ManualCluster founders(Membership membership) {
    for (Member member : membership.members()) {
      start(Node.node(member.id()).membership(membership));
    }
    return this;
  }

  /** Nodes that start from now on remember so many bytes of applied entries. */
  ManualCluster memory(long bytes) {
    trailingBytes = bytes;
    return this;
  }

  /** Sets the size that the nodes assume for a snapshot. */
  ManualCluster snapshotsOf(long bytes) {
    snapshotBytes = bytes;
    return this;
  }

  void start(Node.Disk disk) {
    int id = disk.id();
    RaftSettings settings =
        disk.settings().withMemory(disk.settings().maxUncommittedBytes(), trailingBytes);
    hosts.put(
        id, new Host(id, new Raft(settings, disk.restored(), () -> patient.contains(id) ? -1 : 0)));
  }

  void stop(int id) {
    host(id).up = false;
  }

  /** Resumes a suspended node. */
  void resume(int id) {
    host(id).up = true;
  }

  private Host host(int id) {
    Host host = hosts.get(id);
    if (host == null) {
      throw new IllegalArgumentException("no node " + id);
    }
    return host;
  }

  Set<Integer> ids() {
    return hosts.keySet();
  }

  Raft raft(int id) {
    return host(id).raft;
  }

  RaftStatus status(int id) {
    return raft(id).status();
  }

  long commit(int id) {
    return status(id).commitIndex();
  }

  /** The node that runs and leads the highest term; 0: none. */
  int leader() {
    return hosts.values().stream()
        .filter(host -> host.up && host.raft.role() == Role.LEADER)
        .max(Comparator.comparingLong(host -> host.raft.term()))
        .map(host -> host.id)
        .orElse(0);
  }

  /** The terms in a node's log from index 1 on; -1 where the entry is gone. */
  List<Long> terms(int id) {
    List<Long> terms = new ArrayList<>();
    for (long index = 1; index <= status(id).lastIndex(); index++) {
      terms.add(raft(id).termAt(index));
    }
    return terms;
  }

  /** What the leader believes of the peer. */
  PeerStatus peer(int leader, int id) {
    return status(leader).peers().stream()
        .filter(peer -> peer.id() == id)
        .findFirst()
        .orElseThrow(() -> new AssertionError("node " + id + " is no peer of node " + leader));
  }

  /** All effects that the node has emitted since it started. */
  <E extends Effect> List<E> effects(int id, Class<E> kind) {
    return Node.only(host(id).effects, kind);
  }

  /** Handles the input and all its local consequences. */
  List<Effect> step(int id, Input input) {
    Host host = host(id);
    int before = host.effects.size();
    Deque<Input> inputs = new ArrayDeque<>(List.of(input));
    while (!inputs.isEmpty()) {
      host.raft.step(inputs.remove());
      for (Effect effect : host.raft.drain(Long.MAX_VALUE, snapshotBytes)) {
        host.effects.add(effect);
        listener.accept(id, effect);
        take(host, effect, inputs);
      }
      if (host.raft.role() == Role.LEADER) {
        assertThat(leaders.computeIfAbsent(host.raft.term(), term -> id))
            .as("leader of term %s", host.raft.term())
            .isEqualTo(id);
      }
    }
    return List.copyOf(host.effects.subList(before, host.effects.size()));
  }

  private void take(Host host, Effect effect, Deque<Input> inputs) {
    if (effect instanceof Effect.Persist persist) {
      persist.then().forEach(send -> send(host.id, send.to(), send.message()));
      inputs.add(new Input.Persisted(persist.batch()));
    } else if (effect instanceof Effect.Install install) {
      inputs.add(new Input.Installed(install.meta()));
    } else if (effect instanceof Effect.Send send) {
      send(host.id, send.to(), send.message());
    } else if (effect instanceof Effect.Apply apply) {
      for (Entry entry : apply.entries()) {
        assertThat(entry)
            .as("applied by node %s", host.id)
            .isEqualTo(applied.computeIfAbsent(entry.index(), index -> entry));
      }
    } else if (effect instanceof Effect.SendSnapshot snapshot) {
      send(host.id, snapshot.to(), snapshotOf(host.raft));
    } else if (effect instanceof Effect.Piece piece) {
      inputs.add(new Input.SnapshotArrived(piece.from(), piece.piece().meta()));
    }
  }

  private void send(int from, int to, Message message) {
    network.add(new Packet(from, to, message));
  }

  private static Message snapshotOf(Raft raft) {
    long index = raft.appliedIndex();
    return snapshot(raft.term(), index, raft.termAt(index), raft.membershipAt(index));
  }

  /** A whole snapshot in one piece. */
  static Message snapshot(long term, long index, long indexTerm, Membership membership) {
    SnapshotMeta meta = new SnapshotMeta(index, indexTerm, membership);
    return new Message.SnapshotPiece(term, meta, 0, true, 0, Bytes.EMPTY);
  }

  List<Effect> receive(int to, int from, Message message) {
    return step(to, new Input.Received(from, message));
  }

  List<Effect> propose(int id, String text) {
    return step(id, new Input.Propose(++token, Bytes.utf8(text)));
  }

  /** Writes one after the other, each delivered before the next. */
  void write(int leader, int count) {
    for (int i = 0; i < count; i++) {
      propose(leader, "x" + i);
      settle();
    }
  }

  List<Effect> read(int id) {
    return step(id, new Input.Read(++token));
  }

  List<Effect> change(int id, Membership next) {
    return step(id, new Input.ChangeMembership(++token, next));
  }

  List<Effect> transfer(int id, int target) {
    return step(id, new Input.Transfer(++token, target));
  }

  void tick(int id, int times) {
    for (int i = 0; i < times; i++) {
      step(id, new Input.Tick());
    }
  }

  /** Time passes for all that run, and what they send arrives within the tick. */
  void run(int ticks) {
    for (int i = 0; i < ticks; i++) {
      hosts.values().stream().filter(host -> host.up).forEach(host -> tick(host.id, 1));
      settle();
    }
  }

  /** Delivers until nothing is on its way any more. */
  void settle() {
    for (int i = 0; !network.isEmpty(); i++) {
      assertThat(i).as("messages without end: %s", network.peek()).isLessThan(100_000);
      deliver(network.remove());
    }
  }

  /** Delivers the matching messages now in flight. Other messages and the responses stay queued. */
  void deliver(Predicate<Packet> wanted) {
    List<Packet> now = List.copyOf(network);
    network.clear();
    for (Packet packet : now) {
      if (wanted.test(packet)) {
        deliver(packet);
      } else {
        network.add(packet);
      }
    }
  }

  private void deliver(Packet packet) {
    if (holds.test(packet)) {
      held.add(packet);
    } else if (hosts.containsKey(packet.to())
        && host(packet.to()).up
        && !cut.contains(List.of(packet.from(), packet.to()))
        && !loses.test(packet)) {
      receive(packet.to(), packet.from(), packet.message());
    }
  }

  /** Delays matching messages until {@link #release}. */
  void hold(Predicate<Packet> which) {
    holds = which;
  }

  /** Removes and returns the held messages, and stops holding. */
  List<Packet> takeHeld() {
    holds = packet -> false;
    List<Packet> late = List.copyOf(held);
    held.clear();
    return late;
  }

  /** What was held back arrives. */
  void release() {
    takeHeld().forEach(this::deliver);
    settle();
  }

  void lose(Predicate<Packet> which) {
    loses = which;
  }

  /** Cuts these nodes off from all others. */
  void cutOff(int... ids) {
    Set<Integer> inside = new HashSet<>();
    for (int id : ids) {
      inside.add(id);
    }
    for (int id : ids) {
      for (int other : hosts.keySet()) {
        if (!inside.contains(other)) {
          cutWay(id, other);
          cutWay(other, id);
        }
      }
    }
  }

  void cutWay(int from, int to) {
    cut.add(List.of(from, to));
  }

  /** Restores all paths, and stops dropping messages. */
  void heal() {
    cut.clear();
    loses = packet -> false;
  }

  /** Lets all followers lose contact with the leader, and makes this node campaign first. */
  void campaign(int first) {
    List<Integer> waiting =
        hosts.values().stream()
            .filter(host -> host.up && host.raft.role() != Role.LEADER)
            .map(host -> host.id)
            .toList();
    patient.addAll(hosts.keySet());
    patient.remove(first);
    waiting.forEach(id -> raft(id).restartElectionTimer());
    waiting.stream().filter(id -> id != first).forEach(id -> tick(id, Node.TIMEOUT));
    tick(first, Node.TIMEOUT);
    settle();
  }

  /** Makes the node the leader, after pausing the current leader until it steps down. */
  void elect(int id) {
    for (int other : hosts.keySet()) {
      if (other != id && host(other).up && raft(other).role() == Role.LEADER) {
        step(other, new Input.Woke(Node.TIMEOUT_MAX));
      }
    }
    for (int i = 0; i < 10 && raft(id).role() != Role.LEADER; i++) {
      campaign(id);
    }
    assertThat(raft(id).role()).as("role of node %s", id).isEqualTo(Role.LEADER);
  }
}
