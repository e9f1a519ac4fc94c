package org.rale.replica.requests;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Refusal;
import org.rale.replica.NodeOutbox;
import org.rale.replica.ReplicaConfig;
import org.rale.replica.ReplicaInput;
import org.rale.replica.node.Failures;
import org.rale.replica.node.Quota;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.PeerMessage;

/**
 * All requests under way, and the queues of the connections that sent them. Each request ends with
 * an answer, or at its deadline. Their number and their size are bounded (S-16); at the bound, new
 * requests are answered OVERLOADED.
 */
public final class Operations {
  /** Failures that only say that this attempt changed nothing. */
  private static final Set<ErrorCode> NOT_TAKEN =
      EnumSet.of(ErrorCode.OVERLOADED, ErrorCode.STORE_FULL, ErrorCode.NOT_SUPPORTED);

  private final NodeOutbox out;
  private final Quota quota;
  private final int maxOperations;
  private final ChangeIds changeIds;
  private final FairScheduler scheduler;

  /** The queues of all connections that have requests under way. */
  private final Map<ConnectionId, ConnectionQueue> queues = new LinkedHashMap<>();

  /** Queues in which a request may be able to begin, or whose order has to be checked. */
  private final Set<ConnectionQueue> due = new LinkedHashSet<>();

  private final Map<Long, Operation> byId = new HashMap<>();
  private final Map<Long, Operation> waiting = new HashMap<>();

  private final OperationDeadlines byDeadline = new OperationDeadlines();

  /** The first request id of this process. It is random, so that no other process has the same. */
  private final long firstId;

  private long nextId;

  /** How many of the requests are for {@link KeyWatches}. They have room of their own. */
  private int watches;

  /** The retry delay, in ticks. */
  private final long restTicks;

  private long now;

  public Operations(ReplicaConfig config, RandomGenerator random, NodeOutbox out) {
    this.out = out;
    this.scheduler =
        new FairScheduler(config.fairness(), config.ticks(config.fairness().memoryMs()));
    this.restTicks = config.raft().heartbeatTicks();
    this.maxOperations = config.maxOperations();
    this.quota = new Quota(maxOperations + config.maxWaiting(), config.maxOperationBytes());
    this.firstId = random.nextLong() >>> 2;
    this.nextId = firstId;
    this.changeIds = new ChangeIds(random);
  }

  /** The time of this node. The limits of connections depend on it, so it has to come first. */
  public void tick(long tick) {
    now = tick;
    scheduler.tick(tick);
  }

  public boolean admits(Request request) {
    return quota.admits(request.bytes())
        && (byId.size() - watches < maxOperations || KeyWatches.takes(request));
  }

  /**
   * The first request id of this process, which tells its numbers from those of other processes.
   */
  long firstId() {
    return firstId;
  }

  public boolean isEmpty() {
    return byId.isEmpty();
  }

  /** Whether no request is in progress, apart from watches and waits. */
  public boolean isIdle() {
    return byId.values().stream().allMatch(operation -> operation.request().awaitsNews());
  }

  /**
   * Registers a request. If it has to keep an order, it is the newest of its connection's queue.
   *
   * @param connection the number that the requester's node gave the client's connection, see {@link
   *     ReplicaInput.Submit}
   */
  public Operation open(Requester requester, long connection, Request request, long deadline) {
    Operation operation = new Operation(nextId++, requester, request, deadline);
    byId.put(operation.id, operation);
    quota.take(operation.bytes);
    watches += KeyWatches.takes(request) ? 1 : 0;
    byDeadline.add(operation);
    boolean alone = connection == ReplicaInput.Submit.ALONE;
    if (!alone && request.ordering() == Request.Ordering.SEQUENCED) {
      int nodeId = requester instanceof Requester.Node node ? node.nodeId() : 0;
      queues
          .computeIfAbsent(
              new ConnectionId(nodeId, connection),
              each -> new ConnectionQueue(each, scheduler.part(each)))
          .add(operation);
    }
    return operation;
  }

