package org.rale.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.rale.dstore.DStore;
import org.rale.dstore.StoreLimits;
import org.rale.raft.LogFault;
import org.rale.raft.Member;
import org.rale.raft.PeerStatus;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;
import org.rale.replica.membership.MemberMoves;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.StateHashes;
import org.rale.replica.snapshot.Snapshots;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;
import org.rale.request.Response;
import org.rale.request.Response.Field;
import org.rale.wire.Capacity;

/** Builds the replies to STATUS and LIST from what this node knows itself. */
final class Reports {
  private final NodeContext context;
  private final Snapshots snapshots;
  private final StateHashes stateHashes;
  private final NodeProblem problem;
  private final MemberMoves moves;

  /** Counts the requests that wait for a change of a key. */
  private final IntSupplier watches;

  Reports(
      NodeContext context,
      Snapshots snapshots,
      StateHashes stateHashes,
      NodeProblem problem,
      MemberMoves moves,
      IntSupplier watches) {
    this.watches = watches;
    this.context = context;
    this.problem = problem;
    this.moves = moves;
    this.snapshots = snapshots;
    this.stateHashes = stateHashes;
  }

  Response.StatusReport status() {
    RaftStatus raft = context.raft().status();
    StateHashes.Point table = stateHashes.latest(context.store());
    List<Field> fields = new ArrayList<>();
    fields.add(Field.of("node_id", context.nodeId()));
    fields.add(Field.of("role", ownRole(raft)));
    fields.add(Field.of("cluster_size", raft.membership().size()));
    fields.add(Field.of("leader_id", raft.leaderId()));
    fields.add(Field.of("term", raft.term()));
    fields.add(Field.of("voted_for", raft.votedFor() == 0 ? -1 : raft.votedFor()));
    fields.add(Field.of("last_log_index", raft.lastIndex()));
    fields.add(Field.of("last_log_term", raft.lastTerm()));
    fields.add(Field.of("commit_index", raft.commitIndex()));
    fields.add(Field.of("last_applied", table.index()));
    fields.add(Field.of("node_name", context.config.self().name()));
    String state = state(raft);
    fields.add(Field.of("state", state));
    fields.add(
        Field.of(
            "cluster_id", String.format(Locale.ROOT, "%016x", context.identity().clusterId())));
    fields.add(Field.of("voters", raft.membership().voters().size()));
    fields.add(Field.of("voters_online", context.online(raft.membership())));
    fields.add(Field.of("durable_index", raft.durableIndex()));
    fields.add(Field.of("snapshot_index", snapshots.snapshotIndex()));
    fields.add(Field.of("keys", context.store().size()));
    fields.add(Field.of("live_bytes", context.store().liveBytes()));
    fields.add(Field.of("state_hash", String.format(Locale.ROOT, "%016x", table.hash())));
    fields.add(Field.of("silence_ms", (long) raft.silentTicks() * context.config.tickMs()));
    fields.add(
        Field.of("election_timeout_ms", (long) raft.timeoutTicks() * context.config.tickMs()));
    list().nodes().forEach(node -> measurements(node).forEach(fields::add));
    fields.add(Field.of("leases", context.store().unreservedLeaseCount()));
    fields.add(Field.of("leases_limit", StoreLimits.MAX_LEASES));
    fields.add(Field.of("watches", watches.getAsInt()));
    fields.add(Field.of("watches_limit", context.config.maxWaiting()));
    Capacity limit = context.capacities.smallest();
    if (limit != null) {
      fields.add(Field.of("memory_bytes", context.capacities.usedBytes(limit)));
      fields.add(Field.of("memory_limit_bytes", context.capacities.limitBytes(limit)));
      fields.add(Field.of("memory_limit_node", limit.nodeId()));
    }
    String warning = context.capacities.warning();
    if (warning != null) {
      fields.add(Field.of("memory_warning", warning));
    }
    String rival = context.clusterWarning();
    if (rival != null) {
      fields.add(Field.of("cluster_warning", rival));
    }
    if (!context.identity().inCluster()) {
      context.links.caller().ifPresent(node -> fields.add(Field.of("called_by", node.nodeId())));
    }
    moves.warning().ifPresent(text -> fields.add(Field.of("address_warning", text)));
    String problemText = problem.of(state);
    if (problemText != null) {
      fields.add(Field.of("problem", problemText));
    }
    return new Response.StatusReport(fields);
  }

