package org.rale.raled.monitoring;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.Form;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.http.Answer;
import org.rale.raled.http.Route;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Answers {@code /api/v1}, the REST interface of the C project RALE, with the replies of the JSON
 * protocol. It refuses all changes: those of administrators go to {@link Management}.
 */
final class RestApi {
  static final String PATH = "/api/v1/";

  static final String NODE = "nodes/";

  private final Probes probes;

  RestApi(Probes probes) {
    this.probes = probes;
  }

  /**
   * What is behind a path, or null.
   *
   * @param name the path without {@link #PATH}
   */
  @Nullable Route route(String name) {
    return switch (name) {
      case "status" -> Route.get((request, answer) -> ask(answer, new Request.Status()));
      case "health" ->
          Route.get(
              (request, answer) ->
                  probes.read(answer.loop(), response -> answer(answer, response)));
      case "nodes" ->
          readable(
              HttpMethod.POST,
              "ralectrl ADD ID NAME IP RALE_PORT DSTORE_PORT",
              (request, answer) -> nodes(answer, node -> true));
      case "election/trigger" -> refused("ralectrl TRANSFER ID");
      case "leader/step-down" -> refused("ralectrl TRANSFER");
      case "shutdown" -> refused("ralectrl STOP --config FILE, on the machine of the node");
      default -> name.startsWith(NODE) ? node(name.substring(NODE.length())) : null;
    };
  }

  private Route node(String id) {
    return readable(
        HttpMethod.DELETE,
        "ralectrl REMOVE ID",
        (request, answer) -> nodes(answer, node -> Integer.toString(node.id()).equals(id)));
  }

  private void nodes(Answer answer, Predicate<NodeInfo> wanted) {
    probes.ask(
        answer.loop(),
        new Request.ListNodes(),
        response -> {
          if (!(response instanceof Response.Nodes all)) {
            answer(answer, response);
            return;
          }
          List<NodeInfo> found = all.nodes().stream().filter(wanted).toList();
          if (found.isEmpty() && !all.nodes().isEmpty()) {
            Failed missing =
                Failed.of(
                    ErrorCode.BAD_REQUEST,
                    "the cluster has no node of this id",
                    "GET /api/v1/nodes has all");
            answer(answer, HttpResponseStatus.NOT_FOUND, missing);
          } else {
            answer(answer, new Response.Nodes(found));
          }
        });
  }

  private void ask(Answer answer, Request request) {
    probes.ask(answer.loop(), request, response -> answer(answer, response));
  }

  /**
   * @param change the other method that the path has, which is refused
   * @param command does the same
   */
  private static Route readable(HttpMethod change, String command, Route.Endpoint read) {
    return new Route(
        List.of(HttpMethod.GET, change),
        (request, answer) -> {
          if (request.method().equals(change)) {
            refuse(command, answer);
          } else {
            read.serve(request, answer);
          }
        });
  }

  private static Route refused(String command) {
    return Route.post((request, answer) -> refuse(command, answer));
  }

  private static void refuse(String command, Answer answer) {
    Failed refusal =
        Failed.of(
            ErrorCode.FORBIDDEN,
            "only an administrator manages nodes over HTTP, and only with require_auth",
            "use " + command);
    answer(answer, HttpResponseStatus.FORBIDDEN, refusal);
  }

  private static void answer(Answer answer, Response response) {
    answer(
        answer,
        response instanceof Failed ? HttpResponseStatus.SERVICE_UNAVAILABLE : HttpResponseStatus.OK,
        response);
  }

  static void answer(Answer answer, HttpResponseStatus status, Response response) {
    byte[] json = ReplyRenderer.render(new Form.Json(null, null), response);
    answer.whole(status, Answer.JSON, Unpooled.wrappedBuffer(json, new byte[] {'\n'}));
  }
}
