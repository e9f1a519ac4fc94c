package org.rale.replica;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Lack;
import org.rale.replica.membership.Bootstrap;
import org.rale.replica.membership.MembershipCoordinator;
import org.rale.replica.node.CutOff;
import org.rale.replica.node.Failures;
import org.rale.replica.node.MissingVoters;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.WatchFailures;
import org.rale.replica.requests.FreshnessProbe;
import org.rale.replica.requests.KeyWatches;
import org.rale.replica.requests.LeaderWatches;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.PendingReads;
import org.rale.replica.requests.Requester;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Gives the replies that need neither the leader nor the log: what this node knows itself, what it
 * must refuse, and why a request ran out of time.
 */
final class LocalReplies {
  private final NodeContext context;
  private final Bootstrap bootstrap;
  private final MembershipCoordinator coordinator;
  private final Reports reports;
  private final PendingReads reads;
  private final LeaderWatches watches;
  private final KeyWatches keyWatches;
  private final FreshnessProbe probe;
  private final CutOff cutOff;

  LocalReplies(
      NodeContext context,
      Bootstrap bootstrap,
      MembershipCoordinator coordinator,
      Reports reports,
      PendingReads reads,
      LeaderWatches watches,
      KeyWatches keyWatches,
      FreshnessProbe probe,
      CutOff cutOff) {
    this.context = context;
    this.bootstrap = bootstrap;
    this.coordinator = coordinator;
    this.reports = reports;
    this.reads = reads;
    this.watches = watches;
    this.keyWatches = keyWatches;
    this.probe = probe;
    this.cutOff = cutOff;
  }

  /** Returns the immediate reply to a new request, or null if the request has to go further. */
  @Nullable Response atOnce(Requester requester, Request request) {
    return switch (request) {
      case Request.Change _,
          Request.Get _,
          Request.Read _,
          Request.Keys _,
          Request.Leases _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Watch _,
          Request.Wait _,
          Request.WatchLeader _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Add _,
          Request.Remove _,
          Request.Move _,
          Request.Transfer _ ->
          replyAsMember(requester, request);
      case Request.Ping _ -> new Response.Pong();
      case Request.Status _ -> reports.status();
      case Request.ListNodes _ -> reports.list();
      case Request.Stop _ ->
          Failed.of(ErrorCode.FORBIDDEN, "STOP is only taken over the control socket", "use that");
      case Request.Probe _ ->
          Failed.of(ErrorCode.NOT_SUPPORTED, "the library does not serve PROBE", "ask raled");
    };
  }

  /** Like {@link #atOnce}, for the requests that only a working member of a cluster serves. */
  private @Nullable Response replyAsMember(Requester requester, Request request) {
    if (context.isLeaving()) {
      return Failures.shuttingDown(context.nodeId());
    }
    if (!context.identity().inCluster()) {
      return replyOutsideCluster(requester, request);
    }
    if (request instanceof Request.Move && context.succession.isSuperseded()) {
      return context.succession.refusal(ErrorCode.MEMBERSHIP_REFUSED);
    }
    Failed outOfService = context.outOfService();
    if (outOfService != null) {
      return outOfService;
    }
    if (context.raft().isRemoved()) {
      return Failures.removed(context.nodeId());
    }
    if (request instanceof Request.WatchLeader watch) {
      return watches.news(watch);
    }
    return request instanceof Request.Get get
            && get.local()
            && get.at() == 0
            && !context.isApplying()
        ? reads.value(get)
        : null;
  }

  /**
   * Returns the immediate reply of a node that is in no cluster, or null if the request has to go
   * further. An ADD may bootstrap a cluster, and clients wait for one that is about to be
   * bootstrapped.
   */
  private @Nullable Response replyOutsideCluster(Requester requester, Request request) {
    boolean local = PendingReads.isLocal(request);
    boolean waits =
        (bootstrap.isAwaited() || bootstrap.isAsked())
            && !local
            && requester instanceof Requester.Client;
    if (waits && request instanceof Request.WatchLeader watch) {
      return watches.news(watch);
    }
    return waits || request instanceof Request.Add ? null : bootstrap.notFounded();
  }

  /**
   * Returns whether the request could take this node's silence for "no change". A node that hears a
   * leader knows who leads, even if it can't apply changes.
   */
  boolean needsFreshness(Request request) {
    return request instanceof Request.WatchLeader
        ? context.raft().leaderId() < 0
        : request.awaitsNews();
  }

  /** Returns why this node learns of no changes, and where to go; null if watches may stay. */
  @Nullable Failed watchRefusal() {
    Failed elsewhere = cutOff.refusal();
    return elsewhere == null ? probe.refusal() : elsewhere;
  }

  /** Returns whether the reply to a watch whose time has run out is put off for a moment. */
  boolean awaitsProbe(Operation operation) {
    return operation.phase() == Operation.Phase.WATCHING
        && needsFreshness(operation.request())
        && probe.isAboutToTell();
  }

  /**
   * Returns the reply to a request whose time has run out, with the reason as far as it is known.
   */
  Response timedOut(Operation operation) {
    Failed refusal = needsFreshness(operation.request()) ? watchRefusal() : null;
    if (refusal != null && !context.raft().isRemoved()) {
      return refusal;
    }
    if (operation.request() instanceof Request.WatchLeader) {
      return watches.knowledge();
    }
    if (operation.phase() == Operation.Phase.WATCHING) {
      return probe.isFresh()
          ? keyWatches.timedOut(operation)
          : WatchFailures.notKnownFresh(
              context.nodeId(),
              operation.request() instanceof Request.Watch ? operation.index() : 0);
    }
    if (operation.mayHaveHappened()) {
      return Failures.notConfirmed(MissingVoters.missing(context));
    }
    if (!context.identity().inCluster()) {
      return bootstrap.notFounded();
    }
    Optional<Lack> lack = context.disk.lack();
    if (context.raft().leaderId() < 0 && lack.isPresent()) {
      return Failures.cantWrite(context.nodeId(), lack.get());
    }
    Optional<Failed> elsewhere = cutOff.directions();
    if (elsewhere.isPresent()) {
      return elsewhere.get();
    }
    if (context.raft().leaderId() < 0) {
      return Failures.noLeader(context);
    }
    if (!context.leads() && !context.links.isUp(context.raft().leaderId())) {
      return Failures.noLink(
          context.nodeId(),
          context.raft().leaderId(),
          context.links.obstacle(context.raft().leaderId()));
    }
    return coordinator
        .current()
        .filter(_ -> MembershipCoordinator.isMembershipRequest(operation.request()))
        .map(Failures::membershipBusy)
        .orElseGet(() -> Failures.timeRanOut(MissingVoters.missing(context)));
  }
}
