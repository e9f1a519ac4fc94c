package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Users of a cluster of three, with real daemons. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UsersIT {
  private static final String BOB =
      "Basic " + Base64.getEncoder().encodeToString("bob:b1".getBytes(StandardCharsets.UTF_8));

  @TempDir Path home;

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private HttpResponse<String> get(Daemon node, String path, String login) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + node.httpAddress() + path))
            .timeout(Until.PATIENCE);
    if (!login.isEmpty()) {
      request.header("Authorization", login);
    }
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private static String local(Daemon node, String line) throws Exception {
    try (Client owner = Client.unix(node.socket())) {
      return owner.ask(line);
    }
  }

  @Test
  void requireAuthCanBeEnabledAtRuntimeOnEveryNode() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      for (Daemon node : cluster.nodes) {
        node.http().fastHashes();
      }
      cluster.form();
      cluster.put("jobs/1", "x");
      assertThat(local(cluster.node(1), "USER ADD alice a1 admin")).startsWith("OK");
      assertThat(local(cluster.node(2), "ROLE ADD app")).startsWith("OK");
      assertThat(local(cluster.node(3), "ROLE GRANT app READ jobs/")).startsWith("OK");
      assertThat(local(cluster.node(1), "USER ADD bob b1 app")).startsWith("OK");
      String mistyped = "{\"auth\":\"bob:typo\",\"command\":\"GET\",\"key\":\"jobs/1\"}";
      assertThat(cluster.node(1).ask(mistyped)).startsWith("{\"status\":\"ok\"");
      for (Daemon node : cluster.nodes) {
        node.set("require_auth", "true").signal("HUP");
        Until.holds(
            "it takes users alone",
            () -> node.ask("STATUS").startsWith("ERROR: this request needs a login"));
        // Another node has only just created the user.
        try (Client bob = node.connect()) {
          assertThat(bob.ask("AUTH bob b1")).isEqualTo("OK: logged in as bob");
          assertThat(bob.ask("GET jobs/1")).isEqualTo("OK: x");
          assertThat(bob.ask("PUT jobs/1 y")).startsWith("ERROR: user bob may not write");
        }
        assertThat(node.ask("{\"auth\":\"alice:a1\",\"command\":\"GET\",\"key\":\"jobs/1\"}"))
            .startsWith("{\"status\":\"ok\"");
      }
      overHttp(cluster);
    }
  }

  private void overHttp(Cluster cluster) throws Exception {
    for (Daemon node : cluster.nodes) {
      for (String open : new String[] {"/health", "/ready", "/version"}) {
        assertThat(get(node, open, "").statusCode()).as(open).isEqualTo(200);
      }
      HttpResponse<String> refused = get(node, "/metrics", "");
      assertThat(refused.statusCode()).isEqualTo(401);
      assertThat(refused.headers().firstValue("www-authenticate")).isPresent();
      assertThat(get(node, "/metrics", BOB).body())
          .contains(
              "rale_requests_without_login_total",
              "rale_logins_failed_total",
              "rale_pg_view{state=\"forbidden\"}");
      String alice =
          "Basic "
              + Base64.getEncoder().encodeToString("alice:a1".getBytes(StandardCharsets.UTF_8));
      Until.holds(
          "an administrator gets the metrics of PostgreSQL",
          () -> get(node, "/metrics", alice).body().contains("rale_pg_view{state=\"current\"}"));
      assertThat(get(node, "/api/v1/status", BOB).statusCode()).isEqualTo(200);
      assertThat(get(node, "/", BOB).statusCode()).isEqualTo(403);
    }
    // The nodes ask each other for their addresses, and have to log in for that.
    for (Daemon node : cluster.nodes) {
      Until.holds("all addresses are known", () -> knowsAll(node, cluster));
    }
  }

  private boolean knowsAll(Daemon node, Cluster cluster) throws Exception {
    HttpRequest members =
        HttpRequest.newBuilder(
                URI.create("http://" + node.httpAddress() + "/v3/cluster/member/list"))
            .POST(BodyPublishers.ofString("{}"))
            .build();
    String body = client.send(members, BodyHandlers.ofString()).body();
    return cluster.nodes.stream()
        .allMatch(each -> body.contains("[\"http://" + each.httpAddress() + "\"]"));
  }
}
