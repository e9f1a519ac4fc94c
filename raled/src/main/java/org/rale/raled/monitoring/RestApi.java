package org.rale.raled.monitoring;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.protocol.Form;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.http.JsonInput;
import org.rale.raled.http.Route;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves {@code /api/v1}, the REST interface of the C project RALE, with the replies of the JSON
 * protocol.
 */
final class RestApi {
  static final String PATH = "/api/v1/";
  private static final String NODE = PATH + "nodes/";

  /** Long enough for an added node to copy the data. */
  private static final int CHANGE_TIMEOUT_MS = 30_000;

  /** Far more than the members of an ADD take. */
  private static final int MAX_BODY_BYTES = 8 << 10;

  private static final Failed NOT_A_NODE =
      Failed.of(
          ErrorCode.BAD_REQUEST,
          "the request describes no node",
          "send a JSON object with node_id, name, ip, rale_port and dstore_port");

  /**
   * @param command does the same, for callers that may not use the endpoint
   */
  private record Change(HttpMethod method, String command, Route.Endpoint endpoint) {}

  private final MonitoredNode node;
  private final Probes probes;
  private final CommandParser parser = new CommandParser(MAX_BODY_BYTES);

  RestApi(MonitoredNode node, Probes probes) {
    this.node = node;
    this.probes = probes;
  }

  /** The route of a path for all callers, or null. It refuses changes. */
  @Nullable Route route(String path) {
    Route.Endpoint read = read(path);
    Change change = change(path);
    if (change == null) {
      return read == null ? null : Route.get(read);
    }
    return new Route(
        read == null ? List.of(change.method) : List.of(HttpMethod.GET, change.method),
        (request, answer) -> {
          if (read == null || request.method().equals(change.method)) {
            Failed refusal =
                Failed.of(
                    ErrorCode.FORBIDDEN,
                    "only an administrator manages nodes over HTTP, and only with require_auth",
                    "use " + change.command);
            reply(answer, HttpResponseStatus.FORBIDDEN, refusal);
          } else {
            read.serve(request, answer);
          }
        });
  }

  /** The route that changes the cluster, or null. Only administrators may reach it. */
  @Nullable Route management(String path) {
    Change change = change(path);
    return change == null ? null : new Route(List.of(change.method), change.endpoint);
  }

  private Route.@Nullable Endpoint read(String path) {
    return switch (path) {
      case PATH + "status" ->
          (_, answer) ->
              probes.ask(answer.session(), new Request.Status(), status -> reply(answer, status));
      case PATH + "health" ->
          (_, answer) -> probes.read(answer.session(), health -> reply(answer, health));
      case PATH + "nodes" -> (_, answer) -> nodes(answer, _ -> true);
      default ->
          path.startsWith(NODE)
              ? (_, answer) -> nodes(answer, member -> path.equals(NODE + member.id()))
              : null;
    };
  }

  private @Nullable Change change(String path) {
    return switch (path) {
      case PATH + "nodes" ->
          new Change(HttpMethod.POST, "ralectrl ADD ID NAME IP RALE_PORT DSTORE_PORT", this::add);
      case PATH + "election/trigger" ->
          post("ralectrl TRANSFER ID", new Request.Transfer(node.view().self().nodeId()));
      case PATH + "leader/step-down" -> post("ralectrl TRANSFER", new Request.Transfer(0));
      case PATH + "shutdown" ->
          post("ralectrl STOP --config FILE, on the machine of the node", new Request.Stop());
      default ->
          path.startsWith(NODE)
              ? new Change(
                  HttpMethod.DELETE,
                  "ralectrl REMOVE ID",
                  (_, answer) ->
                      submit(
                          "REMOVE " + path.substring(NODE.length()), Request.Remove.class, answer))
              : null;
    };
  }

  private Change post(String command, Request change) {
    return new Change(
        HttpMethod.POST, command, (_, answer) -> submit(change, CHANGE_TIMEOUT_MS, answer));
  }

  private void nodes(HttpResponder answer, Predicate<NodeInfo> wanted) {
    probes.ask(
        answer.session(),
        new Request.ListNodes(),
        response -> {
          if (!(response instanceof Response.Nodes all)) {
            reply(answer, response);
            return;
          }
          List<NodeInfo> found = all.nodes().stream().filter(wanted).toList();
          if (found.isEmpty() && !all.nodes().isEmpty()) {
            Failed missing =
                Failed.of(
                    ErrorCode.BAD_REQUEST,
                    "the cluster has no node with this id",
                    "GET /api/v1/nodes lists all nodes");
            reply(answer, HttpResponseStatus.NOT_FOUND, missing);
          } else {
            reply(answer, new Response.Nodes(found));
          }
        });
  }

  private void add(FullHttpRequest request, HttpResponder answer) {
    Optional<ObjectNode> body =
        request.content().readableBytes() > MAX_BODY_BYTES
            ? Optional.empty()
            : JsonInput.object(request.content().toString(StandardCharsets.UTF_8));
    if (body.isEmpty() || body.get().isEmpty() || body.get().has("command")) {
      reply(answer, NOT_A_NODE);
    } else {
      submit(body.get().put("command", "ADD").toString(), Request.Add.class, answer);
    }
  }

  private void submit(String line, Class<? extends Request> kind, HttpResponder answer) {
    ParsedLine parsed = parser.parse(line.getBytes(StandardCharsets.UTF_8));
    if (parsed instanceof ParsedLine.Parsed change && kind.isInstance(change.request())) {
      submit(change.request(), change.timeoutMs().orElse(CHANGE_TIMEOUT_MS), answer);
    } else {
      reply(
          answer, parsed instanceof ParsedLine.Rejected rejected ? rejected.failure() : NOT_A_NODE);
    }
  }

  private void submit(Request change, int timeoutMs, HttpResponder answer) {
    node.submit(
        change, timeoutMs, response -> answer.session().execute(() -> reply(answer, response)));
  }

  private static void reply(HttpResponder answer, Response response) {
    reply(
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

  private static void reply(HttpResponder answer, HttpResponseStatus status, Response response) {
    byte[] json = ReplyRenderer.render(new Form.Json(null, null), response);
    answer.whole(status, HttpResponder.JSON, Unpooled.wrappedBuffer(json, new byte[] {'\n'}));
  }
}
