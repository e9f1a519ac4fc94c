package org.rale.client.connection;

import java.util.ArrayList;
import java.util.List;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.settings.BadValueException;

/**
 * The reply of a server.
 *
 * @param json the reply as received, without the line end
 */
public record ServerReply(Response response, String json) {

  /**
   * Returns the response as the type that belongs to the request.
   *
   * @throws Failure if it has another type: the server has mixed up its replies
   */
  public <R extends Response> R as(Class<R> type) throws Failure {
    if (!type.isInstance(response)) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "the server's reply does not match the request",
          List.of("Reply: " + json),
          null);
    }
    return type.cast(response);
  }

  /** Returns the servers that this refusal recommends. */
  List<ServerAddress> recommended() {
    List<ServerAddress> servers = new ArrayList<>();
    for (String address : ((Response.Failed) response).servers()) {
      try {
        servers.add(ServerAddress.parse(address));
      } catch (BadValueException _) {
        // The refusal itself is reported anyway.
      }
    }
    return servers;
  }
}
