package org.rale.replica.membership;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.replica.node.NodeContext;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage.Locations;

/**
 * Finds members that are not at the address that the membership records.
 *
 * <p>A node whose configuration differs from its entry says so over its links. The others dial the
 * configured address if the recorded one fails, and tell each other where they have reached whom.
 * Nodes that have all moved at once have no link to say it over, so they also dial the addresses in
 * {@code cluster_members}, and those that a MOVE has named.
 *
 * <p>An address decides only where a node is dialled. The handshake decides who has answered
 * (S-06). {@link MemberMoves} records the new addresses.
 */
public final class MemberLocations {
  private final NodeContext context;

  /** The latest report of each linked node. */
  private final Map<Integer, Locations> reports = new TreeMap<>();

  /** The addresses that MOVE commands have named to this node. */
  private final Map<Integer, Location> asked = new TreeMap<>();

  /** Where this node has last dialled each linked node with success. */
  private final Map<Integer, Location> reached = new TreeMap<>();

  /** This node's latest report; null until it learns of a changed address. */
  private @Nullable Locations told;

  private List<Member> moving = List.of();

  private boolean copy;

  /** The address that this node offers to its peers. */
  private Location own;

  public MemberLocations(NodeContext context) {
    this.context = context;
    this.own = context.config.self().location();
  }

  /** This node's configured address, or the one that {@link #listensAt} has put in its place. */
  public Location own() {
    return own;
  }

  /**
   * Replaces the default of 127.0.0.1. Peers that can't dial this node would not keep it from
   * founding a second cluster after the loss of its disk (S-22).
   */
  public void listensAt(String host) {
    if (own.isLoopback()) {
      own = own.on(host);
      context.viewChanged();
    }
  }

  public void hear(Identity sender, Locations report) {
    if (context.links.isUp(sender.nodeId())
        && !report.equals(reports.put(sender.nodeId(), report))) {
      context.viewChanged();
    }
  }

  /** See {@link org.rale.PeerEvents#reached}. */
  public void reached(int id, Location at) {
    if (context.links.isUp(id) && !at.equals(reached.put(id, at)) && told != null) {
      context.viewChanged();
    }
  }

  /** Takes note of a refusal, which may show that this node runs on a copy of a member's disk. */
  public void refused(Handshake.Refused refused) {
    if (!copy
        && refused.refusal() == Handshake.Refusal.SAME_ID
        && refused.sender().nodeId() != context.nodeId()
        && !recordedSelf().equals(own)) {
      copy = true;
      context.viewChanged();
    }
  }

  /**
   * Whether a member has refused this process because the original of its disk was running. It then
   * neither announces its address nor looks for others at theirs. Otherwise it would take over at
   * the original's next restart, and copies of several disks would form a cluster (S-23).
   */
  boolean isCopy() {
    return copy;
  }

  /** An administrator has asked for this node's move, and no member refuses it any more. */
  void succeedOriginal() {
    copy = false;
    context.viewChanged();
  }

  private Location recordedSelf() {
    return context.membership().member(context.nodeId()).orElse(context.config.self()).location();
  }

  /** No link to the node is left. The next one may lead to another process. */
  public void forget(int id) {
    reports.remove(id);
    reached.remove(id);
    if (told != null) {
      context.viewChanged();
    }
  }

  /** Asks all linked nodes to try this address for the member. */
  void ask(int id, Location at) {
    if (!at.equals(asked.put(id, at))) {
      context.viewChanged();
    }
  }

  /** A MOVE has ended. Its address is kept for a member that has not been found yet. */
  void askNoMore(int id) {
    if (configured(id).isPresent() && asked.remove(id) != null) {
      context.viewChanged();
    }
  }

  /** Sends this node's report, if it has one, over a link that is new or may have lost it. */
  public void tell(int peer) {
    if (told != null) {
      context.out.send(peer, told);
    }
  }

  void tellAll() {
    context.links.all().forEach(peer -> tell(peer.nodeId()));
  }

