package org.rale.client.connection;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Sends requests to one server, one after the other. It reuses its connection, and opens a new one
 * when that breaks. Use {@link #ask} only for requests that may be sent again without harm.
 */
public final class SingleServerClient implements Closeable {
  /**
   * The attempts for each request are limited, in case the server accepts every connection and then
   * breaks it.
   */
  private static final int MAX_ATTEMPTS = 3;

  private final ServerAddress server;
  private final ConnectionSecurity access;
  private final Duration timeout;
  private @Nullable ServerConnection connection;

  /**
   * @param timeout the time limit of each request
   */
  public SingleServerClient(ServerAddress server, ConnectionSecurity access, Duration timeout) {
    this.server = server;
    this.access = access;
    this.timeout = timeout;
  }

  /**
   * Sends the request and returns the reply.
   *
   * @throws Failure if no reply came, or if the reply is an error
   */
  public ServerReply ask(Request request) throws Failure {
    Deadline deadline = Deadline.in(timeout);
    AttemptLog log = new AttemptLog(request, ClusterClient.seconds(timeout));
    for (int attempt = 0; attempt < MAX_ATTEMPTS && !deadline.isOver(); attempt++) {
      ServerReply reply = attempt(request, timeout, deadline, log);
      if (reply == null) {
        close();
      } else if (reply.response() instanceof Response.Failed) {
        throw AttemptLog.asFailure(reply, List.of());
      } else {
        return reply;
      }
    }
    throw log.failure();
  }

  /**
   * Sends the request once.
   *
   * @param wait the server's time for the request, unless the deadline comes earlier
   * @return the reply, which may be an error; null if none came. Then the log has the reason, and
   *     the connection must be closed
   */
  @Nullable ServerReply attempt(Request request, Duration wait, Deadline deadline, AttemptLog log)
      throws Failure {
    try {
      // A closed connection counts as a failed attempt, so that a watch moves to the next server.
      if (connection == null) {
        connect(deadline, deadline);
      }
    } catch (IOException e) {
      log.unreached(server, e);
      return null;
    }
    try {
      return send(request, Math.min(wait.toMillis(), deadline.leftMs()), deadline);
    } catch (IOException e) {
      log.noReply(server, e);
      return null;
    }
  }

  /**
   * Opens a connection, unless there is one that the server has not closed.
   *
   * @param reach the deadline for TCP's handshake alone
   * @throws Failure if the TLS files or the login are invalid
   */
  public void connect(Deadline reach, Deadline deadline) throws IOException, Failure {
    if (connection == null || !connection.isIdle()) {
      close();
      connection = ServerConnection.open(server, access, reach, deadline);
    }
  }

  /**
   * Sends the request once, after {@link #connect}, and returns the reply, which may be an error.
   *
   * @throws IOException if no valid reply came. The server may have received the request, and the
   *     connection must be closed
   */
  public ServerReply send(Request request, Deadline deadline) throws IOException {
    return send(request, deadline.leftMs(), deadline);
  }

  private ServerReply send(Request request, long waitMs, Deadline deadline) throws IOException {
    ServerConnection.Exchange exchange =
        Objects.requireNonNull(connection).exchange(Protocol.write(request, waitMs), 1, deadline);
    if (exchange.lines().isEmpty()) {
      throw Objects.requireNonNull(exchange.error());
    }
    return Protocol.read(request, exchange.lines().getFirst());
  }

  /** Returns the connection in use; null if there is none. */
  public @Nullable ServerConnection connection() {
    return connection;
  }

  @Override
  public void close() {
    ServerConnection open = connection;
    if (open != null) {
      connection = null;
      open.close();
    }
  }
}
