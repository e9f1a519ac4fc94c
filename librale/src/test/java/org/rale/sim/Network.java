package org.rale.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raft.Message;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.replica.ReplicaInput;
import org.rale.wire.DatagramCodec;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * The simulated network. Datagrams can be lost, duplicated and reordered; links keep order until
 * they break. It connects the nodes that want a link, if {@link Admission} accepts them.
 */
final class Network {
  private record Way(int from, int to) {}

  private final World world;
  private final Dice dice;
  final OlderReleases releases;

  /** By the ids of both ends, the lower one first. */
  private final TreeMap<Integer, Link> links = new TreeMap<>();

  /** Paths that drop all traffic. */
  private final Set<Way> cut = new HashSet<>();

  /** Paths that drop datagrams. */
  private final Set<Way> deaf = new HashSet<>();

  /** Paths on which links stall and no new ones connect. */
  private final Set<Way> stuck = new HashSet<>();

  /** The arrival time of the datagram sent last on each path. */
  private final Map<Way, Long> arrivals = new HashMap<>();

  /** Nodes that can reach only one other node, by id. */
  private final Map<Integer, Integer> quarantined = new HashMap<>();

  private boolean perfect;
  private boolean reportsLocations;

  Network(World world) {
    this.world = world;
    this.dice = world.dice.split();
    this.releases = new OlderReleases(world, dice.split());
  }

  void begin() {
    world.schedule.after(dice.between(5_000, 40_000), this::dialAll);
  }

  /**
   * Enables address checks: a node is reachable only at its own address, which is reported to the
   * caller. Runs in which no machine moves skip this for speed.
   */
  void reportLocations() {
    reportsLocations = true;
  }

  boolean reportsLocations() {
    return reportsLocations;
  }

  private boolean finds(NodeProcess from, Machine target) {
    return !reportsLocations || from.locationOf(target) != null;
  }

  /** Each end of a link dials a connection of its own, as soon as it knows where. */
  private void dialSecondConnections() {
    for (Link link : links.values()) {
      for (NodeProcess from : List.of(link.lower, link.upper)) {
        Machine target = link.other(from).machine;
        Location at = from.locationOf(target);
        if (at != null
            && !isStuck(from.id(), target.id)
            && !target.isPaused()
            && dice.chance(0.5)) {
          link.dialled(from, at);
        }
      }
    }
  }

  private boolean isCut(int from, int to) {
    return (!cut.isEmpty() && cut.contains(new Way(from, to)))
        || (!quarantined.isEmpty() && (mayNot(from, to) || mayNot(to, from)));
  }

  private boolean mayNot(int one, int other) {
    Integer only = quarantined.get(one);
    return only != null && only != other;
  }

  /** Restricts the node to one peer, regardless of other network faults. */
  void quarantine(int id, int only) {
    world.trace.add("node", id, "is in quarantine, and talks to node", only, "alone");
    quarantined.put(id, only);
  }

  void release(int id) {
    quarantined.remove(id);
  }

  /**
   * Whether links between the two are stalled. A cut in either direction is enough, since it drops
   * either data or acknowledgements.
   */
  boolean isStuck(int one, int other) {
    return isCut(one, other)
        || isCut(other, one)
        || (!stuck.isEmpty()
            && (stuck.contains(new Way(one, other)) || stuck.contains(new Way(other, one))));
  }

  void cut(int from, int to) {
    if (!perfect && cut.add(new Way(from, to))) {
      world.saw(CoveragePoint.CUT);
      world.trace.add("nothing passes from", from, "to", to);
    }
  }

  /** Cuts the path between the two, even on an otherwise reliable network. */
  void separate(int one, int other) {
    world.trace.add("nothing passes between", one, "and", other);
    cut.add(new Way(one, other));
    cut.add(new Way(other, one));
  }

  void open(int from, int to) {
    if (cut.remove(new Way(from, to))) {
      world.trace.add("open again is the way from", from, "to", to);
    }
  }

