package org.rale.client.connection;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Sends a request about users and roles to one server after another until one gives a usable reply.
 * A change is not sent again once a server may have received it, so where there is a choice, the
 * server must first answer a PING.
 *
 * @param servers at least one, in the order to try them
 * @param timeout the time limit for all servers together
 */
public record AccessClient(
    List<ServerAddress> servers, ConnectionSecurity access, Duration timeout) {
  /**
   * A successful reply.
   *
   * @param json the reply as received, without the line end
   */
  public record Reply(AccessResponse response, String json) {}

  /**
   * Sends the request and returns the reply.
   *
   * @throws Failure if no server gave a usable reply, or if the reply is an error
   */
  public Reply ask(AccessRequest request) throws Failure {
    Deadline deadline = Deadline.in(timeout);
    AttemptLog log = new AttemptLog(request, ClusterClient.seconds(timeout));
    Reply reply =
        new ServerRing<>(servers)
            .tryEach((server, remaining) ->
                deadline.isOver() ? null : attempt(server, request, deadline.part(remaining), log));
    if (reply == null) {
      throw log.failure();
    }
    return reply;
  }

  /** Returns null if another server may give a better reply. */
  private @Nullable Reply attempt(
      ServerAddress server, AccessRequest request, Deadline deadline, AttemptLog log)
      throws Failure {
    boolean sent = false;
    try (ServerConnection connection = ServerConnection.open(server, access, deadline)) {
      if (request.changes() && servers.size() > 1) {
        ServerReply pong = ClusterClient.probe(connection, new Request.Ping(), deadline);
        if (pong.response() instanceof Response.Failed) {
          refused(server, pong, log);
          return null;
        }
      }
      ServerConnection.Exchange exchange =
          connection.exchange(Protocol.write(request, deadline.leftMs()), 1, deadline);
      sent = exchange.sent();
      IOException error = exchange.error();
      if (error != null) {
        throw error;
      }
      byte[] line = exchange.lines().getFirst();
      String json = new String(line, StandardCharsets.UTF_8);
      AccessResponse response = Protocol.read(request, line);
      if (!(response instanceof AccessResponse.Refused refused)) {
        return new Reply(response, json);
      }
      refused(server, new ServerReply(refused.failure(), json), log);
    } catch (IOException e) {
      if (!sent) {
        log.unreached(server, e);
        return null;
      }
      log.noReply(server, e);
      if (request.changes()) {
        throw log.failure();
      }
    }
    return null;
  }

  /** Throws unless another server may give a better reply. */
  private static void refused(ServerAddress server, ServerReply refusal, AttemptLog log)
      throws Failure {
    if (!ClusterClient.shouldTryNextServer(refusal, RetryRule.NEVER)) {
      throw AttemptLog.asFailure(refusal, List.of());
    }
    log.refused(server, refusal);
  }
}
