package org.rale.raled.peer.udp;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

/** Counts the messages that were dropped since the start, by reason. Safe for any thread. */
public final class TransportCounters {
  /** The reasons, with their words for the log. */
  public enum Drop {
    NO_LINK("messages to nodes without a link"),
    LINK_QUEUE_FULL("messages to nodes that read too slowly"),
    INBOX_FULL("messages that arrived at a full inbox"),
    MALFORMED_DATAGRAM("malformed datagrams"),
    /** Of another cluster, for another node, forged, or from a refused sender. */
    FOREIGN_DATAGRAM("foreign datagrams"),
    REPLAYED_DATAGRAM("duplicate or late datagrams"),
    /** The first datagrams between two processes can't prove that they are recent. */
    STALE_DATAGRAM("sealed datagrams of unknown age"),
    REFUSED_HANDSHAKE("handshakes");

    private final String label;

    Drop(String label) {
      this.label = label;
    }
  }

  private final Map<Drop, LongAdder> counts = new EnumMap<>(Drop.class);

  public TransportCounters() {
    for (Drop reason : Drop.values()) {
      counts.put(reason, new LongAdder());
    }
  }

  public void count(Drop reason) {
    Objects.requireNonNull(counts.get(reason)).increment();
  }

  public long get(Drop reason) {
    return Objects.requireNonNull(counts.get(reason)).sum();
  }

  /** The counts above 0, in one line. */
  public String describe() {
    String dropped =
        counts.keySet().stream()
            .filter(reason -> get(reason) > 0)
            .map(reason -> reason.label + " " + get(reason))
            .collect(Collectors.joining(", "));
    return dropped.isEmpty() ? "nothing dropped" : "dropped since the start: " + dropped;
  }
}
