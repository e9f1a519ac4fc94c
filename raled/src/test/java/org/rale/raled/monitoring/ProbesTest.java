package org.rale.raled.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.raled.http.HttpPort;
import org.rale.raled.session.TestSessions;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.request.Response.Field;

/** The responses of the health probes and the REST API, tested without a socket. */
class ProbesTest {
  private final FakeNode node = new FakeNode();
  private final Monitoring monitoring = new Monitoring(node, caller -> true);

  private final HttpPort port =
      new HttpPort(
          monitoring::route,
          new HttpPort.BodyLimit(1_000, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE, () -> "{}"),
          (connection, received) -> received.release());

  private static EmbeddedChannel send(HttpPort port, String line) {
    EmbeddedChannel connection = new EmbeddedChannel();
    TestSessions.http(connection);
    port.accept(connection);
    String request = line + " HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n";
    connection.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
    return connection;
  }

  /** Returns the status code and the body. */
  private static String answer(EmbeddedChannel connection) {
    connection.runPendingTasks();
    StringBuilder text = new StringBuilder();
    for (ByteBuf part = connection.readOutbound(); part != null; part = connection.readOutbound()) {
      text.append(part.toString(StandardCharsets.UTF_8));
      part.release();
    }
    connection.finishAndReleaseAll();
    String whole = text.toString();
    assertThat(whole).doesNotContainIgnoringCase("access-control-");
    return whole.isEmpty()
        ? ""
        : whole.split(" ", 3)[1] + " " + whole.substring(whole.indexOf("\r\n\r\n") + 4).strip();
  }

  private String ask(String line) {
    return answer(send(port, line));
  }

  private void status(Field... fields) {
    node.answers = request -> new Response.StatusReport(List.of(fields));
  }

  @Test
  void aNodeIsReadyWhenItsStateIsOk() {
    status(Field.of("state", "ok"));
    assertThat(ask("GET /ready")).isEqualTo("200 ready");
    assertThat(ask("HEAD /ready")).isEqualTo("200 ");
  }

  @Test
  void readyProbeReturns503WithTheProblemOrStateIfNotReady() {
    status(Field.of("state", "no_leader"), Field.of("problem", "no quorum: start node 2"));
    assertThat(ask("GET /ready")).isEqualTo("503 no quorum: start node 2");
    status(Field.of("state", "stopping"));
    assertThat(ask("GET /ready")).isEqualTo("503 stopping");
  }

  @Test
  void leaderProbeReturns200OnTheLeaderAnd503Otherwise() {
    assertThat(ask("GET /leader")).isEqualTo("200 node 1 leads in term 3");
    node.leader = 2;
    assertThat(ask("GET /leader")).isEqualTo("503 node 2 leads in term 3");
    node.leader = -1;
    assertThat(ask("GET /leader")).isEqualTo("503 no leader is known");
  }

  @Test
  void leaderProbeReturns503IfNoMajorityConfirmsTheLeader() {
    node.answers = request -> Failed.of(ErrorCode.TIMEOUT, "no majority");
    assertThat(ask("GET /leader")).isEqualTo("503 no majority");
  }

  @Test
  void leaderCheckFailsIfTheTermChangesMeanwhile() {
    node.answers =
        request -> {
          node.term = 5;
          return new Response.Pong();
        };
    assertThat(ask("GET /leader")).isEqualTo("503 an election took place during the check");
  }

  @Test
  void hungNodeGives503AfterTheTimeout() {
    node.answers = null;
    for (String path : List.of("/ready", "/leader", "/api/v1/status")) {
      EmbeddedChannel connection = send(port, "GET " + path);
      assertThat(connection.<Object>readOutbound()).isNull();
      connection.advanceTimeBy(3, TimeUnit.SECONDS);
      connection.runScheduledPendingTasks();
      assertThat(answer(connection)).startsWith("503 ").contains("the node does not answer");
    }
  }

  @Test
  void httpStatusAndHealthEndpointsReturnJsonProtocolReplies() {
    status(Field.of("node_id", 1));
    assertThat(ask("GET /api/v1/status")).isEqualTo("200 {\"status\":\"ok\",\"node_id\":1}");
    assertThat(ask("GET /api/v1/health")).isEqualTo("200 {\"status\":\"ok\",\"message\":\"PONG\"}");
    assertThat(ask("GET /api/v1/other")).isEqualTo("404 Not Found");
  }

  @Test
  void requestForOneNodeReturnsAListOfOneOr404IfUnknown() {
    node.answers = request -> new Response.Nodes(List.of(nodeInfo(1), nodeInfo(2)));
    assertThat(ask("GET /api/v1/nodes")).startsWith("200 ").contains("\"id\":1,", "\"id\":2,");
    assertThat(ask("GET /api/v1/nodes/2"))
        .startsWith("200 {\"status\":\"ok\",\"nodes\":[{\"id\":2,")
        .doesNotContain("\"id\":1,");
    assertThat(ask("GET /api/v1/nodes/3")).startsWith("404 ").contains("no node with this id");
  }

  private static NodeInfo nodeInfo(int id) {
    return new NodeInfo(
        id,
        "node" + id,
        "10.0.0." + id,
        7400,
        7401,
        "follower",
        true,
        0,
        false,
        PathInfo.NOTHING,
        NodeInfo.UNKNOWN,
        NodeInfo.UNKNOWN);
  }

  @ParameterizedTest
  @CsvSource({
    "POST /api/v1/nodes, ralectrl ADD",
    "DELETE /api/v1/nodes/2, ralectrl REMOVE",
    "POST /api/v1/election/trigger, ralectrl TRANSFER",
    "POST /api/v1/leader/step-down, ralectrl TRANSFER",
    "POST /api/v1/shutdown, ralectrl STOP"
  })
  void mutatingApiRequestGets403WithTheEquivalentRalectrlCommand(String line, String command) {
    node.answers =
        request -> {
          throw new AssertionError("the node was asked for " + request);
        };
    assertThat(ask(line)).startsWith("403 ").contains("\"code\":\"FORBIDDEN\"", command);
  }

  @Test
  void startingNodeAnswersProbesWith503AndClosesVersionAndMetricsRequests() {
    boolean[] over = new boolean[1];
    HttpPort starting =
        StartupRoutes.port(
            () -> Failed.of(ErrorCode.SHUTTING_DOWN, "node 1 is starting"), () -> over[0]);
    assertThat(answer(send(starting, "GET /ready"))).isEqualTo("503 node 1 is starting");
    assertThat(answer(send(starting, "GET /leader"))).isEqualTo("503 node 1 is starting");
    assertThat(answer(send(starting, "GET /health"))).isEqualTo("503 {\"health\":\"false\"}");
    assertThat(answer(send(starting, "POST /v3/kv/range")))
        .startsWith("503 ")
        .contains("\"code\":14");
    for (String line : List.of("GET /version", "GET /metrics")) {
      EmbeddedChannel connection = send(starting, line);
      assertThat(connection.isOpen()).isFalse();
      assertThat(answer(connection)).isEmpty();
    }
    over[0] = true;
    assertThat(send(starting, "GET /ready").isOpen()).isFalse();
  }
}
