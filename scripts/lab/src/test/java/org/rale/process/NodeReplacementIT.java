package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every machine of a cluster is replaced in turn, under writes. In the end, none of the
 * incarnations from the start of the log is left.
 */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Order(1)
@Tag("release")
class NodeReplacementIT {
  /** After this much log, cluster.db is rewritten, so a new member gets a snapshot. */
  private static final int LOG_MB = 3;

  @TempDir Path home;

  /** A way to replace a node. */
  private interface Replacement {
    void of(Cluster cluster, Daemon node) throws Exception;
  }

  private static void empty(Daemon node) throws Exception {
    node.kill9();
    Files.delete(node.clusterDb());
  }

  private static void removeAndAdd(Cluster cluster, Daemon node) throws Exception {
    Daemon other = cluster.node(node.id % 3 + 1);
    Until.holds(
        "node " + node.id + " is out",
        () -> other.ask("REMOVE " + node.id).equals("OK: node " + node.id + " removed"));
    empty(node);
    node.start();
    assertThat(other.ask(node.addRequest(Until.PATIENCE))).startsWith("{\"status\":\"ok\",");
  }

  private static void rejoin(Cluster cluster, Daemon node) throws Exception {
    String servers =
        "127.0.0.1:"
            + cluster.node(node.id % 3 + 1).dstorePort
            + ",127.0.0.1:"
            + cluster.node((node.id + 1) % 3 + 1).dstorePort;
    empty(node);
    node.launch("--rejoin", "--server", servers).awaitReady();
    Until.holds("it is back", () -> node.log().contains("voting member again: rejoined"));
  }

  private static void fill(Cluster cluster) throws Exception {
    Daemon leader = cluster.leader();
    String request = "PUT long " + "x".repeat(1_000_000);
    try (Client client = leader.connect()) {
      for (int i = 0; i < LOG_MB; i++) {
        assertThat(client.ask(request)).startsWith("OK: ");
      }
    }
    Until.holds("a rewrite", () -> !leader.says("snapshot_index", "0"));
  }

  private void replaceAll(Replacement replacement) throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      for (Daemon node : cluster.nodes) {
        node.set("rewrite_min_size", "2MB").set("rewrite_share", "0");
      }
      cluster.form();
      Ledger ledger = new Ledger();
      Writer writer = new Writer(0, cluster.nodes, ledger).start();
      for (Daemon node : cluster.nodes) {
        replacement.of(cluster, node);
        cluster.whole();
        if (node.id == 1) {
          fill(cluster);
        }
      }
      writer.stop();
      for (Daemon node : cluster.nodes) {
        try (Client client = node.connect()) {
          assertThat(ledger.check(client)).isPositive();
        }
      }
      assertThat(ledger.faults()).isEmpty();
    }
  }

  @Test
  void S_06_everyNodeIsReplacedInTurnByRemoveAnEmptyDirectoryAndAdd() throws Exception {
    replaceAll(NodeReplacementIT::removeAndAdd);
  }

  @Test
  void S_06_everyNodeIsReplacedInTurnByRejoin() throws Exception {
    replaceAll(NodeReplacementIT::rejoin);
  }

  @Test
  void S_06_absentMemberCatchesUpAfterAllOthersWereReplaced() throws Exception {
    try (Cluster cluster = Cluster.of(home, Collections.nCopies(4, Host.LOOPBACK)).form()) {
      Daemon away = cluster.node(4);
      away.kill9();
      for (Daemon node : cluster.nodes.subList(0, 3)) {
        removeAndAdd(cluster, node);
      }
      cluster.put("written", "meanwhile");
      away.start();
      Until.holds("it has come up", () -> away.ask("GET written LOCAL").equals("OK: meanwhile"));
      cluster.whole();
    }
  }
}