  void cutDatagrams(int from, int to) {
    world.saw(CoveragePoint.DATAGRAMS_CUT);
    world.trace.add("no datagram passes from", from, "to", to);
    deaf.add(new Way(from, to));
  }

  void cutLinks(int from, int to) {
    world.saw(CoveragePoint.LINKS_CUT);
    world.trace.add("links stand still from", from, "to", to);
    stuck.add(new Way(from, to));
  }

  void mend() {
    world.trace.add("all ways are open");
    cut.clear();
    deaf.clear();
    stuck.clear();
  }

  /** Stops all message loss. */
  void becomeReliable() {
    mend();
    perfect = true;
  }

  /** Breaks the link between the two, if there is one, or one of its two connections. */
  void reset(int one, int other) {
    Link link = link(one, other);
    if (link != null && dice.chance(0.5)) {
      link.loseOne();
    } else if (link != null) {
      link.close();
    }
  }

  /** One of the two connections between them breaks. */
  void loseOne(int one, int other) {
    Link link = link(one, other);
    if (link != null) {
      link.loseOne();
    }
  }

  private static int key(int one, int other) {
    return Math.min(one, other) * 100 + Math.max(one, other);
  }

  private @Nullable Link link(int one, int other) {
    return links.get(key(one, other));
  }

  /** Whether the two have a link that is not stalled. */
  boolean carries(int one, int other) {
    return link(one, other) != null && !isStuck(one, other);
  }

  void gone(Link link) {
    links.remove(key(link.lower.id(), link.upper.id()), link);
  }

  /** The process died: its links break. */
  void ended(NodeProcess process) {
    linksOf(process).forEach(Link::close);
  }

  private List<Link> linksOf(NodeProcess process) {
    List<Link> mine = new ArrayList<>();
    for (Link link : links.values()) {
      if (link.lower == process || link.upper == process) {
        mine.add(link);
      }
    }
    return mine;
  }

  /** Closes the links that a node's new view forbids, or that neither end wants. */
  void published(NodeProcess process) {
    for (Link link : linksOf(process)) {
      NodeProcess other = link.other(process);
      boolean wanted = process.wants(other.id()) || other.wants(process.id());
      boolean admitted =
          Admission.judge(process.clusterView(), other.clusterView().self()).isEmpty();
      if (!wanted || !admitted || !link.isOf(process)) {
        link.close();
      }
    }
  }

  private void dialAll() {
    for (NodeProcess from : world.running()) {
      for (Machine target : world.machines) {
        if (target.id != from.id()
            && from.wants(target.id)
            && link(from.id(), target.id) == null
            && dice.chance(0.5)) {
          dial(from, target);
        }
      }
    }
    if (reportsLocations) {
      dialSecondConnections();
    }
    NodeProcess clone = world.operator().clone.process();
    if (clone != null) {
      world.machines.stream()
          .filter(target -> target.id != clone.id() && clone.wants(target.id))
          .forEach(target -> dialAsClone(clone, target));
    }
    begin();
  }

  /**
   * A peer that is linked to the original node refuses its clone. Without such a peer there is no
   * guarantee (reference/GUARANTEES.md), so the clone is stopped.
   */
  private void dialAsClone(NodeProcess clone, Machine target) {
    NodeProcess to = target.process();
    if (to == null || isStuck(clone.id(), target.id)) {
      return;
    }
    if (isCopied(clone.id(), target.id)) {
      world.saw(CoveragePoint.CLONE_REFUSED);
      Identity self = clone.clusterView().self();
      clone.deliver(
          new ReplicaInput.LinkRefused(target.id, Admission.twin(to.clusterView(), self)));
    } else {
      world.operator().clone.end();
    }
  }

  /** Whether the original node is running and linked to the other one. */
  private boolean isCopied(int id, int other) {
    NodeProcess original = world.machine(id).process();
    return original != null && !world.machine(id).isPaused() && carries(id, other);
  }

