package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What load balancers and Prometheus are told while leaders come and go. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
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

  @Test
  void whenTheLeaderDiesAnotherNodeSaysThatItLeadsAndTheMetricsTellOfIt() throws Exception {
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
      assertThat(get(second, "/metrics").body())
          .contains("rale_is_leader 1.0\n", "rale_peer_lag_entries{peer=");
      assertThat(get(second, "/ready").body()).isEqualTo("ready\n");
    }
  }

  @Test
  void aLeaderThatWasFrozenDoesNotSayThatItLeadsWhenItGoesOn() throws Exception {
    try (Cluster cluster = formed()) {
      Daemon first = cluster.leader();
      Until.holds("the leader says so", () -> leads(first));
      first.signal("STOP");
      newLeader(others(cluster, first));
      // It waits in the kernel, and is the first that the node sees.
      CompletableFuture<HttpResponse<String>> answer =
          client.sendAsync(request(first, "/leader"), BodyHandlers.ofString());
      first.signal("CONT");
      assertThat(answer.join().statusCode()).isEqualTo(503);
      Until.holds("it follows", () -> get(first, "/ready").statusCode() == 200);
      assertThat(get(first, "/leader").statusCode()).isEqualTo(503);
    }
  }

  @Test
  void withoutALeaderTheNodeIsNotReadySaysWhatIsMissingAndGivesItsMetrics() throws Exception {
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
