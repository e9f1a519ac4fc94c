package org.rale.raled.io;

import java.util.function.Consumer;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Carries out the requests of one connection. The node implements this. */
@FunctionalInterface
public interface RequestHandler {

  /**
   * Starts a request. Never blocks.
   *
   * @param timeoutMs after this time, the reply is a timeout error
   * @param reply called once, on any thread, perhaps before this method returns
   */
  void submit(Request request, int timeoutMs, Consumer<Response> reply);

  /**
   * Starts a request about users, roles or logging in. Never blocks.
   *
   * @param timeoutMs as for {@link #submit(Request, int, Consumer)}
   * @param reply as for {@link #submit(Request, int, Consumer)}
   */
  default void submit(AccessRequest request, int timeoutMs, Consumer<AccessResponse> reply) {
    reply.accept(
        new AccessResponse.Refused(Failed.of(ErrorCode.NOT_SUPPORTED, "there are no users here")));
  }

  /** Whether clients must log in. */
  default boolean needsLogin() {
    return false;
  }
}
