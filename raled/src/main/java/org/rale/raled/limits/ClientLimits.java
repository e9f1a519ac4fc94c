package org.rale.raled.limits;

import io.netty.channel.WriteBufferWaterMark;

/**
 * The limits of each client connection (S-16).
 *
 * @param maxConnections the limit for each of {@code dstore_port} and the control socket; 0 means
 *     {@link #DEFAULT_CONNECTIONS}
 * @param requestTimeoutMs the timeout of requests that name none themselves
 * @param maxValueBytes the setting {@code max_value_size}
 */
public record ClientLimits(int maxConnections, int requestTimeoutMs, int maxValueBytes) {
  /** The limit that max_connections = 0 stands for. */
  public static final int DEFAULT_CONNECTIONS = 1_000;

  /**
   * The most unanswered requests of one connection, including watches. Beyond it, the connection's
   * next lines stay unread. {@link FairShare} limits the requests that keep the node busy.
   */
  public static final int MAX_OUTSTANDING = 1_024;

  /** The most bytes in the lines of one connection's unanswered requests. */
  public static final int MAX_OUTSTANDING_BYTES = 4 << 20;

  /**
   * The most bytes of replies that one connection may have unread. Beyond it, no requests are read
   * from the connection.
   */
  public static final int MAX_UNREAD_BYTES = 256 << 10;

  /** Writing resumes when a quarter of that is left. */
  public static final WriteBufferWaterMark UNREAD_BYTES =
      new WriteBufferWaterMark(MAX_UNREAD_BYTES / 4, MAX_UNREAD_BYTES);

  /**
   * The most bytes that are read from one connection in a round of its event loop. A lease's
   * renewal takes several rounds, and in each of them it waits for all other connections.
   */
  public static final int READ_BYTES_PER_ROUND = 64 << 10;

  /**
   * How often a connection is checked for a stall: a first line that has not arrived, an incomplete
   * line, or replies that are not read. If nothing has moved since the previous check, the
   * connection is closed. A connection whose lines are complete and whose replies are read may stay
   * silent for any time.
   */
  public static final int STALL_CHECK_MS = 30_000;

  public ClientLimits {
    if (maxConnections < 0 || requestTimeoutMs < 1 || maxValueBytes < 1) {
      throw new IllegalArgumentException(
          maxConnections + " connections, " + requestTimeoutMs + " ms, " + maxValueBytes);
    }
    if (maxConnections == 0) {
      maxConnections = DEFAULT_CONNECTIONS;
    }
  }
}