  /**
   * Gives a client's change its client id and sequence number, unless it came with them. This waits
   * until the change begins: the table remembers only so many outcomes, and a number that was drawn
   * long ago could be too old for it.
   */
  public void giveOrigin(Operation operation, long appliedIndex) {
    if (operation.requester instanceof Requester.Client
        && operation.request() instanceof Request.Change change
        && !change.isRead()
        && !change.command().origin().isPresent()) {
      operation.stamp(changeIds.next(change.command(), appliedIndex));
    }
  }

  public @Nullable Operation find(long id) {
    return byId.get(id);
  }

  /**
   * Parks the request, so that it is tried again when there is a leader.
   *
   * @param maybeAppended whether the last attempt may have been appended all the same
   */
  public void park(Operation operation, boolean maybeAppended) {
    park(operation, maybeAppended, 0);
  }

  /**
   * Parks the request, so that it is tried again after a delay.
   *
   * @param maybeAppended whether the last attempt may have been appended all the same
   * @param untilTick the request is not tried before this tick, unless the leader changes
   */
  public void park(Operation operation, boolean maybeAppended, long untilTick) {
    if (operation.requester instanceof Requester.Nobody) {
      close(operation);
      return;
    }
    operation.waitAgain(maybeAppended);
    ConnectionQueue queue = operation.queue();
    if (queue != null) {
      queue.parked();
      due.add(queue);
    }
    operation.rest(untilTick);
    waiting.put(operation.id, operation);
  }

  /** Removes and returns the parked requests that may be tried at this tick, the oldest first. */
  public List<Operation> takeWaiting(long tick) {
    if (waiting.isEmpty()) {
      return List.of();
    }
    List<Operation> taken =
        waiting.values().stream()
            .filter(operation -> operation.notBefore() <= tick)
            .sorted(Comparator.comparingLong(operation -> operation.id))
            .toList();
    taken.forEach(operation -> waiting.remove(operation.id));
    return taken;
  }

  /**
   * Returns the requests whose deadline has passed, the earliest first. It returns them again at
   * every call until they are answered.
   */
  public List<Operation> expired(long tick) {
    return byDeadline.through(tick);
  }

  /** Gives the requests more time, except those that only wait for news. */
  public void extend(int ticks) {
    for (Operation operation : byDeadline.through(Long.MAX_VALUE)) {
      if (!operation.request().awaitsNews()) {
        byDeadline.remove(operation);
        operation.deadline += ticks;
        byDeadline.add(operation);
      }
    }
  }

  /** How many of the next ticks neither end a request nor try a parked one again. */
  public long idleTicks() {
    if (!waiting.isEmpty()) {
      return 0;
    }
    return byDeadline.first() - now - 1;
  }

  /** The watches and waits, in any phase, oldest first. */
  public List<Operation> awaitingNews() {
    return byId.values().stream()
        .filter(operation -> operation.request().awaitsNews())
        .sorted(Comparator.comparingLong(operation -> operation.id))
        .toList();
  }

  /**
   * Takes the answer to an attempt, whether a node carried it out or refused it. It ends the
   * request, unless another attempt may tell more.
   *
   * <p>If the response is a failure, but the request may have taken effect all the same, the
   * requester is told exactly that (S-15). A client gets an unknown outcome, and a node gets a
   * message that lets it try again elsewhere.
   */
  public void answer(Operation operation, Response response) {
    if (operation.isDone()) {
      return;
    }
    if (nextAttemptMayTell(operation, response)) {
      park(operation, false, now + restTicks);
      return;
    }
    if (operation.request() instanceof Request.Change change) {
      changeIds.close(change.command().origin());
    }
    Response.@Nullable Failed doubtful = doubtful(operation, response);
    close(operation);
    if (doubtful == null) {
      tell(operation.requester, operation.outcome(response));
    } else if (operation.requester instanceof Requester.Node node) {
      out.send(node.nodeId(), new PeerMessage.ForwardLost(node.id()));
    } else {
      tell(
          operation.requester,
          Failures.unknownOutcome(operation.request(), doubtful.message())
              .withServers(doubtful.servers()));
    }
  }

