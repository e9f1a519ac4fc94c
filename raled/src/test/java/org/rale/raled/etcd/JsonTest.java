package org.rale.raled.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** The JSON interface of etcd, byte by byte where clients rely on it. */
class JsonTest {
  private static final String HEADER =
      "\"header\":{\"cluster_id\":\"18446744073709551614\",\"member_id\":\"1\",\"revision\":\"%d\",\"raft_term\":\"3\"}";

  private final AtomicInteger overloaded = new AtomicInteger();
  private Failed failure;
  private final ScriptedServer server =
      new ScriptedServer((request, timeoutMs, reply) -> reply.accept(answer(request)));

  private Response answer(Request request) {
    if (failure != null) {
      return failure;
    }
    if (request instanceof Request.Read read && !read.local()) {
      return new Response.NestedTxn(17, new StepResult.Branch(/* succeeded= */ true, List.of()));
    }
    if (request instanceof Request.LeaseKeepAlive keepAlive) {
      if (overloaded.getAndDecrement() > 0) {
        return Failed.of(ErrorCode.OVERLOADED, "too much");
      }
      return keepAlive.lease() == 7
          ? new Response.LeaseKept(7, 30_000)
          : Failed.of(ErrorCode.LEASE_NOT_FOUND, "gone");
    }
    if (request instanceof Request.Change change
        && change.command() instanceof StoreCommand.LeaseGrant grant) {
      return new Response.LeaseGranted(21, grant.ttlMs());
    }
    throw new AssertionError(request);
  }

  @AfterEach
  void close() {
    server.close();
  }

  private static String header(int revision) {
    return HEADER.formatted(revision);
  }

  @Test
  void responseOmitsDefaultValuesAndEncodesInt64AsStrings() throws IOException {
    assertThat(server.post("/v3/cluster/member/list", "{}"))
        .isEqualTo(
            "200 {"
                + header(17)
                + ",\"members\":[{\"ID\":\"1\",\"name\":\"node1\",\"peerURLs\":[\"http://10.0.0.1:7401\"],"
                + "\"clientURLs\":[\"http://10.0.0.1:2379\"]}]}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"key\":\"YQ==\",\"sort_order\":\"DOWN\"}|invalid value \"DOWN\" for sort_order",
        "{\"new\":1,\"sortOrder\":\"DOWN\"}|invalid value \"DOWN\" for sort_order",
        "{\"key\":\"YQ==\"|Unexpected end-of-input at line 1 column 14",
        "{\"limit\":\"x\"}|invalid value \"x\" for limit"
      })
  void aRequestThatCannotBeReadIsRefusedWithTheReason(String body, String reason)
      throws IOException {
    assertThat(server.post("/v3/kv/range", body))
        .startsWith("400 {\"error\":\"the request can")
        .contains("t be read: " + reason.replace("\"", "\\\""))
        .endsWith("\"code\":3}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"TTL\":30}|30",
        "{\"TTL\":\"30\", \"nobodyKnows\": [1]}|30",
        "{\"TTL\":1}|2",
        "''|2",
        "{}|2"
      })
  void leaseGrantAcceptsQuotedNumbersUnknownFieldsOrAnEmptyBody(String body, String ttl)
      throws IOException {
    assertThat(server.post("/v3/lease/grant", body))
        .isEqualTo("200 {" + header(17) + ",\"ID\":\"21\",\"TTL\":\"" + ttl + "\"}");
  }

  @Test
  void getWithBodyLeavesTheConnectionUsable() throws IOException {
    String version = "{\"etcdserver\":\"3.5.0\",\"etcdcluster\":\"3.5.0\"}";
    assertThat(
            server.raw(
                "GET /version HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"
                    + ScriptedServer.request("GET /version", "")))
        .containsSubsequence("HTTP/1.1 200 OK", version, "HTTP/1.1 200 OK", version);
  }

  @Test
  void streamedMessageIsOneLineInOneHttpChunk() throws IOException {
    String alive = "{\"result\":{" + header(17) + ",\"ID\":\"7\",\"TTL\":\"30\"}}\n";
    assertThat(server.post("/v3/lease/keepalive", "{\"ID\":\"7\"}"))
        .isEqualTo("200 " + Integer.toHexString(alive.length()) + "\r\n" + alive + "\r\n0\r\n\r\n");
  }

  @Test
  void streamingCallAcceptsBodyWithZeroOrSeveralJsonRequests() throws IOException {
    assertThat(server.post("/v3/lease/keepalive", "{\"ID\":7}{\"ID\":8}\n{\"ID\":7}"))
        .containsSubsequence("\"ID\":\"7\",\"TTL\"", "\"ID\":\"8\"}", "\"ID\":\"7\",\"TTL\"");
    assertThat(server.post("/v3/lease/keepalive", "")).isEqualTo("200 0\r\n\r\n");
    assertThat(server.post("/v3/lease/keepalive", "{\"ID\":7}{")).startsWith("400 ");
  }

  @Test
  void keepAliveOfExpiredLeaseReturnsNoTtl() throws IOException {
    assertThat(server.post("/v3/lease/keepalive", "{\"ID\":8}"))
        .contains("{\"result\":{" + header(17) + ",\"ID\":\"8\"}}\n")
        .startsWith("200 ");
  }

  @Test
  void keepAliveIsRetriedWhileTheNodeIsOverloaded() throws IOException {
    overloaded.set(2);
    assertThat(server.post("/v3/lease/keepalive", "{\"ID\":7}")).contains("\"TTL\":\"30\"");
  }

