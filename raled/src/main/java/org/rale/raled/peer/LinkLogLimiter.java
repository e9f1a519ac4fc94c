package org.rale.raled.peer;

import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.event.Level;

/**
 * Chooses the log level of messages about links, so that the same news is not repeated at a high
 * level. Two nodes that reject each other dial again every second, and each link may even be open
 * for a moment. Confined to the peer event loop.
 */
final class LinkLogLimiter {
  private static final long RECENT_NANOS = 60_000_000_000L;

  /** When each node last rejected this node. */
  private final Map<Integer, Long> rejectedNanos = boundedMap();

  /** The last refusal of each node that was logged as a warning. */
  private final Map<Integer, LoggedRefusal> lastRefusals = boundedMap();

  private static <V> Map<Integer, V> boundedMap() {
    return new LinkedHashMap<>() {
      @Override
      protected boolean removeEldestEntry(Map.Entry<Integer, V> eldest) {
        return size() > PeerTable.MAX_KNOWN;
      }
    };
  }

  private record LoggedRefusal(String reason, long nanos) {}

  /**
   * The level for the message that this node refuses a link of the other one: WARN, or DEBUG if the
   * same reason was logged within the last minute.
   */
  Level levelOfRefusal(int nodeId, String reason, long nowNanos) {
    LoggedRefusal last = lastRefusals.get(nodeId);
    if (last != null && last.reason().equals(reason) && nowNanos - last.nanos() < RECENT_NANOS) {
      return Level.DEBUG;
    }
    lastRefusals.put(nodeId, new LoggedRefusal(reason, nowNanos));
    return Level.WARN;
  }

  void noteRejection(int nodeId, long nowNanos) {
    rejectedNanos.put(nodeId, nowNanos);
  }

  /**
   * The level for the message that a link to the node opened or closed: INFO, or DEBUG if the node
   * rejected this one within the last minute.
   */
  Level levelOfLinkChange(int nodeId, long nowNanos) {
    Long rejected = rejectedNanos.get(nodeId);
    return rejected != null && nowNanos - rejected < RECENT_NANOS ? Level.DEBUG : Level.INFO;
  }
}
