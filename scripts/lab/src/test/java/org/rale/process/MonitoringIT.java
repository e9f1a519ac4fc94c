package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Health probes and metrics during changes of the leader. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MonitoringIT {
  @TempDir Path home;

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Until.PATIENCE)
          .build();

  private static HttpRequest request(Daemon node, String path) {
    return HttpRequest.newBuilder(URI.create("http://" + node.httpAddress() + path))
        .timeout(Until.PATIENCE)
        .build();
  }

  private HttpResponse<String> get(Daemon node, String path) throws Exception {
    return client.send(request(node, path), BodyHandlers.ofString());
  }

  private boolean leads(Daemon node) throws Exception {
    return get(node, "/leader").statusCode() == 200;
  }

  private Cluster formed() throws IOException {
    Cluster cluster = Cluster.of(home);
    for (Daemon node : cluster.nodes) {
      node.http();
    }
    return cluster.form().whole();
  }

  private static List<Daemon> others(Cluster cluster, Daemon node) {
    return cluster.nodes.stream().filter(other -> other != node).toList();
  }

  /** The one of these nodes that says that it leads. */
  private Daemon newLeader(List<Daemon> nodes) {
    Daemon[] found = new Daemon[1];
    Until.holds(
        "one of the others leads",
        () -> {
          for (Daemon node : nodes) {
            found[0] = leads(node) ? node : found[0];
          }
          return found[0] != null;
        });
    return found[0];
  }

  /** Returns the status and the body. Each user's password is "a-long-password". */
  private String send(Daemon node, String user, String method, String name, String body)
      throws Exception {
    byte[] login = (user + ":a-long-password").getBytes(StandardCharsets.UTF_8);
    HttpResponse<String> answer =
        client.send(
            HttpRequest.newBuilder(request(node, "/api/v1/" + name), (header, value) -> true)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                .build(),
            BodyHandlers.ofString());
    return answer.statusCode() + " " + answer.body();
  }

  @Test
  void onlyAnAdministratorManagesNodesOverHttpAndOnlyWithRequireAuth() throws Exception {
    try (Daemon one =
            new Daemon(home, 1)
                .http()
                .overSocket()
                .set("require_auth", "true")
                .fastHashes()
                .start();
        Daemon open = new Daemon(home, 2).http().start()) {
      for (String line :
          List.of(
              "ADD " + one.words(),
              "USER ADD alice a-long-password",
              "USER GRANT alice admin",
              "USER ADD bob a-long-password")) {
        assertThat(one.ask(line)).startsWith("OK");
      }
      String two =
          open.addRequest(Until.PATIENCE).replace("\"command\":\"ADD\",", "").replace(",", ",\r\n");
      for (String name : List.of("nodes", "election/trigger", "leader/step-down", "shutdown")) {
        assertThat(send(one, "bob", "POST", name, two)).startsWith("403 ");
      }
      assertThat(send(one, "bob", "DELETE", "nodes/1", "")).startsWith("403 ");
      assertThat(send(one, "nobody", "POST", "shutdown", "")).startsWith("401 ");
      for (String body : List.of("", "{}", "{\"node_id\":2}", "{\"command\":\"STOP\"}")) {
        assertThat(send(one, "alice", "POST", "nodes", body)).startsWith("400 ");
      }
      assertThat(send(one, "alice", "DELETE", "nodes/x", "")).startsWith("400 ");
      assertThat(send(one, "alice", "DELETE", "nodes/1", "")).startsWith("409 ");

      assertThat(send(one, "alice", "POST", "nodes", two)).startsWith("200 ");
      assertThat(send(one, "alice", "GET", "nodes/2", "")).startsWith("200 ");
      assertThat(send(open, "alice", "POST", "shutdown", "")).startsWith("403 ");
      Until.holds(
          "node 2 takes over",
          () -> send(one, "alice", "POST", "leader/step-down", "").contains("\"leader_id\":2"));
      Until.holds(
          "node 1 takes over",
          () -> send(one, "alice", "POST", "election/trigger", "").contains("\"leader_id\":1"));
      assertThat(send(one, "alice", "DELETE", "nodes/2", "")).startsWith("200 ");
      assertThat(one.status()).containsEntry("cluster_size", "1");
      assertThat(send(one, "alice", "POST", "shutdown", "")).startsWith("200 ");
      assertThat(one.exitCode()).isZero();
    }
  }

  @Test
  void leaderProbeAndMetricsFollowAFailover() throws Exception {
    try (Cluster cluster = formed()) {
      Daemon first = cluster.leader();
      Until.holds("the leader says so", () -> leads(first));
      for (Daemon other : others(cluster, first)) {
        assertThat(get(other, "/leader").statusCode()).isEqualTo(503);
        assertThat(get(other, "/ready").statusCode()).isEqualTo(200);
      }
      assertThat(get(first, "/metrics").body())
          .contains("rale_is_leader 1.0\n", "rale_voters_online 3.0\n");

      first.kill9();

      Daemon second = newLeader(others(cluster, first));
      Until.holds(
          "the new leader misses a voter",
          () -> get(second, "/metrics").body().contains("rale_voters_online 2.0\n"));
      Until.holds(
          "the follower has answered",
          () -> get(second, "/metrics").body().contains("rale_peer_lag_entries{peer="));
      assertThat(get(second, "/metrics").body())
          .contains("rale_is_leader 1.0\n")
          .doesNotContain("rale_peer_lag_entries{peer=\"" + first.id + "\"}");
      assertThat(get(second, "/ready").body()).isEqualTo("ready\n");
    }
  }

  @Test
  @Tag("release")
  void resumedFormerLeaderFailsTheLeaderProbe() throws Exception {
    try (Cluster cluster = formed()) {
      Daemon first = cluster.leader();
      Until.holds("the leader says so", () -> leads(first));
      first.signal("STOP");
      newLeader(others(cluster, first));
      // The request waits in the socket buffer, so the node sees it first when it resumes.
      CompletableFuture<HttpResponse<String>> answer =
          client.sendAsync(request(first, "/leader"), BodyHandlers.ofString());
      first.signal("CONT");
      assertThat(answer.join().statusCode()).isEqualTo(503);
      Until.holds("it follows", () -> get(first, "/ready").statusCode() == 200);
      assertThat(get(first, "/leader").statusCode()).isEqualTo(503);
    }
  }

  @Test
  @Tag("release")
  void nodeInNoClusterFailsReadinessProbeWithReasonButServesMetrics() throws Exception {
    Path classes = home.resolve("classes");
    try (Daemon node =
        new Daemon(home, 1).http().option("-Xlog:class+load:file=" + classes).start()) {
      HttpResponse<String> ready = get(node, "/ready");
      assertThat(ready.statusCode()).isEqualTo(503);
      assertThat(ready.body()).contains("node 1 is in no cluster");
      assertThat(Files.readString(classes)).doesNotContain("io.prometheus.");
      assertThat(get(node, "/metrics").body())
          .contains("rale_has_leader 0.0\n", "rale_state{state=\"no_cluster\"} 1.0\n");
    }
  }
}
