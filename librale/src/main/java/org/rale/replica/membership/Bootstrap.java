package org.rale.replica.membership;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Batch;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Founding;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.HardState;
import org.rale.raft.Hosts;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.Restored;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Operations;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;

/**
 * Begins a new cluster, or lets this node join one.
 *
 * <p>A node in no cluster that gets an ADD of itself begins a cluster of one. With {@code
 * cluster_members}, the listed node with the lowest id is the <i>founder</i>, and begins the
 * cluster for all:
 *
 * <ol>
 *   <li>The founder waits until every other listed node has said, over a link, that it is in no
 *       cluster. So a founder whose disk was emptied learns that its cluster exists, and begins no
 *       second one (S-06). That holds even if the node that told it is emptied next.
 *   <li>It writes the first entry of the log. This makes it the only voter, and the other nodes
 *       learners, with their incarnations on record.
 *   <li>The learners become voters one by one.
 * </ol>
 *
 * <p>Either way, the {@link FoundingWait} comes first.
 */
public final class Bootstrap {
  private static final long BOOTSTRAP_INDEX = 1;

  private static final long REMIND_MS = 60_000;
  private static final long FIRST_REMINDER_MS = 5_000;

  /**
   * This node can't tell whether the member with its id is its former self or another node. A
   * rejoin finds that out before it removes the member.
   */
  private static final String RETURN =
      "if this node's disk was emptied, restart it with raled --rejoin --server HOST:PORT, naming a"
          + " member; a new node needs an unused node_id and an ADD";

  private final NodeContext context;
  private final Operations operations;
  private final FoundingWait wait;

  /** The ADD with which this node was asked to found a cluster. */
  private @Nullable Operation foundingAdd;

  private boolean metCluster;
  private long remindAt;

  public Bootstrap(NodeContext context, Operations operations) {
    this.context = context;
    this.operations = operations;
    this.wait = new FoundingWait(context);
    this.remindAt = context.now() + context.config.ticks(FIRST_REMINDER_MS);
    if (isFounder()) {
      others().forEach(context::addCandidate);
    }
  }

  private boolean isFounder() {
    return isListed() && founder().id() == context.nodeId();
  }

  /** Whether cluster_members names this node, which is in no cluster. */
  private boolean isListed() {
    return !context.identity().inCluster() && !context.config.founders().isEmpty();
  }

  private Member founder() {
    return Collections.min(context.config.founders(), Comparator.comparingInt(Member::id));
  }

  private List<Member> others() {
    return context.config.founders().stream()
        .filter(node -> node.id() != context.nodeId())
        .toList();
  }

  /** Begins the cluster of an ADD or of {@code cluster_members} as soon as that is safe. */
  public void advance() {
    if (foundingAdd != null
        && !foundingAdd.isDone()
        && foundingAdd.phase() != Operation.Phase.WORKING) {
      foundAlone(foundingAdd);
    }
    if (!isFounder()) {
      return;
    }
    Optional<Identity> caller = context.links.caller();
    if (caller.isPresent()) {
      warnOfCluster(caller.get().nodeId());
      return;
    }
    List<Member> learners = new ArrayList<>();
    for (Member node : others()) {
      Optional<Identity> peer = context.links.peer(node.id());
      if (peer.isEmpty()) {
        return;
      }
      learners.add(
          new Member(
              node.id(),
              node.name(),
              node.host(),
              node.ralePort(),
              node.dstorePort(),
              peer.get().incarnation(),
              false));
    }
    if (wait.isOver()) {
      begin(learners);
    }
  }

  /** Whether an ADD of this node waits for the cluster that it founds. */
  public boolean isAsked() {
    return foundingAdd != null && !foundingAdd.isDone();
  }

  /** Whether only the wait keeps this node, which is in no cluster, from founding one. */
  private boolean isImminent() {
    return isAsked()
        || (isFounder()
            && !metCluster
            && others().stream().allMatch(node -> context.links.isUp(node.id())));
  }

  /** By how many ticks the wait delays a new request. They don't count against its timeout. */
  public long delayOf(Request request) {
    boolean waits =
        !context.identity().inCluster()
            && !request.awaitsNews()
            && (request instanceof Request.Add || isImminent());
    return waits ? wait.ticksLeft() : 0;
  }

