package org.rale.replica.node;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Founding;
import org.rale.clusterdb.NewCluster;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Notices when two clusters count the same node as their member, and stops a founder that is still
 * alone in the newer one (S-22).
 *
 * <p>Any other node goes on serving, and reports itself as unwell while the rival has a leader
 * (S-25). A restored cluster is meant to replace its rival, and one that has gained voters can't be
 * stopped by one of them.
 */
public final class RivalCluster {
  /**
   * How long a claim must be repeated. A member that was away during a REMOVE calls the removed
   * node until it has heard from the others.
   */
  private static final long CONFIRM_MS = 2_000;

  /** A member is dialled about once a second, so this much silence ends a series of contacts. */
  private static final long FORGET_MS = 10_000;

  private static final long REMIND_MS = 60_000;

  private static final String REJOIN = "raled --rejoin --replace --server HOST:PORT";

  private final NodeContext context;
  private final Contacts claims = new Contacts();
  private final Contacts provenClaims = new Contacts();

  /** The proven claims of a cluster that has a leader. */
  private final Contacts workingClaims = new Contacts();

  /** The tick until which another cluster is taken to be adding this node. */
  private long invitedUntil;

  /** The refusals by another cluster that came from the addresses of missing members. */
  private final Contacts refusals = new Contacts();

  private @Nullable Stray stray;
  private boolean contested;
  private long remindAt;

  /** The latest of the {@link #refusals}: the node that has answered at a member's address. */
  private record Stray(Identity node, int member) {}

  /** A series of contacts with one other cluster. */
  private final class Contacts {
    private @Nullable Identity node;
    private long first;
    private long last;

    /** Returns false if another node has a series in progress, for yet another cluster. */
    boolean add(Identity other) {
      if (node == null || isOver()) {
        node = other;
        first = context.now();
      } else if (node.nodeId() == other.nodeId()) {
        // The node may have been restored since.
        node = other;
      } else if (node.clusterId() != other.clusterId()) {
        return false;
      }
      last = context.now();
      return true;
    }

    private boolean isOver() {
      return context.now() - last > context.config.ticks(FORGET_MS);
    }

    /** The node that began the series; null if that is too short, or over. */
    @Nullable Identity confirmed() {
      return last - first >= context.config.ticks(CONFIRM_MS) && !isOver() ? node : null;
    }
  }

  RivalCluster(NodeContext context, boolean contested) {
    this.context = context;
    this.contested = contested;
    if (contested) {
      context.ask(new Input.Resign());
    }
  }

  /** Takes note of a call by another cluster that has a member at this node's address. */
  public void claimed(Identity caller, boolean proven) {
    if (!context.identity().isForeign(caller)) {
      return;
    }
    claims.add(caller);
    if (proven) {
      provenClaims.add(caller);
    }
    if (!contested && provenClaims.confirmed() != null && isLoneFounder()) {
      contested = true;
      context.disk.order(DiskTask.MarkContested::new, () -> {});
      context.ask(new Input.Resign());
      remindAt = context.now();
    }
    remind();
  }

  /** Takes note of why an authenticated node of another cluster has called. */
  public void called(Identity caller, PeerMessage.Call.Purpose purpose) {
    if (context.identity().isForeign(caller)) {
      switch (purpose) {
        case ADD -> invitedUntil = context.now() + context.config.ticks(CONFIRM_MS);
        case MEMBER_OF_WORKING_CLUSTER -> workingClaims.add(caller);
      }
    }
  }

  /**
   * Whether this node should give up its cluster because another one is adding it. It does if its
   * configuration made it found that cluster, as a shared template does on every node, and nothing
   * is lost.
   */
  public boolean shouldYield() {
    return context.now() < invitedUntil
        && context.config.founders().size() == 1
        && Founding.isFounder(context.identity())
        && context.membership().size() == 1
        && context.store().isUnused()
        && context.raft().unappliedEntries().stream()
            .noneMatch(entry ->
                entry.payload() instanceof Payload.Command command
                    && !TableFormat.isRaisedBy(command));
  }

  /** Whether a cluster that has a leader counts this node as its member, so that both serve. */
  public boolean isWorking() {
    return workingClaims.confirmed() != null && claims.confirmed() != null;
  }

  private boolean isLoneFounder() {
    return Founding.isFounder(context.identity())
        && context.membership().voters().equals(List.of(context.nodeId()));
  }

  /** Takes note of a refusal from the address of this node id. */
  public void refused(int nodeId, Refused refused) {
    if (context.identity().isForeign(refused.sender())
        && isMissing(nodeId)
        && refusals.add(refused.sender())) {
      stray = new Stray(refused.sender(), nodeId);
      remind();
    }
  }

  private boolean isMissing(int nodeId) {
    return context.membership().contains(nodeId)
        && !context.links.isUp(nodeId)
        && !context.raft().isRemoved();
  }

  public void tick() {
    if (contested) {
      remind();
    }
  }

  private void remind() {
    if (context.now() < remindAt) {
      return;
    }
    String text = contested ? refusal().text() : warning();
    if (text != null) {
      remindAt = context.now() + context.config.ticks(REMIND_MS);
      context.note(Event.Level.ERROR, text);
    }
  }

  /** Whether this node has stopped serving until an administrator decides. */
  public boolean isContested() {
    return contested;
  }

  /** The reply of a node that {@link #isContested}. */
  public Failed refusal() {
    Identity caller = provenClaims.confirmed();
    return new Failed(
        ErrorCode.NOT_MEMBER,
        "node " + context.nodeId() + " has founded a second cluster and has stopped serving",
        (caller == null ? "another cluster" : name(caller)) + " has claimed it as a member",
        "stop raled; then return to the other cluster with "
            + REJOIN
            + " or keep this one with raled --force-new-cluster",
        0);
  }

  /** The STATUS field {@code cluster_warning}, without commas; null if no rival is known. */
  public @Nullable String warning() {
    String conflict = conflict();
    return conflict == null
        ? null
        : "there are two clusters: "
            + conflict
            + "; their clients may get different answers; choose one cluster and move the nodes of"
            + " the other into it with "
            + REJOIN
            + " or REMOVE the node from the cluster that it has left";
  }

  private @Nullable String conflict() {
    Identity caller = claims.confirmed();
    if (caller != null) {
      return name(caller) + " expects a member at the address of " + name(context.identity());
    }
    return stray != null && refusals.confirmed() != null && isMissing(stray.member())
        ? name(stray.node())
            + " answers in place of member "
            + stray.member()
            + " of cluster "
            + NewCluster.hex(context.identity().clusterId())
        : null;
  }

  private static String name(Identity node) {
    return "node " + node.nodeId() + " of cluster " + NewCluster.hex(node.clusterId());
  }
}
