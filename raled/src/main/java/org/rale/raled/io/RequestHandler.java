package org.rale.raled.io;

import java.util.function.Consumer;
import org.rale.request.Request;
import org.rale.request.Response;

/** Carries out requests without checking rights or limits. The node implements this. */
@FunctionalInterface
public interface RequestHandler {

  /**
   * Starts a request. Never blocks.
   *
   * @param timeoutMs after this time, the reply is a timeout error
   * @param reply called once, on any thread, perhaps before this method returns
   */
  void submit(Request request, int timeoutMs, Consumer<Response> reply);
}
