package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clones and old disks on real daemons (S-24). */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TwoHistoriesIT {
  @TempDir Path home;
  private final List<Daemon> copies = new ArrayList<>();
  private final List<Daemon> originals = new ArrayList<>();
  private Cluster cluster;

  @AfterEach
  void end() {
    Stream.concat(copies.stream(), originals.stream()).forEach(Daemon::close);
  }

  private void form() throws Exception {
    cluster = Cluster.of(home);
    for (int id = 1; id <= 3; id++) {
      originals.add(cluster.node(id));
    }
    cluster.form().whole();
  }

  private Daemon copy(int id) throws Exception {
    Daemon copy = new Daemon(home.resolve("c"), id);
    copies.add(copy);
    Files.createDirectories(copy.data());
    Files.copy(cluster.node(id).clusterDb(), copy.clusterDb());
    return copy;
  }

  private static void start(List<Daemon> nodes) throws Exception {
    for (Daemon node : nodes) {
      node.launch();
    }
    for (Daemon node : nodes) {
      node.awaitReady();
    }
  }

  private static void kill(List<Daemon> nodes) throws Exception {
    for (Daemon node : nodes) {
      node.kill9();
    }
  }

  private static void awaitState(Daemon node, String state) {
    Until.holds("node " + node.id + " is " + state, () -> node.says("state", state));
  }

  private static void awaitData(List<Daemon> nodes) {
    for (Daemon node : nodes) {
      Until.holds("node " + node.id + " reads", () -> node.ask("GET owner").equals("OK: us"));
      Until.holds("node " + node.id + " writes", () -> node.ask("PUT k v").equals("OK: v"));
    }
  }

  /** Lets clones of nodes 1 and 2 record their addresses. Taking turns keeps the sides apart. */
  private void rehearse() throws Exception {
    form();
    kill(originals);
    String members = copy(1).founder() + "," + copy(2).founder();
    for (Daemon clone : copies) {
      clone.set("cluster_members", members);
    }
    start(copies);
    for (Daemon clone : copies) {
      for (Daemon other : copies) {
        Until.holds("it has moved", () -> other.ask("LIST").contains(":" + clone.dstorePort));
      }
    }
    for (Daemon clone : copies) {
      Until.holds("it writes", () -> clone.ask("PUT owner clones").equals("OK: clones"));
    }
    kill(copies);
    start(originals);
    for (int left = 20; left > 0; left--) {
      cluster.put("owner", "us");
    }
    awaitData(originals);
  }

  @Test
  void S_24_clonesOfAMajorityStandAsideForTheirOriginals() throws Exception {
    rehearse();
    start(copies);
    copies.forEach(clone -> awaitState(clone, "contested"));
    assertThat(cluster.node(3).status().get("cluster_warning")).contains("two histories");
    cluster.node(2).kill9();
    cluster.node(2).start();
    awaitData(originals);
  }
}
