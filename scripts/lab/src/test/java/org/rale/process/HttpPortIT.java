package org.rale.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The port for clients of etcd, as Patroni uses it. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Order(1)
class HttpPortIT {
  private static final String MEMBERS = "/v3/cluster/member/list";
  private static final int TTL_S = 10;
  private static final int RENEWAL_PERIOD_MS = 100;

  @TempDir Path home;

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Until.PATIENCE)
          .build();

  private static HttpRequest.Builder request(Daemon node, String path) {
    return HttpRequest.newBuilder(URI.create("http://" + node.httpAddress() + path))
        .timeout(Until.PATIENCE);
  }

  private HttpResponse<String> post(Daemon node, String path, String body) throws Exception {
    return client.send(
        request(node, path).POST(BodyPublishers.ofString(body)).build(), BodyHandlers.ofString());
  }

  private int health(Daemon node) throws Exception {
    return client.send(request(node, "/health").build(), BodyHandlers.ofString()).statusCode();
  }

  private Cluster formed() throws IOException {
    Cluster cluster = Cluster.of(home);
    for (Daemon node : cluster.nodes) {
      node.http().set("communication_timeout", "5");
    }
    return cluster.form();
  }

  private String grant(Daemon node) throws Exception {
    String answer = post(node, "/v3/lease/grant", "{\"TTL\":" + TTL_S + "}").body();
    assertThat(answer).contains("\"TTL\":\"" + TTL_S + "\"");
    return answer.replaceAll(".*\"ID\":\"(\\d+)\".*", "$1");
  }

  @Test
  @Tag("release")
  void everyNodeListsTheClientUrlOfEachMember() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      for (Daemon node : cluster.nodes) {
        node.http();
      }
      cluster.node(3).set("http_ip", "127.0.0.3");
      cluster.form();
      String urls =
          cluster.nodes.stream()
              .map(node -> "[\"http://" + node.httpAddress() + "\"]")
              .collect(Collectors.joining(" "));
      for (Daemon node : cluster.nodes) {
        Until.holds(
            "node " + node.id + " knows all ports",
            () ->
                post(node, MEMBERS, "{}")
                    .body()
                    .replaceAll(".*?\"clientURLs\":(\\[[^]]*])[^\\[]*", "$1 ")
                    .strip()
                    .equals(urls));
      }
    }
  }

  @Test
  @Tag("release")
  void memberListUrlsUseHttpOrHttpsToMatchTheRequest() throws Exception {
    Path ca = Certificates.ofThreeNodes(home.resolve("ca"));
    try (Daemon node = new Daemon(Files.createDirectory(home.resolve("node")), 1)) {
      node.http().tls(ca).set("allow_plain", "true").overSocket().start();
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      String secure = "https://" + node.httpAddress();

      assertThat(post(node, MEMBERS, "{}").body()).contains("http://" + node.httpAddress());
      Https https = new Https(node, ca);
      assertThat(https.send("POST " + MEMBERS, "{}", "Host: " + node.httpAddress()))
          .contains(secure);
      assertThat(https.call("/etcdserverpb.Cluster/MemberList")).contains(secure);
    }
  }

  @Test
  @Tag("release")
  void leaseKeepAliveSurvivesLeaderCrashWithOnlyRetryableErrors() throws Exception {
    try (Cluster cluster = formed()) {
      Daemon asked = cluster.follower();
      Daemon leader = cluster.leader();
      String lease = grant(asked);
      leader.kill9();
      long end = System.nanoTime() + Duration.ofSeconds(2L * TTL_S).toNanos();
      int kept = 0;
      while (System.nanoTime() < end) {
        HttpResponse<String> answer =
            post(asked, "/v3/lease/keepalive", "{\"ID\":\"" + lease + "\"}");
        if (answer.statusCode() == 200) {
          assertThat(answer.body()).contains("\"TTL\":\"" + TTL_S + "\"");
          kept++;
        } else { // After this one a client asks again.
          assertThat(answer.body()).contains("\"grpc_code\":14");
        }
        Thread.sleep(RENEWAL_PERIOD_MS);
      }
      assertThat(kept).isPositive();
      assertThat(post(asked, "/v3/lease/revoke", "{\"ID\":" + lease + "}").statusCode())
          .isEqualTo(200);
      assertThat(post(asked, "/v3/lease/keepalive", "{\"ID\":" + lease + "}").body())
          .contains("\"ID\":\"" + lease + "\"}")
          .doesNotContain("TTL");
    }
  }

  @Test
  void putWithCrossSiteOriginHeaderIsRefusedWith403() throws Exception {
    try (Daemon node = new Daemon(home, 1).http().start()) {
      HttpResponse<String> answer =
          client.send(
              request(node, "/v3/kv/put")
                  .header("Origin", "https://example.com")
                  .header("Content-Type", "text/plain")
                  .POST(BodyPublishers.ofString("{\"key\":\"YQ==\",\"value\":\"YQ==\"}"))
                  .build(),
              BodyHandlers.ofString());
      assertThat(answer.statusCode()).isEqualTo(403);
      assertThat(answer.body()).contains("Cross-site requests may not make changes");
    }
  }

  @Test
  @Tag("release")
  void nodeWithoutQuorumIsUnhealthyAndListsMembersButGrantsNoLease() throws Exception {
    try (Cluster cluster = formed()) {
      Daemon left = cluster.follower();
      assertThat(health(left)).isEqualTo(200);
      for (Daemon node : cluster.nodes) {
        if (node != left) {
          node.kill9();
        }
      }
      Until.holds("nobody leads", () -> left.says("leader_id", "-1"));
      assertThat(health(left)).isEqualTo(503);
      assertThat(post(left, MEMBERS, "{}").body()).contains("\"members\":[");
      assertThat(post(left, "/v3/lease/grant", "{\"TTL\":30}").body()).endsWith("\"code\":14}");
    }
  }

  @Test
  void httpPortInUseFailsStartAndCheck() throws Exception {
    try (Daemon one = new Daemon(home, 1).http().start();
        Daemon other = new Daemon(home, 2).set("http_port", "" + one.httpPort)) {
      assertThat(other.launch().exitCode()).isEqualTo(1);
      assertThat(other.log())
          .contains("could not listen on 127.0.0.1 port " + one.httpPort + "/tcp")
          .contains("Set http_port or http_ip");
      assertThat(other.launch("--check").exitCode()).isEqualTo(1);
    }
  }

  @Test
  void httpConnectionLimitDoesNotAffectTheDstorePort() throws Exception {
    try (Daemon node = new Daemon(home, 1).http().set("max_connections", "2").start();
        Socket first = new Socket(InetAddress.getLoopbackAddress(), node.httpPort);
        Socket second = new Socket(InetAddress.getLoopbackAddress(), node.httpPort);
        Socket third = new Socket(InetAddress.getLoopbackAddress(), node.httpPort)) {
      assertThat(third.getInputStream().read()).isEqualTo(-1);
      for (Socket served : List.of(first, second)) {
        served.getOutputStream().write("GET /version HTTP/1.1\r\n\r\n".getBytes(US_ASCII));
        assertThat(served.getInputStream().read()).isEqualTo('H');
      }
      assertThat(node.ask("PING")).isEqualTo("OK: PONG");
    }
  }

  @Test
  void grpcIsNotLoadedWithoutHttpPort() throws Exception {
    Path classes = home.resolve("classes");
    try (Daemon node = new Daemon(home, 1).option("-Xlog:class+load:file=" + classes).start()) {
      assertThat(node.ask("PING")).isEqualTo("OK: PONG");
      assertThat(Files.readString(classes))
          .contains("org.rale.raled.DaemonNode")
          .doesNotContain("io.grpc.")
          .doesNotContain("com.google.protobuf.")
          .doesNotContain("org.rale.raled.etcd.");
    }
  }
}