  /**
   * Recomputes the moving members after a change of the view, and reports any news to the peers.
   */
  public void update() {
    Membership members = context.membership();
    asked.keySet().removeIf(id -> !members.contains(id) || isRecorded(id, asked.get(id)));
    moving = members.members().stream().flatMap(member -> destination(member).stream()).toList();
    if (told != null || !moving.isEmpty() || !asked.isEmpty() || !reports.isEmpty()) {
      Map<Integer, Location> reachedMembers = new HashMap<>(reached);
      reachedMembers.keySet().removeIf(id -> !members.contains(id));
      Locations report =
          copy
              ? new Locations(recordedSelf(), Map.of(), reachedMembers)
              : new Locations(own, asked, reachedMembers);
      if (!report.equals(told)) {
        told = report;
        tellAll();
      }
    }
  }

  /** The members whose entries are to change, each at its new address. */
  List<Member> moving() {
    return moving;
  }

  /**
   * ADD may have given a node another address than its {@code node_ip}, such as a host name, or may
   * have made up for the default of 127.0.0.1. Only a MOVE replaces such an address while it works.
   */
  private Optional<Member> destination(Member member) {
    Location recorded = member.location();
    return configured(member.id())
        .filter(to -> !to.equals(recorded) && hasDisk(member) && !context.succession.isSuperseded())
        .filter(to ->
            isAsked(member.id(), to)
                || !(isReachedAt(member.id(), recorded)
                    || (to.isLoopback() && !recorded.isLoopback())))
        .map(member::at);
  }

  private boolean hasDisk(Member member) {
    Optional<Identity> node =
        member.id() == context.nodeId()
            ? Optional.of(context.identity())
            : context.links.peer(member.id());
    return node.filter(it -> it.incarnation() == member.incarnation()).isPresent();
  }

  /** Whether the member is recorded at the loopback of what seems to be another machine. */
  private boolean isOutOfReach(Member member) {
    return member.location().isLoopback() && !recordedSelf().isLoopback();
  }

  /** The address in the node's configuration; empty if it has not told this node. */
  Optional<Location> configured(int id) {
    return id == context.nodeId()
        ? Optional.of(own)
        : Optional.ofNullable(reports.get(id)).map(Locations::configured);
  }

  /** Whether the address is committed as the member's, and no later change is known. */
  boolean isRecorded(int id, @Nullable Location at) {
    return Stream.of(
            context.membership(), context.raft().membershipAt(context.raft().appliedIndex()))
        .allMatch(members -> members.member(id).filter(it -> it.location().equals(at)).isPresent());
  }

  /** Whether the witness has a link to the member, and has dialled it at the member's address. */
  boolean hasReached(int witness, Member member) {
    Locations report = reports.get(witness);
    Map<Integer, Location> seen =
        witness == context.nodeId() ? reached : report == null ? Map.of() : report.reached();
    return member.location().equals(seen.get(member.id()));
  }

  private boolean isReachedAt(int id, Location at) {
    return at.equals(reached.get(id)) || reachedByOthers(id).anyMatch(at::equals);
  }

  /** Two members that have moved at once find each other by these. */
  private Stream<Location> reachedByOthers(int id) {
    return reports.values().stream()
        .map(report -> report.reached().get(id))
        .filter(Objects::nonNull);
  }

  boolean isAsked(int id, Location at) {
    return askedFor(id).anyMatch(at::equals);
  }

  private Stream<Location> askedFor(int id) {
    return Stream.concat(Stream.of(asked), reports.values().stream().map(Locations::asked))
        .map(byId -> byId.get(id))
        .filter(Objects::nonNull);
  }

  /** See {@link org.rale.replica.ClusterView#locationsOf}; only members with several are named. */
  public Map<Integer, List<Location>> locations(Membership members) {
    Map<Integer, List<Location>> all = new TreeMap<>();
    for (Member member : members.members()) {
      int id = member.id();
      List<Location> locations =
          Stream.of(
                  configured(id).filter(at -> isAsked(id, at) || isOutOfReach(member)).stream(),
                  Stream.of(member.location()),
                  configured(id).stream(),
                  askedFor(id),
                  reachedByOthers(id),
                  listed(id))
              .flatMap(each -> each)
              .distinct()
              .toList();
      if (!copy && id != context.nodeId() && locations.size() > 1) {
        all.put(id, locations);
      }
    }
    return all;
  }

  private Stream<Location> listed(int id) {
    return context.config.founders().stream().filter(node -> node.id() == id).map(Member::location);
  }
}
