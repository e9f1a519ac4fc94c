package org.rale.client.connection;

import java.io.Closeable;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Holds the connection of a {@link ClusterClient} between its requests, which spares each of them a
 * handshake and a login.
 */
public final class KeptConnection implements Closeable {
  /** After a longer pause, the network may have dropped the connection without notice. */
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

  private Deadline expiry = new Deadline(0);
  private @Nullable ServerAddress server;
  private @Nullable ServerConnection connection;

  /** Hands the connection over, if it leads to this server and is still open. */
  // A client has one object for each server, and the first equals of a record takes 30 ms.
  @SuppressWarnings("ReferenceEquality")
  synchronized @Nullable ServerConnection take(ServerAddress wanted) {
    ServerConnection kept = connection;
    if (kept != null && wanted == server && !expiry.isOver() && kept.isIdle()) {
      connection = null;
      return kept;
    }
    close();
    return null;
  }

  /** Takes a connection on which no reply is outstanding. */
  synchronized void keep(ServerAddress to, ServerConnection idle) {
    close();
    server = to;
    connection = idle;
    expiry = Deadline.in(LONGEST_PAUSE);
  }

  @Override
  public synchronized void close() {
    if (connection != null) {
      connection.close();
    }
    connection = null;
  }
}
