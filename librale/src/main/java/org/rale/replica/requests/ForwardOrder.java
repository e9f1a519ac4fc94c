package org.rale.replica.requests;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Keeps the changes that other nodes forward in order: the leader takes no change if it did not
 * take the one before it.
 *
 * <p>A node forwards the changes of a connection one after the other, without waiting for answers.
 * One of them may be turned away, dropped by a full link, or lost with one of two links, while the
 * next one arrives. When they are sent again, the first one would get into the log after the
 * second. So each change names the one before it that had no answer yet when it began. The leader
 * turns it away unless it has taken that one or a later one.
 *
 * <p>If the leader has forgotten what it took, it turns changes away needlessly. That costs one
 * attempt per heartbeat until the change before is answered, but the order stays right.
 */
public final class ForwardOrder {
  /**
   * How many connections are remembered for each node. Beyond that, the one that was quiet for
   * longest is forgotten.
   */
  private static final int MAX_CONNECTIONS = 16_384;

  /**
   * The id of the last change taken, by node and connection. Ids grow as long as the node's process
   * lives.
   */
  private final Map<Integer, SequencedMap<Long, Long>> taken = new HashMap<>();

  /** Returns whether the leader may take this change now. If so, the change counts as taken. */
  public boolean take(Operation operation) {
    ConnectionQueue queue = operation.queue();
    if (!(operation.requester instanceof Requester.Node node) || queue == null) {
      return true;
    }
    long connection = queue.connection.number();
    if (connection == node.id()) {
      // The request has no connection.
      return true;
    }
    SequencedMap<Long, Long> ofNode =
        taken.computeIfAbsent(node.nodeId(), _ -> new LinkedHashMap<>());
    Long last = ofNode.get(connection);
    if (node.after() > 0 && (last == null || last < node.after())) {
      return false;
    }
    ofNode.putLast(connection, last == null ? node.id() : Math.max(last, node.id()));
    if (ofNode.size() > MAX_CONNECTIONS) {
      ofNode.pollFirstEntry();
    }
    return true;
  }

  /** No link to the node is left. The next link may lead to another process, with other numbers. */
  public void forget(int nodeId) {
    taken.remove(nodeId);
  }

  /** The leader or the term changed: changes that were taken may have been cut from the log. */
  public void forgetAll() {
    taken.clear();
  }
}
