package org.rale.replica;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.rale.raft.LogFault;
import org.rale.raft.Member;
import org.rale.raft.Refusal;
import org.rale.replica.membership.Bootstrap;
import org.rale.replica.membership.MemberMoves;
import org.rale.replica.membership.MembershipCoordinator;
import org.rale.replica.node.CutOff;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.ConnectionQueue;
import org.rale.replica.requests.FairScheduler;
import org.rale.replica.requests.FreshnessProbe;
import org.rale.replica.requests.KeyWatches;
import org.rale.replica.requests.LeaderWatches;
import org.rale.replica.requests.Lessor;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Operations;
import org.rale.replica.requests.PendingReads;
import org.rale.replica.requests.Proposals;
import org.rale.replica.requests.RequestForwarder;
import org.rale.replica.requests.Requester;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Takes each request from its arrival to its answer, either here or through the leader.
 *
 * <p>A PUT at the leader:
 *
 * <ol>
 *   <li>{@link #submit} registers the request, in the {@link ConnectionQueue} of its connection. If
 *       the requests before it don't allow it to begin, {@link #advance} begins it later.
 *   <li>{@code begin} gives the change a client id and a sequence number.
 *   <li>{@link Proposals} has Raft append the change to the log, waits until it is committed and
 *       applied, and tells the client the result.
 * </ol>
 *
 * <p>A GET at the leader:
 *
 * <ol>
 *   <li>{@link #submit} does the same as for a PUT.
 *   <li>{@link PendingReads} asks Raft for a read index. When a majority has confirmed that this
 *       node still leads, and the read index is applied, it answers the read from the table.
 * </ol>
 *
 * <p>On a follower, {@code begin} gives a PUT to the {@link RequestForwarder}, which sends it to
 * the leader and gets the answer. A GET goes the same way as at the leader; only its read index
 * comes from there.
 *
 * <p>If the leader dies or a link breaks, this node may not know whether a change was made. It
 * tries the change again with the same client id and sequence number, so the table applies it once
 * (S-15). If time runs out before the answer is known, the client is told that the outcome is
 * unknown, never that the change failed.
 */
public final class RequestRouter {
  private final NodeContext context;
  private final Operations operations;
  private final MembershipCoordinator coordinator;
  private final MemberMoves moves;
  private final Bootstrap bootstrap;
  private final LocalReplies local;

  /**
   * Raft's results for reads and changes go to these components; peers' replies go to the
   * forwarder.
   */
  final PendingReads reads;

  final FreshnessProbe probe;
  final Proposals proposals;
  final RequestForwarder forwarder;

  private final Lessor lessor;
  private final LeaderWatches watches;
  private final KeyWatches keyWatches;
  private final CutOff cutOff;

  RequestRouter(
      NodeContext context,
      Operations operations,
      MembershipCoordinator coordinator,
      MemberMoves moves,
      Bootstrap bootstrap,
      Reports reports,
      Lessor lessor,
      CutOff cutOff) {
    this.context = context;
    this.operations = operations;
    this.coordinator = coordinator;
    this.moves = moves;
    this.bootstrap = bootstrap;
    this.cutOff = cutOff;
    this.probe = new FreshnessProbe(context);
    this.keyWatches = new KeyWatches(context, operations);
    this.reads = new PendingReads(context, operations, lessor, keyWatches);
    this.proposals = new Proposals(context, operations, lessor, reads);
    this.lessor = lessor;
    this.watches = new LeaderWatches(context, operations);
    this.forwarder = new RequestForwarder(context, operations);
    this.local =
        new LocalReplies(
            context, bootstrap, coordinator, reports, reads, watches, keyWatches, probe, cutOff);
  }

  /**
   * Takes a request from a client or from another node.
   *
   * @param connection the number that the requester's node gave the client's connection, see {@link
   *     ReplicaInput.Submit}
   */
  void submit(Requester requester, long connection, Request request, int timeoutMs) {
    Response now = local.atOnce(requester, request);
    if (now != null) {
      operations.tell(requester, now);
      return;
    }
    if (!operations.admits(request)) {
      operations.tell(
          requester,
          Failures.overloaded("node " + context.nodeId() + " has too many requests in progress"));
      return;
    }
    long deadline =
        context.now()
            + context.config.ticks(waitMs(request, timeoutMs))
            + bootstrap.delayOf(request);
    Operation operation = operations.open(requester, connection, request, deadline);
    if (local.needsFreshness(request)) {
      probe.want();
    }
    if (request instanceof Request.WatchLeader) {
      watches.add(operation);
      return;
    }
    if (request instanceof Request.Remove remove) {
      operation.setMeantIncarnation(
          context.membership().member(remove.id()).map(Member::incarnation).orElse(0L));
    } else if (request instanceof Request.Add add) {
      operation.setWasVoter(context.membership().isVoter(add.id()));
    }
    ConnectionQueue queue = operation.queue();
    if (!context.identity().inCluster()) {
      beginOutsideCluster(operation);
    } else if (queue == null || queue.admits(operation, context.raft())) {
      begin(operation);
    } else {
      operation.held();
    }
  }

  private long waitMs(Request request, int timeoutMs) {
    if (request.awaitsNews()) {
      return Math.min(timeoutMs, LeaderWatches.LONGEST_MS);
    }
    // An ADD that runs out of time takes the node out again. The leader keeps the last fifth
    // for that, so a node that forwards the request must not deduct it as well.
    boolean forwards = context.raft().leaderId() >= 0 && !context.leads();
    return request instanceof Request.Add && !forwards ? timeoutMs * 4L / 5 : timeoutMs;
  }

  private void beginOutsideCluster(Operation operation) {
    if (operation.request() instanceof Request.Add add) {
      bootstrap.begin(operation, add);
    } else {
      operations.park(operation, false);
    }
  }

  private void begin(Operation operation) {
    if (operation.request() instanceof Request.Move move) {
      moves.take(operation, move);
      return;
    }
    Response elsewhere = operation.requester instanceof Requester.Client ? cutOff.refusal() : null;
    if (elsewhere != null && !isAnsweredHere(operation.request())) {
      operations.answer(operation, elsewhere);
      return;
    }
    operations.giveOrigin(operation, context.store().appliedIndex());
    boolean read = operation.request().isRead() && !needsLessor(operation.request());
    LogFault fault = context.raft().logFault();
    if (PendingReads.isLocal(operation.request())) {
      reads.ready(operation, 0, context.raft().term());
    } else if (read && fault != null) {
      operations.answer(operation, Failures.faultyLog(context.nodeId(), fault));
    } else if (keyWatches.isKnown(operation.request())) {
      keyWatches.enter(operation);
    } else if (operation.request() instanceof Request.Remove remove
        && remove.incarnation() == 0
        && operation.mayHaveHappened()) {
      // By now the id may belong to another member than the one that was meant.
      operations.answer(
          operation,
          Failures.unknownOutcome(remove, "this node knew of no such member when it was asked"));
    } else if (operation.request() instanceof Request.Transfer transfer
        && operation.isHandedOver(transfer.id(), context.raft().leaderId())) {
      operations.answer(operation, new Response.Transferred(context.raft().leaderId()));
    } else if (read && context.raft().leaderId() >= 0) {
      reads.ask(operation);
    } else if (context.leads()) {
      lead(operation);
    } else if (operation.requester instanceof Requester.Node) {
      // The forwarding node mistook this one for the leader, and will choose the next target
      // itself.
      operations.answer(operation, Failures.notLeader(context.nodeId()));
    } else if (context.links.isUp(context.raft().leaderId())
        && !context.succession.ignores(context.raft().leaderId())) {
      forwarder.send(operation);
    } else {
      operations.park(operation, false);
    }
  }

  /** Whether only the leader can answer the request, because it counts the time of leases. */
  private static boolean needsLessor(Request request) {
    return request instanceof Request.LeaseKeepAlive || request instanceof Request.LeaseTime;
  }

  /** Whether this node can answer the request without any other node. */
  private boolean isAnsweredHere(Request request) {
    return PendingReads.isLocal(request) || keyWatches.isKnown(request);
  }

  private void lead(Operation operation) {
    switch (operation.request()) {
      case Request.Change change -> {
        if (bootstrap.isUnderWay()) {
          operations.park(operation, false);
        } else {
          proposals.propose(operation, change);
        }
      }
      case Request.LeaseKeepAlive(long lease) -> {
        if (!lessor.renew(operation, lease)) {
          reads.ask(operation);
        }
      }
      case Request.LeaseTime _ -> reads.ask(operation);
      case Request.Add add -> coordinator.take(operation, add);
      case Request.Remove remove -> coordinator.take(operation, remove);
      case Request.Transfer transfer -> coordinator.take(operation, transfer);
      case Request.Get _,
          Request.Read _,
          Request.Keys _,
          Request.Leases _,
          Request.Watch _,
          Request.Wait _,
          Request.WatchLeader _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Move _,
          Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.Probe _,
          Request.Stop _ ->
          throw new IllegalStateException("any node serves " + operation.request());
    }
  }

  /** No link to the node is left. */
  void linkDown(int nodeId) {
    proposals.linkDown(nodeId);
    forwarder.linkBroke(nodeId);
  }

  /** Raft has refused the change or read with this token. */
  void refused(long token, Refusal refusal) {
    Operation operation = operations.find(token);
    if (operation != null && operation.phase() == Operation.Phase.ASKED) {
      operation.waitAgain(false);
      operations.refused(operation, refusal);
    }
  }

  /** Ends a request wherever it is: the part that has it forgets it, and it gets this answer. */
  private void end(Operation operation, Response response) {
    detach(operation);
    operations.answer(operation, response);
  }

  /** Makes the part that has the request forget it. An entry that is in the log stays there. */
  private void detach(Operation operation) {
    switch (operation.phase()) {
      case READABLE -> reads.drop(operation);
      case APPENDED -> proposals.drop(operation);
      case TO_FORWARD, FORWARDED -> forwarder.drop(operation);
      case WATCHING -> {
        watches.drop(operation);
        keyWatches.drop(operation);
      }
      case WAITING, ASKED, HELD, WORKING, DONE -> {}
    }
  }

  /**
   * Begins held requests that may begin now. Before that, it deals with requests whose order is
   * lost, because a leader changed or an attempt failed.
   */
  void advance() {
    while (operations.anyQueueDue()) {
      List<ConnectionQueue> due = operations.takeDueQueues();
      due.stream().filter(ConnectionQueue::takeOrderInDoubt).forEach(this::restoreOrder);
      beginRoundRobin(new ArrayDeque<>(due));
    }
  }

  private void restoreOrder(ConnectionQueue queue) {
    for (Operation displaced : queue.displaced()) {
      end(displaced, Failures.displaced(displaced.request()));
    }
    for (Operation read : queue.tooEarly()) {
      detach(read);
      read.held();
    }
  }

  /**
   * Begins one request of each queue, then the next one of each. Flooding connections get their
   * answers in batches, so they all start again at the same time. Without the rotation, the first
   * queue would take half of what the {@link FairScheduler} allows, and the next one half of the
   * rest; and the same one would be first again in the next batch.
   */
  private void beginRoundRobin(Deque<ConnectionQueue> queues) {
    while (!queues.isEmpty()) {
      ConnectionQueue queue = queues.remove();
      Operation next = queue.next(context.raft());
      if (next != null) {
        begin(next);
        queues.add(queue);
      }
    }
  }

  /** Answers as many watches as one turn has time for. */
  void serveWatches() {
    keyWatches.serve();
  }

  /** How many requests wait for a change of a key. */
  int keyWatches() {
    return keyWatches.size();
  }

  /** Whether reads, watches or held requests are left for the next turn. */
  boolean isBehind() {
    return reads.isBehind() || keyWatches.isBehind() || operations.anyQueueDue();
  }

  /**
   * The leader, the term or this node's role changed. Requests that the old leader had are tried
   * again.
   */
  void leaderChanged(int leader) {
    watches.changed();
    forwarder.leaderChanged(leader);
    proposals.leaderChanged();
    lessor.leaderChanged();
    // These reads wait for entries that the new leader may not have, and that would then never be
    // applied.
    reads.takeOrdered().forEach(Operation::held);
    operations.leaderChanged();
    retry(Long.MAX_VALUE);
  }

  /** Begins the shutdown. Watches and waits are ended, so that they don't delay it. */
  void leave() {
    for (Operation operation : operations.awaitingNews()) {
      end(operation, Failures.shuttingDown(context.nodeId()));
    }
  }

  /**
   * Tries parked requests again if there is a leader, and refuses them if this node is cut off.
   *
   * @param tick requests whose retry delay lasts beyond this tick stay parked
   */
  private void retry(long tick) {
    if (context.raft().leaderId() < 0 && cutOff.refusal() == null) {
      return;
    }
    for (Operation operation : operations.takeWaiting(tick)) {
      ConnectionQueue queue = operation.queue();
      if (queue == null) {
        begin(operation);
      } else {
        // advance() begins it, after it has dealt with requests whose order is lost.
        operation.held();
        operations.markDue(queue);
      }
    }
  }

  /**
   * Tells the {@link FairScheduler} the time. Has to come first in a tick and after a pause,
   * because the limits of connections depend on the time.
   */
  void timePassed() {
    operations.tick(context.now());
  }

  /** How many of the next ticks neither end a request nor try one again. */
  long idleTicks() {
    return forwarder.isWaiting() || reads.sendsBackup()
        ? 0
        : Math.min(operations.idleTicks(), probe.idleTicks(keyWatches.size() > 0));
  }

  void tick() {
    probe.tick(keyWatches.size() > 0);
    for (Operation operation : operations.expired(context.now())) {
      if (!local.awaitsProbe(operation) && !coordinator.expire(operation)) {
        end(operation, local.timedOut(operation));
      }
    }
    reads.tick();
    forwarder.advance();
    Response elsewhere = keyWatches.size() > 0 ? local.watchRefusal() : null;
    if (elsewhere != null) {
      keyWatches.waiting().forEach(operation -> end(operation, elsewhere));
    }
    retry(context.now());
  }
}
