package org.rale.raled.auth;

import java.net.SocketAddress;
import java.util.function.Consumer;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/**
 * Carries out the requests that hand out or replace the cluster's keys. They need more of the node
 * than its users.
 */
@FunctionalInterface
public interface KeyHandler {
  KeyHandler NONE =
      (_, _, _, reply) ->
          reply.accept(
              new AccessResponse.Refused(
                  Failed.of(
                      ErrorCode.NOT_SUPPORTED,
                      "this node admits no new nodes",
                      "ask another node")));

  /**
   * Starts a request. Never blocks.
   *
   * @param reply called once, on any thread
   */
  void submit(
      Caller caller, SocketAddress from, AccessRequest request, Consumer<AccessResponse> reply);
}
