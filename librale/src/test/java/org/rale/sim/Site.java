package org.rale.sim;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Storage;
import org.rale.clusterdb.VirtualStorage;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.replica.ReplicaInput;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Machines that are found by their addresses, so that several may run with one node id, unlike in
 * {@link Network}. The handshakes follow those of raled, with every node authenticated. A message
 * takes one tick, and there are no datagrams.
 */
final class Site {
  /** A machine. Its configuration may name another address than its own, if it was cloned. */
  final class Host {
    final Location address = new Location("10.7.0." + (hosts.size() + 1), 7400, 7401);
    final int id;
    Location configured = address;
    VirtualStorage disk;

    /** The setting {@code bootstrap_cluster}. */
    boolean founds;

    /** The setting {@code cluster_members}. */
    List<Member> listed = List.of();

    /** Isolated machines reach each other, but not the rest. */
    boolean isolated;

    private @Nullable StandaloneNode node;

    private Host(int id, VirtualStorage disk) {
      this.id = id;
      this.disk = disk;
    }

    StandaloneNode node() {
      return Objects.requireNonNull(node);
    }

    ClusterView view() {
      return node().view();
    }

    String state() {
      return node().replica().status().text("state");
    }

    void start() {
      world.trace.add(toString(), "starts");
      Member self = Machine.member(id).at(configured);
      node =
          new StandaloneNode(
              world, world.machine(1).config(), self, founds ? List.of(self) : listed, disk, dice);
      node.connect((to, message) ->
          connections(this, to)
              .findFirst()
              .ifPresent(over -> inFlight.add(new Sent(over, this, message))));
    }

    void stop() {
      world.trace.add(toString(), "stops");
      node = null;
      disk.powerLoss(dice.pick(List.of(VirtualStorage.Survival.values())));
      closeBroken();
    }

    void restart() {
      stop();
      start();
    }

    /** Overwrites this machine's cluster.db with another one's, and leaves its other files. */
    void takeFileOf(Host other) {
      try (Storage.StorageFile from = other.disk.open("cluster.db", false);
          Storage.StorageFile to = disk.open("cluster.db", false)) {
        ByteBuffer bytes = ByteBuffer.allocate((int) from.size());
        from.read(0, bytes);
        to.truncate(0);
        to.write(0, bytes.rewind());
        to.sync();
      } catch (IOException e) {
        throw new SimFailure("cluster.db can't be copied", e);
      }
    }

    /** Returns a new machine, which is off, with a copy of this one's disk. */
    Host copy() {
      return add(id, disk.copy(dice.generator()));
    }

    @Override
    public String toString() {
      return "node " + id + " at " + address.host();
    }
  }

  private record Connection(Host from, Identity dialler, Host to, Identity dialled) {
    Host other(Host end) {
      return end == from ? to : from;
    }

    Identity identity(Host end) {
      return end == from ? dialler : dialled;
    }
  }

  private record Sent(Connection over, Host from, PeerMessage message) {}

  private final World world;
  private final Dice dice;
  private final List<Host> hosts = new ArrayList<>();
  private final List<Connection> open = new ArrayList<>();
  private List<Sent> inFlight = new ArrayList<>();

  Site(World world, Dice dice) {
    this.world = world;
    this.dice = dice;
  }

  /** Returns a new machine, which is off. */
  Host add(int id, VirtualStorage disk) {
    Host host = new Host(id, disk);
    hosts.add(host);
    return host;
  }

  List<Host> running() {
    return hosts.stream().filter(host -> host.node != null).toList();
  }

  Response ask(Host host, Request request) {
    long token = host.node().submit(request);
    while (true) {
      Response response = host.node().poll(token);
      if (response != null) {
        return response;
      }
      run(Plan.TICK_MS);
    }
  }

  void run(int ms) {
    for (int passed = 0; passed < ms; passed += Plan.TICK_MS) {
      closeBroken();
      List<Sent> arriving = inFlight;
      inFlight = new ArrayList<>();
      for (Sent sent : arriving) {
        if (open.contains(sent.over)) {
          sent.over
              .other(sent.from)
              .node()
              .deliver(new ReplicaInput.FromPeer(sent.over.identity(sent.from), sent.message));
        }
      }
      for (Host host : running()) {
        host.node().deliver(new ReplicaInput.Tick());
        if (dice.chance(0.2)) {
          host.view().peers().forEach(peer -> dial(host, peer));
        }
      }
    }
  }

