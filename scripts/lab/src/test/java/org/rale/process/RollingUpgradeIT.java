package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A store of the previous release, without agents, is upgraded node by node while clients write.
 */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class RollingUpgradeIT {
  private final Ledger ledger = new Ledger();

  @Test
  void noWriteIsLostWhenLeadersOfBothReleasesDie(@TempDir Path home) throws Exception {
    String older = System.getProperty("rale.lab.older", "");
    assumeFalse(older.isEmpty(), "no older release was given");
    try (Cluster cluster = Cluster.of(home)) {
      cluster.nodes.forEach(node -> node.release(Path.of(older)));
      cluster.form().whole();
      List<Writer> writers =
          IntStream.range(0, 3)
              .mapToObj(n -> new Writer(n, cluster.nodes, ledger).start())
              .toList();
      try {
        upgrade(cluster);
      } finally {
        writers.forEach(Writer::stop);
      }
      for (Daemon node : cluster.nodes) {
        try (Client client = node.connect()) {
          assertThat(ledger.check(client)).isPositive();
        }
      }
      assertThat(ledger.faults()).as(ledger.counts()).isEmpty();
      awaitEqualTables(cluster);
      System.out.println("writes: " + ledger.counts());
    }
  }

  private void upgrade(Cluster cluster) throws Exception {
    awaitWrites();
    Daemon first = cluster.follower();
    stop(first);
    first.release(Checkout.ROOT);
    cluster.whole();
    awaitWrites();

    // The new release gets to lead while one member is down, and the other is of the old release.
    Daemon lost = cluster.leader();
    assertThat(lost).isNotSameAs(first);
    lost.kill9();
    awaitWrites();
    Until.holds(
        "the new release leads",
        () -> {
          var _ = first.ask("TRANSFER " + first.id);
          return cluster.leader() == first;
        });
    Daemon old = cluster.follower();
    assertThat(old.ask("PUT long " + "x".repeat(1_200_000))).startsWith("OK: x");
    String lease = old.ask("LEASE GRANT 172800").replaceFirst("^OK: ", "");
    awaitWrites();

    cluster.whole();
    first.kill9();
    awaitWrites();
    assertThat(cluster.leader().ask("LEASE KEEPALIVE " + lease)).startsWith("OK");
    cluster.whole();

    for (Daemon node : List.of(lost, old)) {
      stop(node);
      node.release(Checkout.ROOT);
      cluster.whole();
      awaitWrites();
    }
    assertThat(first.ask("LEASE KEEPALIVE " + lease)).startsWith("OK");
  }

  private void awaitWrites() {
    long goal = ledger.acknowledgements() + 100;
    Until.holds("further writes", () -> ledger.acknowledgements() >= goal);
  }

  private static void stop(Daemon node) throws Exception {
    node.signal("TERM");
    assertThat(node.exitCode()).isZero();
  }

  private static void awaitEqualTables(Cluster cluster) {
    Until.holds(
        "equal tables",
        () -> {
          Set<String> hashes = new HashSet<>();
          for (Daemon node : cluster.nodes) {
            hashes.add(node.status().get("state_hash"));
          }
          return hashes.size() == 1 && !hashes.contains(null);
        });
    cluster.nodes.forEach(node -> assertThat(node.log()).doesNotContain("differs from the leader"));
  }
}
