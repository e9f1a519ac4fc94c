package org.rale.raled.monitoring;

import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.protocol.ParsedLine;
import org.rale.raled.http.Answer;
import org.rale.raled.http.Route;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Carries out the requests of {@code /api/v1} that change the cluster. Only those of administrators
 * may get here.
 */
final class Management {
  /** A node that is added has to copy all data first. */
  private static final int PATIENCE_MS = 30_000;

  /** Far more than the members of an ADD take. */
  private static final int MAX_BODY_BYTES = 8 << 10;

  private final MonitoredNode node;
  private final CommandParser parser = new CommandParser(MAX_BODY_BYTES);

  Management(MonitoredNode node) {
    this.node = node;
  }

  /**
   * The change that is behind a path, or null.
   *
   * @param name the path without {@link RestApi#PATH}
   */
  @Nullable Route route(String name) {
    return switch (name) {
      case "nodes" -> Route.post(this::add);
      case "election/trigger" -> post(new Request.Transfer(node.view().self().nodeId()));
      case "leader/step-down" -> post(new Request.Transfer(0));
      case "shutdown" -> post(new Request.Stop());
      default ->
          name.startsWith(RestApi.NODE)
              ? new Route(
                  List.of(HttpMethod.DELETE),
                  (request, answer) ->
                      parse(
                          "REMOVE " + name.substring(RestApi.NODE.length()),
                          Request.Remove.class,
                          answer))
              : null;
    };
  }

  private Route post(Request change) {
    return Route.post((request, answer) -> submit(change, PATIENCE_MS, answer));
  }

  private void add(FullHttpRequest request, Answer answer) {
    String body =
        request.content().readableBytes() > MAX_BODY_BYTES
            ? ""
            : request
                .content()
                .toString(StandardCharsets.UTF_8)
                .replaceAll("[\r\n\uFEFF]", " ")
                .strip();
    if (body.matches("\\{\\s*\".*")) {
      parse("{\"command\":\"ADD\"," + body.substring(1), Request.Add.class, answer);
    } else {
      reply(answer, noNode());
    }
  }

  private void parse(String line, Class<? extends Request> kind, Answer answer) {
    ParsedLine parsed = parser.parse(line.getBytes(StandardCharsets.UTF_8));
    if (parsed instanceof ParsedLine.Parsed change && kind.isInstance(change.request())) {
      submit(change.request(), change.timeoutMs().orElse(PATIENCE_MS), answer);
    } else {
      reply(answer, parsed instanceof ParsedLine.Rejected rejected ? rejected.failure() : noNode());
    }
  }

  private static Failed noNode() {
    return Failed.of(
        ErrorCode.BAD_REQUEST,
        "the request describes no node",
        "send a JSON object with node_id, name, ip, rale_port and dstore_port");
  }

  private void submit(Request change, int timeoutMs, Answer answer) {
    node.submit(
        change,
        timeoutMs,
        response -> NodeQuery.execute(answer.loop(), () -> reply(answer, response)));
  }

  private static void reply(Answer answer, Response response) {
    RestApi.answer(
        answer,
        response instanceof Failed failed ? status(failed.code()) : HttpResponseStatus.OK,
        response);
  }

  private static HttpResponseStatus status(ErrorCode code) {
    return switch (code) {
      case BAD_REQUEST -> HttpResponseStatus.BAD_REQUEST;
      case MEMBERSHIP_REFUSED -> HttpResponseStatus.CONFLICT;
      default -> HttpResponseStatus.SERVICE_UNAVAILABLE;
    };
  }
}
