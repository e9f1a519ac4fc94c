package org.rale.raled.startup;

import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.rale.clusterdb.Opening;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.request.Response.Field;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks how much of {@code cluster.db} the start has read. It reports this to the log at
 * intervals, and to clients that ask.
 */
public final class StartProgress implements Opening.Progress {
  private static final Logger log = LoggerFactory.getLogger(StartProgress.class);

  /** The time between two log lines. A shorter start logs none. */
  private static final long LOG_INTERVAL_NANOS = 2_000_000_000L;

  private record Position(long done, long size) {}

  private final int nodeId;
  private final String nodeName;
  private final LongSupplier nanoClock;
  private long lastLoggedNanos;
  private volatile Position position = new Position(0, 0);

  public StartProgress(int nodeId, String nodeName, LongSupplier nanoClock) {
    this.nodeId = nodeId;
    this.nodeName = nodeName;
    this.nanoClock = nanoClock;
    this.lastLoggedNanos = nanoClock.getAsLong();
  }

  @Override
  public void read(long done, long size) {
    Position current = new Position(done, size);
    position = current;
    if (nanoClock.getAsLong() - lastLoggedNanos >= LOG_INTERVAL_NANOS) {
      lastLoggedNanos = nanoClock.getAsLong();
      log.info("{}", sentence(current));
    }
  }

  /** The size of the file, or 0 if there was none. */
  public long fileBytes() {
    return position.size();
  }

  private static String sentence(Position current) {
    return String.format(
        Locale.ROOT,
        "reading cluster.db: %d of %d MiB, %d %%",
        current.done() >> 20,
        current.size() >> 20,
        current.size() == 0 ? 0 : 100 * current.done() / current.size());
  }

  /** The answer to STATUS. Values that are not known yet are -1. */
  public Response.StatusReport status() {
    Position current = position;
    return new Response.StatusReport(
        List.of(
            Field.of("node_id", nodeId),
            Field.of("role", "follower"),
            Field.of("cluster_size", -1),
            Field.of("leader_id", -1),
            Field.of("term", -1),
            Field.of("voted_for", -1),
            Field.of("last_log_index", -1),
            Field.of("last_log_term", -1),
            Field.of("commit_index", -1),
            Field.of("last_applied", -1),
            Field.of("node_name", nodeName),
            Field.of("state", "starting"),
            Field.of("read_bytes", current.done()),
            Field.of("file_bytes", current.size())));
  }

  /** The answer to all other requests. */
  public Failed refusal() {
    return new Failed(
        ErrorCode.SHUTTING_DOWN,
        "node " + nodeId + " is starting",
        sentence(position),
        "try again in a moment, or ask another node",
        0);
  }
}