  private Stream<Connection> connections(Host end, int peer) {
    return open.stream()
        .filter(each -> (each.from == end || each.to == end) && each.other(end).id == peer);
  }

  private void closeBroken() {
    for (Connection each : List.copyOf(open)) {
      if (!isIntact(each)) {
        open.remove(each);
        inFlight.removeIf(sent -> sent.over == each);
        for (Host end : List.of(each.from, each.to)) {
          int peer = each.other(end).id;
          if (end.node != null) {
            end.node.deliver(
                connections(end, peer).findAny().isEmpty()
                    ? new ReplicaInput.LinkDown(peer)
                    : new ReplicaInput.LinkBroke(peer));
          }
        }
      }
    }
  }

  private static boolean isIntact(Connection link) {
    return link.from.node != null
        && link.to.node != null
        && link.from.isolated == link.to.isolated
        && Admission.judge(link.from.view(), link.dialled).isEmpty()
        && Admission.judge(link.to.view(), link.dialler).isEmpty()
        && link.from.view().peer(link.to.id).isPresent();
  }

  private void dial(Host from, Member peer) {
    if (connections(from, peer.id()).noneMatch(each -> each.from == from)) {
      from.view().locationsOf(peer).stream()
          .flatMap(at ->
              running().stream()
                  .filter(to -> to.address.equals(at) && to.isolated == from.isolated))
          .filter(to -> !to.view().superseded())
          .findFirst()
          .ifPresent(to -> shakeHands(from, to));
    }
  }

  private void shakeHands(Host from, Host to) {
    Identity caller = from.view().self();
    Identity callee = to.view().self();
    tellHistory(to, from, PeerMessage.History.Path.ANSWER);
    Optional<Handshake.Refused> refused =
        Admission.judge(to.view(), caller)
            .or(() -> twin(to, from))
            .or(() -> Admission.judge(from.view(), callee))
            .or(() -> twin(from, to));
    if (refused.isPresent()) {
      if (refused.get().refusal() == Handshake.Refusal.SAME_ID
          && refused.get().sender().equals(callee)) {
        tellHistory(from, to, PeerMessage.History.Path.CALL);
      }
      if (callee.isForeign(caller)) {
        if (from.view().claims(to.id)) {
          to.node().deliver(new ReplicaInput.Claimed(caller, true));
        }
        from.view()
            .callTo(to.id)
            .ifPresent(call -> to.node().deliver(new ReplicaInput.Called(caller, call)));
      }
      from.node().deliver(new ReplicaInput.LinkRefused(to.id, refused.get()));
      return;
    }
    boolean first = connections(from, to.id).findAny().isEmpty();
    open.add(new Connection(from, caller, to, callee));
    if (first) {
      from.node().deliver(new ReplicaInput.LinkUp(callee, 1));
      to.node().deliver(new ReplicaInput.LinkUp(caller, 1));
    }
    from.node().deliver(new ReplicaInput.ListensAt(from.address.host()));
    from.node().deliver(new ReplicaInput.Reached(to.id, to.address));
  }

  private static void tellHistory(Host from, Host to, PeerMessage.History.Path path) {
    from.view()
        .historyFor(to.view().self(), path)
        .ifPresent(
            history -> to.node().deliver(new ReplicaInput.FromPeer(from.view().self(), history)));
  }

  /** Refuses the newcomer if the judge is linked to another machine with its id. */
  private Optional<Handshake.Refused> twin(Host judge, Host newcomer) {
    Host linked =
        connections(judge, newcomer.id).map(each -> each.other(judge)).findFirst().orElse(newcomer);
    if (linked == newcomer) {
      return Optional.empty();
    }
    ClusterView view = judge.view();
    Identity member = newcomer.view().self();

    view.peer(newcomer.id)
        .map(Member::location)
        .filter(at -> at.equals(linked.address) || at.equals(newcomer.address))
        .ifPresent(at -> {
          Host copy = at.equals(linked.address) ? newcomer : linked;
          copy.node()
              .deliver(
                  new ReplicaInput.FromPeer(
                      view.self(), new PeerMessage.Duplicate(member.incarnation(), at)));
        });
    return Optional.of(Admission.twin(view, member));
  }
}
