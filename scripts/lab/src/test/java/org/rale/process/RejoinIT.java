package org.rale.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code raled --rejoin}: a node whose cluster.db is damaged, lost or refused. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Order(1)
class RejoinIT {
  @TempDir Path home;

  /** Checks that the node is a voter again, and has the same data as the leader. */
  private static void isBack(Cluster cluster, Daemon node) {
    Until.holds(
        "node " + node.id + " is a voter with the same data",
        () -> {
          Daemon leader = cluster.leader();
          return leader.says("voters_online", "3")
              && node.says("state", "ok")
              && node.says("last_applied", leader.status().get("last_applied"))
              && node.says("state_hash", leader.status().get("state_hash"));
        });
    Until.holds("it says so", () -> node.log().contains("voting member again: rejoined"));
    assertThat(node.data().resolve("cluster.rejoin")).doesNotExist();
  }

  private static void flipInTheMiddle(Path file) throws Exception {
    byte[] bytes = Files.readAllBytes(file);
    String text = new String(bytes, ISO_8859_1);
    bytes[text.indexOf("w0/", text.lastIndexOf("w0/") / 2)] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void S_05_aVoterWhoseFileIsDamagedUnderLoadExitsWith3AndRejoinBringsItBack() throws Exception {
    try (Cluster cluster = Cluster.formed(home)) {
      Ledger ledger = new Ledger();
      Writer writer = new Writer(0, cluster.nodes, ledger).start();
      Until.holds("some writes", () -> ledger.acknowledgements() > 200);
      Daemon node = cluster.follower();
      node.kill9();
      flipInTheMiddle(node.clusterDb());

      assertThat(node.launch().exitCode()).isEqualTo(3);
      assertThat(node.log())
          .containsPattern("is damaged at byte \\d+")
          .contains("raled --config FILE --rejoin");
      node.launch("--rejoin").awaitReady();
      long before = ledger.acknowledgements();
      Until.holds("writes go on", () -> ledger.acknowledgements() > before + 50);
      writer.stop();
      isBack(cluster, node);
      try (Client client = node.connect()) {
        assertThat(ledger.check(client)).isPositive();
      }
      assertThat(ledger.faults()).isEmpty();

      // The option is left in the unit file: a healthy voter keeps its data.
      node.kill9();
      node.launch("--rejoin").awaitReady();
      assertThat(node.log()).contains("nothing to rejoin: the cluster knows this cluster.db");
      Until.holds("it goes on", () -> node.says("state", "ok"));
      assertThat(node.log().split("was deleted", -1)).hasSize(2);
    }
  }

  @Test
  @Tag("release")
  void S_06_wipedFoundingMemberRejoinsEvenAfterAStartWithoutTheRejoinOption() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      String members = cluster.nodes.stream().map(Daemon::founder).collect(Collectors.joining(","));
      for (Daemon node : cluster.nodes) {
        node.set("cluster_members", members);
      }
      cluster.whole().put("k", "v");
      Daemon founder = cluster.node(1);
      founder.kill9();
      Files.delete(founder.clusterDb());
      founder.launch("--rejoin").awaitReady();
      isBack(cluster, founder);

      founder.kill9();
      Files.delete(founder.clusterDb());
      founder.start();
      Until.holds("it is refused", () -> founder.says("state", "no_cluster"));
      founder.kill9();
      founder.set("cluster_members", "");
      assertThat(founder.launch("--rejoin").exitCode()).isEqualTo(2);
      assertThat(founder.log()).contains("no member of its cluster is known");
      String server = "127.0.0.1:" + cluster.node(2).dstorePort;
      founder.launch("--rejoin", "--server", server).awaitReady();
      isBack(cluster, founder);
      assertThat(founder.ask("GET k")).isEqualTo("OK: v");
    }
  }

  /** Node 1 loses its disk and founds a cluster while the others are paused. */
  private static Daemon foundSecondCluster(Cluster cluster) throws Exception {
    Daemon node = cluster.node(1);
    node.kill9();
    Files.delete(node.clusterDb());
    cluster.node(2).signal("STOP");
    cluster.node(3).signal("STOP");
    assertThat(node.start().ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
    assertThat(node.ask("PUT k second")).isEqualTo("OK: second");
    cluster.node(2).signal("CONT");
    cluster.node(3).signal("CONT");
    Until.holds("it stops serving", () -> node.says("state", "contested"));
    Until.holds(
        "the others report it", () -> cluster.node(2).status().containsKey("cluster_warning"));
    Until.holds(
        "it has left the marker", () -> Files.exists(node.data().resolve("cluster.db.contested")));
    node.kill9();
    return node;
  }

  @Test
  @Tag("release")
  void S_22_founderOfSecondClusterRefusesReadsUntilRejoinOrForceNewCluster() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      cluster.secure(home.resolve("ca"));
      cluster.form().whole().put("k", "first");
      Daemon node = foundSecondCluster(cluster).start();
      assertThat(node.ask("GET k LOCAL")).startsWith("ERROR: node 1 has founded a second cluster");
      node.kill9();
      String server = "127.0.0.1:" + cluster.node(2).dstorePort;
      node.launch("--rejoin", "--replace", "--server", server).awaitReady();
      isBack(cluster, node);
      assertThat(node.ask("GET k")).isEqualTo("OK: first");
      Until.holds(
          "the warning ends", () -> !cluster.node(2).status().containsKey("cluster_warning"));

      String id = foundSecondCluster(cluster).start().status().get("cluster_id");
      node.kill9();
      node.launch("--force-new-cluster", "--confirm", id).awaitReady();
      Until.holds("the others call", () -> node.status().containsKey("cluster_warning"));
      assertThat(node.ask("GET k")).isEqualTo("OK: second");
    }
  }

  @Test
  @Tag("release")
  void withTwoOfThreeDownRejoinExitsWith1AndLeavesTheFileAsItWas() throws Exception {
    try (Cluster cluster = Cluster.formed(home)) {
      Daemon node = cluster.node(3);
      for (int i = 0; i < 20; i++) {
        cluster.put("w0/" + i, "v".repeat(100));
        // A node that lags writes one last batch, in which damage looks like a torn write.
        Until.holds(
            "node 3 has synced the write",
            () -> node.says("durable_index", cluster.leader().status().get("last_log_index")));
      }
      cluster.node(1).kill9();
      node.kill9();
      flipInTheMiddle(node.clusterDb());
      byte[] before = Files.readAllBytes(node.clusterDb());
      assertThat(node.launch("--rejoin").exitCode()).isEqualTo(1);
      assertThat(node.log())
          .contains("node 3 can't rejoin: the cluster did not agree. Its data is unchanged.")
          .contains("no leader");
      assertThat(Files.readAllBytes(node.clusterDb())).isEqualTo(before);

      cluster.node(1).start();
      node.launch("--rejoin").awaitReady();
      isBack(cluster, node);
    }
  }
}