  /**
   * Whether the founder of {@code cluster_members} is still the only voter. If it acknowledged
   * changes now, they would be lost with its disk. So changes wait for a second voter, which takes
   * only as long as a link and an entry.
   */
  public boolean isUnderWay() {
    Membership now = context.membership();
    return context.raft().membershipIndex() == BOOTSTRAP_INDEX
        && now.size() > 1
        && now.voters().size() == 1;
  }

  /** Whether this node will be in a cluster as soon as all listed nodes are there. */
  public boolean isAwaited() {
    return isListed() && !metCluster;
  }

  public void tick() {
    wait.tick();
    if (foundingAdd != null && context.raft().status().ready()) {
      operations.answer(foundingAdd, new Response.Added(context.nodeId(), false, true));
    }
    if (!isAsked()) {
      foundingAdd = null;
    }
    remind();
  }

  /**
   * Logs now and then which nodes this one waits for. Somebody who started only two of three nodes
   * will look into the log.
   */
  private void remind() {
    if (isAwaited() && context.now() >= remindAt) {
      remindAt = context.now() + context.config.ticks(REMIND_MS);
      Failed waits = notFounded();
      context.note(
          Event.Level.WARNING, waits.message() + ": " + waits.detail() + ". " + waits.hint());
    }
  }

  /**
   * Why this node is in no cluster, and what to do. Names the listed nodes that are missing, as far
   * as is known.
   */
  public Failed notFounded() {
    if (!isListed()) {
      return context
          .links
          .caller()
          .map(caller ->
              new Failed(
                  ErrorCode.NOT_MEMBER,
                  "node " + context.nodeId() + " is in no cluster",
                  connected(caller),
                  RETURN,
                  0))
          .orElseGet(() -> Failures.inNoCluster(context.nodeId()));
    }
    Optional<Member> ahead = others().stream().filter(node -> isInCluster(node.id())).findFirst();
    if (ahead.isPresent()) {
      int id = ahead.get().id();
      String why = context.links.refusal(id).map(refused -> ": " + refused.reason()).orElse("");
      return Failures.notFounded(
          context.nodeId(),
          "node " + id + " is in a cluster, and has not added this node" + why,
          RETURN);
    }
    Optional<Identity> caller = context.links.caller();
    if (isFounder() && caller.isPresent()) {
      int id = caller.get().nodeId();
      return Failures.notFounded(
          context.nodeId(),
          "node " + id + " was in a cluster when this node met it",
          "ADD this node there; if that cluster no longer exists, start this node again");
    }
    return isFounder() ? othersMissing() : founderMissing();
  }

  private boolean isInCluster(int id) {
    return context
        .links
        .peer(id)
        .or(() -> context.links.refusal(id).map(Refused::sender))
        .filter(Identity::inCluster)
        .isPresent();
  }

  private Failed othersMissing() {
    List<String> missing =
        others().stream()
            .filter(node -> !context.links.isUp(node.id()))
            .map(node ->
                where(node) + context.links.obstacle(node.id()).map(why -> ": " + why).orElse(""))
            .toList();
    return missing.isEmpty()
        ? Failures.notFounded(context.nodeId(), "it is being founded", "try again in a moment")
        : Failures.notFounded(
            context.nodeId(),
            "missing nodes of cluster_members: " + String.join("; ", missing),
            "start raled there, or correct the list on every node: all of them must be running for"
                + " the first start");
  }

  private Failed founderMissing() {
    String founds = where(founder()) + " founds the cluster of cluster_members";
    return context.links.isUp(founder().id())
        ? Failures.notFounded(
            context.nodeId(),
            founds + " when all nodes of the list are there",
            "ask that node: it reports which nodes are missing")
        : Failures.notFounded(
            context.nodeId(),
            founds + ", and has not connected",
            "start raled there, and compare the list there with the one here");
  }

  private static String where(Member node) {
    return "node " + node.id() + " at " + node.host() + " port " + node.dstorePort();
  }

  private void warnOfCluster(int other) {
    if (!metCluster) {
      metCluster = true;
      context.note(
          Event.Level.ERROR,
          "node "
              + other
              + " already belongs to a cluster, and this node's cluster.db is new: refusing to"
              + " create a second cluster; "
              + RETURN);
    }
  }

