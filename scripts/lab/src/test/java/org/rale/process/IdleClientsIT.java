package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** More idle clients than the node's limit on open files allows. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class IdleClientsIT {
  private static final int FILES = 160;
  private static final int IDLE_AT_EACH_DOOR = 200;
  private static final String VALUE = "x".repeat(100_000);

  @TempDir Path home;

  private final List<Client> idle = new ArrayList<>();

  @AfterEach
  void leave() throws IOException {
    for (Client client : idle) {
      client.close();
    }
  }

  private void crowd(Daemon node) throws IOException {
    for (int i = 0; i < IDLE_AT_EACH_DOOR; i++) {
      idle.add(node.connect());
      idle.add(Client.unix(node.socket()));
    }
    Until.holds("no slot is left", () -> node.ask("PING").contains("accepts no more"));
  }

  private static long snapshotIndex(Daemon node) throws IOException {
    return Long.parseLong(node.status().get("snapshot_index"));
  }

  @Test
  void S_16_writesSnapshotsAndControlSocketWorkWhileIdleClientsTakeAllSlots() throws Exception {
    try (Cluster cluster = Cluster.of(home, List.of(Host.LOOPBACK, Host.LOOPBACK))) {
      Daemon full = cluster.node(1).files(FILES);
      full.set("rewrite_min_size", "1MB").set("rewrite_max_size", "1MB").set("rewrite_share", "0");
      cluster.form();
      assertThat(full.log()).contains("the limit on open files is " + FILES);

      try (Client writer = full.connect()) {
        assertThat(writer.ask("PUT first x")).isEqualTo("OK: x");
        crowd(full);
        long before = snapshotIndex(full);
        Until.holds(
            "cluster.db is rewritten",
            () -> {
              assertThat(writer.ask("PUT k " + VALUE)).isEqualTo("OK: " + VALUE);
              return snapshotIndex(full) > before;
            });
      }

      cluster.node(2).kill9();
      cluster.whole();
      cluster.put("after", "x");
      try (Client operator = Client.unix(full.socket())) {
        assertThat(operator.ask("STATUS")).startsWith("STATUS: ");
      }
      try (Client operator = Client.unix(full.socket())) {
        assertThat(operator.ask("STOP")).startsWith("OK: ");
      }
      assertThat(full.exitCode()).isZero();
    }
  }
}