  /** Raft has refused the request: it does not lead any more, or has too much to do. */
  public void refused(Operation operation, Refusal refusal) {
    if (refusal == Refusal.OVERLOADED) {
      answer(
          operation, Failures.overloaded("too many requests wait for a majority of the cluster"));
    } else {
      park(operation, false);
    }
  }

  /**
   * Whether a retry may reveal the outcome of a change. That is the case if this attempt was
   * rejected, but an earlier one may have been applied. The outcome stays unknown until a retry is
   * accepted.
   *
   * <p>A full store or an unsupported command may persist, however. The connection's other requests
   * must not wait for that, because one of them may free the space.
   */
  private static boolean nextAttemptMayTell(Operation operation, Response response) {
    ConnectionQueue queue = operation.queue();
    return response instanceof Response.Failed failed
        && NOT_TAKEN.contains(failed.code())
        && operation.request() instanceof Request.Change
        && operation.requester instanceof Requester.Client
        && operation.mayHaveHappened()
        && (failed.code() == ErrorCode.OVERLOADED || queue == null || !queue.hasLater(operation));
  }

  private static Response.@Nullable Failed doubtful(Operation operation, Response response) {
    return response instanceof Response.Failed failed
            && failed.code() != ErrorCode.UNKNOWN_OUTCOME
            && !isFromTable(failed.code())
            && operation.mayHaveHappened()
        ? failed
        : null;
  }

  /**
   * Whether such a failure comes from the table, which gives it when it applies a change. Then it
   * is certain.
   */
  static boolean isFromTable(ErrorCode code) {
    return code == ErrorCode.REVISION_MISMATCH
        || code == ErrorCode.LEASE_NOT_FOUND
        || code == ErrorCode.LEASE_LIMIT
        || code == ErrorCode.KEY_NOT_FOUND
        || code == ErrorCode.VALUE_TOO_LARGE
        || code == ErrorCode.REVISION_TOO_OLD
        || code == ErrorCode.REVISION_IN_FUTURE;
  }

  private void close(Operation operation) {
    leaveQueue(operation);
    operation.done();
    if (byId.remove(operation.id) != null) {
      quota.give(operation.bytes);
      watches -= KeyWatches.takes(operation.request()) ? 1 : 0;
    }
    byDeadline.remove(operation);
    waiting.remove(operation.id);
  }

  private void leaveQueue(Operation operation) {
    ConnectionQueue queue = operation.queue();
    if (queue == null) {
      if (isLight(operation)) {
        scheduler.answeredAlone();
      }
      return;
    }
    queue.remove(operation);
    if (queue.isEmpty()) {
      queues.remove(queue.connection);
      queue.close();
      due.remove(queue);
    } else {
      markDue(queue);
    }
  }

  /**
   * Whether a request without a queue counts as light use. Watching or fetching a backup does not,
   * because that takes long anyway.
   */
  private static boolean isLight(Operation operation) {
    return operation.requester instanceof Requester.Client
        && !operation.request().awaitsNews()
        && !Backups.isLocal(operation.request());
  }

  /** A request in the queue has made progress, so later ones may be able to begin. */
  public void markDue(ConnectionQueue queue) {
    if (queue.isDue()) {
      due.add(queue);
    }
  }

  public boolean anyQueueDue() {
    return !due.isEmpty();
  }

  /** Removes and returns the queues that {@link #markDue} has marked. */
  public List<ConnectionQueue> takeDueQueues() {
    List<ConnectionQueue> taken = new ArrayList<>(due);
    due.clear();
    return taken;
  }

  /** The leader, the term or this node's role changed. */
  public void leaderChanged() {
    queues.values().forEach(ConnectionQueue::leaderChanged);
    queues.values().forEach(this::markDue);
  }

  public void tell(Requester requester, Response response) {
    switch (requester) {
      case Requester.Client(long token) -> out.reply(token, response);
      case Requester.Node(int nodeId, long id, _) ->
          out.send(nodeId, new PeerMessage.ForwardReply(id, response));
      case Requester.Nobody _ -> {}
    }
  }
}
