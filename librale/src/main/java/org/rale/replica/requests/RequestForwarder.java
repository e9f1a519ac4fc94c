package org.rale.replica.requests;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.PeerMessage;

/**
 * Forwards requests to the leader, in the order in which they came, and handles its answers and
 * missing answers.
 *
 * <p>Only {@link #WINDOW_BYTES} of requests are under way at once, and the others wait here.
 * Otherwise the link would fill up and drop requests, which would then have to be sent again
 * (S-16).
 */
public final class RequestForwarder {
  /**
   * How many bytes of requests may be under way at once. This is half of what a link holds, because
   * answers and Raft's messages need room as well.
   */
  public static final long WINDOW_BYTES = 8L << 20;

  private static final long APART_FROM_REQUESTS = 1L << 61;

  private final NodeContext context;
  private final Operations operations;
  private final TreeMap<Long, Operation> underWay = new TreeMap<>();
  private final Deque<Operation> waiting = new ArrayDeque<>();
  private long bytes;

  /** The leader for which the waiting requests are meant. */
  private int meantLeader;

  public RequestForwarder(NodeContext context, Operations operations) {
    this.context = context;
    this.operations = operations;
  }

  public void send(Operation operation) {
    operation.toForward();
    if (waiting.isEmpty()) {
      meantLeader = context.raft().leaderId();
    }
    waiting.add(operation);
    advance();
  }

  /**
   * Sends as many of the waiting requests as the window allows. It sends nothing if the leader has
   * changed or has no link. In that case {@link #leaderChanged} or {@link #linkBroke} follows, and
   * parks them.
   */
  public void advance() {
    int leader = context.raft().leaderId();
    boolean open = leader == meantLeader && context.links.isUp(leader);
    while (open
        && !waiting.isEmpty()
        && (underWay.isEmpty() || bytes + waiting.peek().bytes <= WINDOW_BYTES)) {
      Operation operation = waiting.remove();
      Request request = operation.request();
      // BESIDE-0.9: such a leader would close the link.
      if (request instanceof Request.Change change && context.links.lacksReserve(leader)) {
        if (change.needsLeaseKinds()) {
          operation.waitAgain(false);
          operations.answer(operation, Failures.noLeaseKinds());
          continue;
        }
        request = new Request.Change(change.command());
      }
      operation.forwarded(leader);
      underWay.put(operation.id, operation);
      bytes += operation.bytes;
      long leftMs = Math.max(1, (operation.deadline - context.now()) * context.config.tickMs());
      context.out.send(
          leader,
          new PeerMessage.Forward(
              operation.id,
              connection(operation),
              operation.after(),
              (int) Math.min(leftMs, Integer.MAX_VALUE),
              request));
    }
  }

  /** Whether requests wait for room on the way to the leader. */
  public boolean isWaiting() {
    return !waiting.isEmpty();
  }

  /**
   * The number that the leader is told for the request's connection. A request without a connection
   * gets a number of its own.
   */
  private long connection(Operation operation) {
    ConnectionQueue queue = operation.queue();
    return queue == null ? operation.id : numberForLeader(queue.connection.number());
  }

  /**
   * Turns a connection's number into one that no other process of this node uses. The next process
   * counts its connections from 1 again, while the leader may still have requests of this one. The
   * result also differs from the ids of all requests.
   */
  private long numberForLeader(long connection) {
    long base = operations.firstId() ^ APART_FROM_REQUESTS;
    return Math.max(1, (base + connection) & Long.MAX_VALUE);
  }

  /** The node answered a request that was forwarded to it. */
  public void answered(int from, long id, Response response) {
    Operation operation = take(from, id);
    if (operation == null) {
      return;
    }
    boolean notTaken =
        response instanceof Failed failed
            && (failed.code() == ErrorCode.NO_LEADER
                || failed.code() == ErrorCode.SHUTTING_DOWN
                || failed.code() == ErrorCode.NOT_MEMBER);
    if (notTaken) {
      turnedAway(operation, false);
      parkLostBefore(operation, from);
      return;
    }
    if (response instanceof Failed failed && !Operations.isFromTable(failed.code())) {
      // The leader knows that this attempt changed nothing.
      operation.waitAgain(false);
    }
    operations.answer(operation, response);
    advance();
  }

  /** The node does not know what became of the request, and will never find out. */
  public void lost(int from, long id) {
    turnedAway(take(from, id), true);
  }

  /** The link to the node was full and dropped the request. */
  public void dropped(int nodeId, long id) {
    turnedAway(take(nodeId, id), false);
  }

  /** Removes and returns the request if it was forwarded to this node; null if it was not. */
  private @Nullable Operation take(int from, long id) {
    Operation operation = underWay.get(id);
    if (operation == null || operation.forwardedTo() != from) {
      return null;
    }
    remove(operation);
    return operation;
  }

  /**
   * Parks the change before this one if it was lost on its way. Requests and answers keep their
   * order. So if a change is turned away while the one before it has no answer, that one never
   * arrived: a full inbox drops requests silently. Only a GRANT may be answered later, and it does
   * no harm to send that again.
   */
  private void parkLostBefore(Operation operation, int from) {
    Operation before = operations.find(operation.after());
    if (before != null
        && before.phase() == Operation.Phase.FORWARDED
        && before.forwardedTo() == from) {
      drop(before);
      operations.park(before, true, context.afterRest());
    }
  }

  /**
   * Parks a request that the node did not take, and those that wait behind it. The node no longer
   * leads, or did not take the change before, or its link is full. So it makes no sense to ask it
   * again at once.
   */
  private void turnedAway(@Nullable Operation operation, boolean maybeAppended) {
    if (operation != null) {
      operations.park(operation, maybeAppended, context.afterRest());
      parkWaiting(context.afterRest());
    }
  }

  /** A link to the node broke: the requests on it, or their answers, may be lost. */
  public void linkBroke(int nodeId) {
    parkSent(node -> node == nodeId);
  }

  /** The leader changed: requests that were sent to other nodes are tried again. */
  public void leaderChanged(int leader) {
    parkSent(node -> node != leader);
  }

  private void parkSent(IntPredicate nodes) {
    List<Operation> sent =
        underWay.values().stream()
            .filter(operation -> nodes.test(operation.forwardedTo()))
            .toList();
    sent.forEach(this::remove);
    sent.forEach(each -> operations.park(each, true));
    parkWaiting(0);
  }

  private void parkWaiting(long untilTick) {
    List<Operation> unsent = new ArrayList<>(waiting);
    waiting.clear();
    unsent.forEach(each -> operations.park(each, false, untilTick));
  }

  /** Forgets a request that is answered elsewhere. */
  public void drop(Operation operation) {
    if (operation.phase() == Operation.Phase.TO_FORWARD) {
      waiting.remove(operation);
    } else if (operation.phase() == Operation.Phase.FORWARDED) {
      remove(operation);
    }
  }

  private void remove(Operation operation) {
    underWay.remove(operation.id);
    bytes -= operation.bytes;
  }
}