  /**
   * Handles an ADD that comes while this node is in no cluster. Begins a cluster of one if the ADD
   * describes this node, and refuses it otherwise.
   */
  public void begin(Operation operation, Request.Add add) {
    if (isImminent()) {
      operations.park(operation, false);
      return;
    }
    Member self = context.config.self();
    List<String> differences = new ArrayList<>();
    compare(differences, "id", add.id(), self.id());
    compare(differences, "name", add.name(), self.name());
    if (!Hosts.same(add.host(), self.host())) {
      compare(differences, "ip", add.host(), self.host());
    }
    compare(differences, "rale_port", add.ralePort(), self.ralePort());
    compare(differences, "dstore_port", add.dstorePort(), self.dstorePort());
    if (differences.isEmpty() && !others().isEmpty()) {
      differences.add(
          "cluster_members is set, so the nodes named there found the cluster together");
    }
    if (!differences.isEmpty()) {
      operations.answer(
          operation,
          new Failed(
              ErrorCode.MEMBERSHIP_REFUSED,
              add.id() == self.id()
                  ? "node " + self.id() + " is configured differently"
                  : "node " + self.id() + " is in no cluster, and can only ADD itself",
              String.join(", ", differences),
              "correct the ADD or the configuration",
              0));
      return;
    }
    foundingAdd = operation;
    foundAlone(operation);
  }

  private void foundAlone(Operation operation) {
    Optional<Identity> caller = context.links.caller();
    if (caller.isPresent()) {
      operations.answer(operation, knownElsewhere(caller.get()));
    } else if (context.isLeaving()) {
      operations.answer(operation, Failures.shuttingDown(context.nodeId()));
    } else if (wait.isOver()) {
      begin(List.of());
      operation.working();
    }
  }

  /**
   * Refuses to begin a cluster while another one knows this node, because two clusters would mean
   * two primaries.
   */
  private Failed knownElsewhere(Identity caller) {
    return new Failed(
        ErrorCode.MEMBERSHIP_REFUSED,
        "node " + context.nodeId() + " founds no cluster: it is known in another one",
        connected(caller),
        "send the ADD to node " + caller.nodeId() + "; " + RETURN,
        0);
  }

  private static String connected(Identity caller) {
    return String.format(
        Locale.ROOT,
        "node %d of cluster %016x has connected to it",
        caller.nodeId(),
        caller.clusterId());
  }

  private static void compare(List<String> into, String what, Object given, Object configured) {
    if (!given.equals(configured)) {
      into.add(what + " is " + configured + ", not " + given);
    }
  }

  private void begin(List<Member> learners) {
    long clusterId = Founding.drawClusterId(context.identity(), context.random);
    Member configured = context.config.self();
    Member self =
        new Member(
            configured.id(),
            configured.name(),
            configured.host(),
            configured.ralePort(),
            configured.dstorePort(),
            context.identity().incarnation(),
            true);
    Membership membership = new Membership(List.of(self));
    for (Member learner : learners) {
      membership = membership.with(learner);
      context.dropCandidate(learner.id());
    }
    HardState state = new HardState(1, 0);
    List<Entry> entries = List.of(new Entry(BOOTSTRAP_INDEX, 1, new Payload.Members(membership)));
    context.disk.order(
        sequence -> new DiskTask.Join(sequence, clusterId, new Batch(state, entries, 0)), () -> {});
    context.restart(
        context.identity().inCluster(clusterId),
        new Restored(state, SnapshotMeta.NONE, entries, 0));
    context.note(
        Event.Level.INFO,
        String.format(
            java.util.Locale.ROOT,
            "creating cluster %016x with %d %s",
            clusterId,
            membership.size(),
            membership.size() == 1 ? "node" : "nodes"));
  }

  /** Joins a cluster, because its leader has sent entries to this node, which is in none. */
  public void enter(long clusterId, int leader) {
    context.disk.order(
        sequence -> new DiskTask.Join(sequence, clusterId, new Batch(null, List.of(), 0)),
        () -> {});
    context.enter(clusterId);
    config().forEach(node -> context.dropCandidate(node.id()));
    context.note(
        Event.Level.INFO,
        String.format(
            java.util.Locale.ROOT,
            "node %d is adding this node to cluster %016x",
            leader,
            clusterId));
  }

  private List<Member> config() {
    return context.config.founders();
  }
}
