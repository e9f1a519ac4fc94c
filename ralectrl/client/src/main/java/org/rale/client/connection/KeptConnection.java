package org.rale.client.connection;

import java.io.Closeable;
import org.jspecify.annotations.Nullable;

/**
 * Holds the connection of a {@link ClusterClient} between its requests, which spares each of them a
 * handshake and a login. It suits requests in quick succession: after a long pause, the network may
 * have dropped the connection without notice.
 */
public final class KeptConnection implements Closeable {
  private @Nullable ServerAddress server;
  private @Nullable ServerConnection connection;

  /** Hands the connection over, if it leads to this server and is still open. */
  // A client has one object for each server, and the first equals of a record takes 30 ms.
  @SuppressWarnings("ReferenceEquality")
  synchronized @Nullable ServerConnection take(ServerAddress wanted) {
    ServerConnection kept = connection;
    if (kept != null && wanted == server && kept.isIdle()) {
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
  }

  @Override
  public synchronized void close() {
    if (connection != null) {
      connection.close();
    }
    connection = null;
  }
}
