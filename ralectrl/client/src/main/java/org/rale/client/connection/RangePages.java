package org.rale.client.connection;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Fetches the pages of {@link RangeCursor}s, one at a time. It keeps its connection until that
 * fails, and then moves to the next server.
 */
public final class RangePages implements Closeable {
  private final ServerRing<ServerAddress> servers;
  private final ConnectionSecurity access;
  private final Duration timeout;
  private @Nullable ServerConnection connection;
  private int connections;

  /**
   * @param servers at least one, in the order to try them
   * @param timeout the limit of each wait
   */
  public RangePages(List<ServerAddress> servers, ConnectionSecurity access, Duration timeout) {
    this.servers = new ServerRing<>(servers);
    this.access = access;
    this.timeout = timeout;
  }

  /**
   * Returns the first reply that begins a list. The caller must read it to its end, or call {@link
   * #abandon}.
   */
  ListReply open(Request request) throws Failure {
    Call call = new Call(request);
    ListReply reply = servers.tryEach(call);
    if (reply == null && call.unanswered) {
      reply = servers.tryEach(call);
    }
    if (reply == null) {
      throw call.log.failure();
    }
    return reply;
  }

  /** One request with all its attempts. */
  private final class Call implements ServerRing.Attempt<ServerAddress, ListReply> {
    private final Deadline deadline = Deadline.in(timeout);
    private final Request request;
    private final AttemptLog log;
    private boolean unanswered;

    Call(Request request) {
      this.request = request;
      this.log = new AttemptLog(request, ClusterClient.seconds(timeout));
    }

    @Override
    public @Nullable ListReply at(ServerAddress server, int remaining) throws Failure {
      if (deadline.isOver()) {
        return null;
      }
      Deadline part = deadline.part(remaining);
      try {
        if (connection == null) {
          connection = ServerConnection.open(server, access, part);
          connections++;
        }
        ListReply reply = ListReply.to(request, connection, part, timeout);
        if (reply.hasList()) {
          return reply;
        }
        refused(server, reply.head());
      } catch (IOException e) {
        unanswered |= connection != null;
        log.unreached(server, e);
      }
      close();
      return null;
    }

    private void refused(ServerAddress server, ServerReply reply) throws Failure, IOException {
      if (!(reply.response() instanceof Response.Failed)) {
        throw new IOException("could not parse the reply: its list is malformed");
      }
      if (!ClusterClient.shouldTryNextServer(reply, RetryRule.ALWAYS)) {
        throw AttemptLog.asFailure(reply, List.of());
      }
      log.refused(server, reply);
      servers.addAll(reply.recommended());
    }
  }

  /** Returns a number that changes with each new connection. */
  int connectionNumber() {
    return connections;
  }

  /** Gives up a reply that has broken off, and returns the reason in words. */
  String abandon(IOException error) {
    String note = servers.current() + ": " + ServerConnection.reason(error);
    close();
    servers.advance();
    return note;
  }

  int serverCount() {
    return servers.all().size();
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
    }
    connection = null;
  }
}