  @Test
  void withoutLeaderOnlyIdempotentCallsGetRetryableStatus503() throws IOException {
    for (ErrorCode code :
        List.of(
            ErrorCode.NO_LEADER,
            ErrorCode.TIMEOUT,
            ErrorCode.UNKNOWN_OUTCOME,
            ErrorCode.SHUTTING_DOWN,
            ErrorCode.NOT_MEMBER)) {
      failure = Failed.of(code, "not now");
      assertThat(server.post("/v3/kv/put", "{\"key\":\"aw==\"}"))
          .startsWith("500 ")
          .endsWith("\"code\":14}");
      assertThat(server.post("/v3/lease/grant", "{}")).startsWith("500 ").endsWith("\"code\":14}");
      assertThat(server.post("/v3/kv/range", "{\"key\":\"aw==\"}"))
          .startsWith("503 ")
          .endsWith("\"code\":14}");
      assertThat(server.post("/v3/lease/keepalive", "{\"ID\":7}"))
          .startsWith("503 {\"error\":{\"grpc_code\":14,");
    }
  }

  private static String keptAlive(String path, String userAgent) {
    return "POST %s HTTP/1.1\r\nHost: x\r\nuser-agent: %s\r\nContent-Length: 8\r\n\r\n{\"ID\":7}"
        .formatted(path, userAgent);
  }

  @Test
  void errorReplyHasGzipEncodingOnlyForPatroniAndOnlyIfUnavailable() throws IOException {
    String patroni = "Patroni/3.0.2 Python/3.11.2 Linux";
    failure = Failed.of(ErrorCode.NO_LEADER, "none");
    assertThat(server.raw(keptAlive("/v3/lease/keepalive", patroni)))
        .contains(
            "content-encoding: gzip", "content-length: ", "connection: close", "\"grpc_code\":14");
    assertThat(server.raw(keptAlive("/v3/lease/keepalive", "curl/8.0")))
        .contains("connection: close", "\"grpc_code\":14")
        .doesNotContain("gzip");
    failure = Failed.of(ErrorCode.LEASE_NOT_FOUND, "gone");
    assertThat(
            server.raw(
                keptAlive("/v3/lease/revoke", patroni)
                    + ScriptedServer.request("GET /version", "")))
        .startsWith("HTTP/1.1 404 ")
        .doesNotContain("gzip");
  }

  @Test
  void writeInFlightAtShutdownGetsAnError() throws Exception {
    CompletableFuture<Request> submitted = new CompletableFuture<>();
    try (ScriptedServer silent =
            new ScriptedServer((request, timeoutMs, reply) -> {
              if (request instanceof Request.Change) {
                submitted.complete(request);
              }
            });
        Socket client = new Socket(InetAddress.getLoopbackAddress(), silent.port())) {
      client.getOutputStream().write(keptAlive("/v3/lease/revoke", "curl/8.0").getBytes(UTF_8));
      submitted.get(20, TimeUnit.SECONDS);

      silent.dropJson();

      assertThat(new String(client.getInputStream().readAllBytes(), UTF_8))
          .startsWith("HTTP/1.1 500 ")
          .endsWith("\"etcdserver: server stopped\",\"code\":14}");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "POST /v3/lease/grant|{|400|\"code\":3",
        "POST /v3/lease/grant|{\"TTL\":\"x\"}|400|\"code\":3",
        "POST /v3/lease/grant|{\"TTL\":9000000001}|400|{\"error\":\"etcdserver: too large lease"
            + " TTL\",\"message\":\"etcdserver: too large lease TTL\",\"code\":11}",
        "POST /v3/lease/grant|{\"ID\":5}|501|\"code\":12",
        "POST /v3/cluster/member/add|{}|501|ralectrl ADD",
        "POST /v3/auth/enable|{}|412|in raled.conf of each node",
        "POST /v3/auth/authenticate|{}|412|etcdserver: authentication is not enabled",
        "POST /v3/nothing|{}|404|Not Found",
        "GET /v3/lease/grant|{}|405|Method Not Allowed",
        "POST /version|{}|405|Method Not Allowed",
        "NONSENSE|{}|400|Bad Request"
      })
  void errorsHaveTheirHttpStatus(String line, String body, String status, String text)
      throws IOException {
    assertThat(server.raw(ScriptedServer.request(line, body)))
        .startsWith("HTTP/1.1 " + status + " ")
        .contains(text);
  }

  @Test
  void fullStoreReturnsEtcdsDatabaseSpaceExceededError() throws IOException {
    failure = Failed.of(ErrorCode.STORE_FULL, "full");
    assertThat(server.post("/v3/lease/grant", "{}"))
        .isEqualTo(
            "429 {\"error\":\"etcdserver: mvcc: database space exceeded\","
                + "\"message\":\"etcdserver: mvcc: database space exceeded\",\"code\":8}");
  }

  @Test
  void aRequestThatIsTooLongIsRefused() throws IOException {
    assertThat(server.post("/v3/lease/grant", " ".repeat(4 << 20)))
        .startsWith("400 ")
        .contains("etcdserver: request is too large");
  }

  @Test
  void healthRequiresALinearizableRead() throws IOException {
    String ask = ScriptedServer.request("GET /health", "");
    assertThat(server.raw(ask)).startsWith("HTTP/1.1 200 ").endsWith("{\"health\":\"true\"}");
    failure = Failed.of(ErrorCode.NO_LEADER, "none");
    assertThat(server.raw(ask)).startsWith("HTTP/1.1 503 ").endsWith("{\"health\":\"false\"}");
  }

  @Test
  void aServerThatStopsRefusesNewRequests() throws IOException {
    server.beginStop();
    assertThat(server.post("/v3/cluster/member/list", "{}"))
        .startsWith("503 ")
        .contains("server stopped");
  }
}