  private void dial(NodeProcess from, Machine target) {
    NodeProcess to = target.process();
    if (to == null || isStuck(from.id(), target.id) || !finds(from, target)) {
      if (dice.chance(0.1)) {
        from.deliver(new ReplicaInput.LinkFailed(target.id, "connection refused"));
      }
      return;
    }
    if (from.machine.isPaused() || target.isPaused()) {
      return;
    }
    Identity dialler = from.clusterView().self();
    Identity dialled = to.clusterView().self();
    Optional<Handshake.Refused> refused =
        Admission.judge(
            to.clusterView(), new Handshake.Hello(dialler, 1, target.id, from.machine.priority()));
    if (refused.isEmpty()) {
      refused = Admission.judge(from.clusterView(), dialled);
    }
    if (refused.isPresent()) {
      if (refused.get().refusal() == Handshake.Refusal.OTHER_INCARNATION) {
        world.saw(CoveragePoint.REFUSED_EMPTIED);
      }
      from.deliver(new ReplicaInput.LinkRefused(target.id, refused.get()));
      return;
    }
    Link link = new Link(world, from.id() < to.id() ? from : to, from.id() < to.id() ? to : from);
    links.put(key(from.id(), to.id()), link);
    world.trace.add("link between", from.id(), "and", to.id());
    world.judges.disks.linked(from, dialled);
    world.judges.disks.linked(to, dialler);
    int version = releases.version(from.id(), to.id());
    from.deliver(new ReplicaInput.LinkUp(dialled, target.priority(), version));
    to.deliver(new ReplicaInput.LinkUp(dialler, from.machine.priority(), version));
  }

  void send(NodeProcess from, int to, PeerMessage message) {
    if (from == world.operator().clone.process()) {
      // A node that is linked to one process of a peer ignores any other process of that peer.
      return;
    }
    if (message instanceof PeerMessage.Raft raft
        && DatagramCodec.carries(raft.message())
        && from.clusterView().self().inCluster()
        && from.wants(to)
        && finds(from, world.machine(to))
        && !deaf.contains(new Way(from.id(), to))
        && !dice.chance(world.plan.overLink())) {
      datagram(from, to, raft.message());
      return;
    }
    Link link = link(from.id(), to);
    if (link != null) {
      releases.sent(from, to, message);
      link.send(from, message);
    }
  }

  private void datagram(NodeProcess from, int to, Message message) {
    Identity sender = from.clusterView().self();
    if (!perfect && dice.chance(world.plan.datagramLoss())) {
      world.saw(CoveragePoint.DATAGRAM_LOST);
    } else {
      fly(sender, from.id(), to, message);
      if (!perfect && dice.chance(world.plan.datagramDouble())) {
        world.saw(CoveragePoint.DATAGRAM_DOUBLED);
        fly(sender, from.id(), to, message);
      }
    }
  }

  private void fly(Identity sender, int from, int to, Message message) {
    Message arrives = Wire.asDatagram(sender, to, message);
    long micros = delay();
    long arrival = world.schedule.now() + micros;
    Long before = arrivals.put(new Way(from, to), arrival);
    if (before != null && before > arrival) {
      world.saw(CoveragePoint.DATAGRAM_OVERTAKEN);
    }
    world.schedule.after(
        micros,
        () -> {
          NodeProcess target = world.machine(to).process();
          if (target == null || isCut(from, to)) {
            return;
          }
          ClusterView view = target.clusterView();
          boolean sameCluster = view.self().clusterId() == sender.clusterId();
          if (sameCluster && Admission.judge(view, sender).isEmpty()) {
            target.deliver(new ReplicaInput.FromPeer(sender, new PeerMessage.Raft(arrives)));
          }
        });
  }

  long delay() {
    return perfect ? dice.between(50, 1_000) : dice.latency(world.plan.networkMicros());
  }
}
