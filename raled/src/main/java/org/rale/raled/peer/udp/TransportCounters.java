package org.rale.raled.peer.udp;

import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Counts what was dropped, by reason. Any thread may count; {@link #snapshot} is for the log. */
public final class TransportCounters {
  public final LongAdder noRoute = new LongAdder();
  public final LongAdder linkQueueFull = new LongAdder();
  public final LongAdder inboxFull = new LongAdder();
  final LongAdder datagramMalformed = new LongAdder();
  public final LongAdder datagramForeign = new LongAdder();
  public final LongAdder datagramReplayed = new LongAdder();
  public final LongAdder datagramStale = new LongAdder();
  public final LongAdder linksRefused = new LongAdder();

  /**
   * The counts since the process started.
   *
   * @param noRoute messages to nodes without a link
   * @param linkQueueFull messages to nodes that read too slowly
   * @param inboxFull messages from other nodes for which this node had no room
   * @param datagramMalformed datagrams that were damaged or are not RALE's
   * @param datagramForeign datagrams of another cluster, for another node, or from a sender that is
   *     refused
   * @param datagramReplayed datagrams that were seen before, or are too old to tell
   * @param datagramStale sealed datagrams that could not show that they are recent. The first ones
   *     between two processes can't
   * @param linksRefused handshakes that this node refused
   */
  public record Snapshot(
      long noRoute,
      long linkQueueFull,
      long inboxFull,
      long datagramMalformed,
      long datagramForeign,
      long datagramReplayed,
      long datagramStale,
      long linksRefused) {
    /** The counts above 0 in one line, for people. */
    public String words() {
      String dropped =
          Stream.of(
                  describe(noRoute, "messages to nodes without a link"),
                  describe(linkQueueFull, "messages to nodes that take them too slowly"),
                  describe(inboxFull, "messages for which there was no room here"),
                  describe(datagramMalformed, "malformed datagrams"),
                  describe(datagramForeign, "datagrams of others"),
                  describe(datagramReplayed, "datagrams that came twice or too late"),
                  describe(datagramStale, "sealed datagrams that were not known to be recent"),
                  describe(linksRefused, "handshakes"))
              .flatMap(Optional::stream)
              .collect(Collectors.joining(", "));
      return dropped.isEmpty() ? "nothing dropped" : "dropped since the start: " + dropped;
    }

    private static Optional<String> describe(long count, String what) {
      return count == 0 ? Optional.empty() : Optional.of(what + " " + count);
    }
  }

  public Snapshot snapshot() {
    return new Snapshot(
        noRoute.sum(),
        linkQueueFull.sum(),
        inboxFull.sum(),
        datagramMalformed.sum(),
        datagramForeign.sum(),
        datagramReplayed.sum(),
        datagramStale.sum(),
        linksRefused.sum());
  }
}