  ReplicaMetrics metrics() {
    RaftStatus raft = context.raft().status();
    DStore store = context.store();
    Capacity limit = context.capacities.smallest();
    return new ReplicaMetrics(
        context.nodeId(),
        state(raft),
        raft,
        context.online(raft.membership()),
        store.size(),
        store.liveBytes(),
        store.leaseCount(),
        store.unreservedLeaseCount(),
        watches.getAsInt(),
        limit == null ? store.heapBytes() : context.capacities.usedBytes(limit),
        limit == null ? 0 : context.capacities.limitBytes(limit),
        context.clusterWarning() != null);
  }

  /** The measurements of a node, each as a STATUS field of its own. */
  private static Stream<Field> measurements(NodeInfo node) {
    return node.measured().stream()
        .map(field ->
            new Field("peer_" + node.id() + "_" + field.name(), field.value(), field.number()));
  }

  /** Sums up this node's state in one word for a DBA. */
  private String state(RaftStatus raft) {
    if (context.succession.isSuperseded()) {
      return "superseded";
    }
    LogFault fault = context.raft().logFault();
    if (stateHashes.differs() || fault == LogFault.FORKED) {
      return "diverged";
    }
    if (context.isLeaving()) {
      return "stopping";
    }
    if (context.rival.isContested() || context.disputes.isContested()) {
      return "contested";
    }
    if (context.rival.isWorking()) {
      return "two_clusters";
    }
    if (fault == LogFault.REVERTED && !raft.removed()) {
      return "reverted";
    }
    if (context.disk.lack().isPresent()) {
      return "disk_full";
    }
    if (context.heap.isFull()) {
      return "heap_full";
    }
    if (!context.identity().inCluster()) {
      return "no_cluster";
    }
    if (raft.removed()) {
      return "removed";
    }
    if (raft.leaderId() < 0) {
      return "no_leader";
    }
    return raft.leaderId() == context.nodeId() || context.links.isUp(raft.leaderId())
        ? "ok"
        : "no_link";
  }

  /** This node's role: follower, candidate, leader or learner. */
  String ownRole() {
    return ownRole(context.raft().status());
  }

  private String ownRole(RaftStatus raft) {
    boolean learner =
        raft.membership().contains(context.nodeId())
            && !raft.membership().isVoter(context.nodeId());
    if (learner) {
      return "learner";
    }
    if (raft.removed()) {
      // A removed node may still ask for votes, but has no part in any election.
      return "follower";
    }
    return switch (raft.role()) {
      case LEADER -> "leader";
      case FOLLOWER -> "follower";
      case PRE_CANDIDATE, CANDIDATE -> "candidate";
    };
  }

  Response.Nodes list() {
    RaftStatus raft = context.raft().status();
    List<NodeInfo> nodes = new ArrayList<>();
    for (Member member : raft.membership().members()) {
      boolean other = member.id() != context.nodeId();
      boolean online = context.isOnline(member.id()) || member.id() == raft.leaderId();
      Optional<PeerStatus> peer = context.peer(member.id());
      nodes.add(
          new NodeInfo(
              member.id(),
              member.name(),
              member.host(),
              member.ralePort(),
              member.dstorePort(),
              role(raft, member, online),
              online,
              member.incarnation(),
              peer.map(PeerStatus::lost).orElse(false),
              other ? context.out.path(member.id()) : PathInfo.NOTHING,
              peer.map(PeerStatus::match).orElse(NodeInfo.UNKNOWN),
              peer.filter(PeerStatus::isLagKnown)
                  .map(it -> raft.lastIndex() - it.match())
                  .orElse(NodeInfo.UNKNOWN)));
    }
    return new Response.Nodes(nodes);
  }

  /**
   * The member's role as far as this node knows. Another node that is online and does not lead is
   * reported as a follower, because a candidacy lasts only for milliseconds.
   */
  private String role(RaftStatus raft, Member member, boolean online) {
    if (member.id() == context.nodeId()) {
      return ownRole(raft);
    }
    if (member.id() == raft.leaderId() && raft.role() != Role.LEADER) {
      return "leader";
    }
    if (!online) {
      return "unknown";
    }
    return member.voter() ? "follower" : "learner";
  }
}
