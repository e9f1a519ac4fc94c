package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clones and old disks on real daemons, also those that release 0.6 has left (S-24). */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TwoHistoriesIT {
  private static final String MOVES = "cluster.db.moves";

  @TempDir Path home;
  private final List<Daemon> copies = new ArrayList<>();
  private final List<Daemon> originals = new ArrayList<>();
  private Cluster cluster;

  @AfterEach
  void end() {
    Stream.concat(copies.stream(), originals.stream()).forEach(Daemon::close);
  }

  private static Path release06() {
    String older = System.getProperty("rale.lab.older", "");
    assumeFalse(older.isEmpty(), "release 0.6 was not given");
    return Path.of(older);
  }

  private void form(Path release) throws Exception {
    cluster = Cluster.of(home);
    for (int id = 1; id <= 3; id++) {
      originals.add(cluster.node(id).release(release));
    }
    cluster.form().whole();
  }

  private Daemon copy(int id, Path release) throws Exception {
    Daemon copy = new Daemon(home.resolve("c"), id).release(release);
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
  private void rehearse(Path release) throws Exception {
    form(release);
    kill(originals);
    String members = copy(1, release).founder() + "," + copy(2, release).founder();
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
    rehearse(Checkout.ROOT);
    start(copies);
    copies.forEach(clone -> awaitState(clone, "contested"));
    assertThat(cluster.node(3).status().get("cluster_warning")).contains("two histories");
    cluster.node(2).kill9();
    cluster.node(2).start();
    awaitData(originals);
  }

  /** Follows "Two histories of one cluster" in OPERATIONS.md. */
  @Test
  @Tag("release")
  void clusterThatRelease06HasBarredKeepsItsData() throws Exception {
    rehearse(release06());
    cluster.node(2).kill9();
    start(copies);
    awaitState(cluster.node(1), "superseded");
    kill(copies);
    awaitState(cluster.node(2).start(), "superseded");
    kill(originals);
    originals.forEach(node -> node.release(Checkout.ROOT));
    start(originals);
    assertThat(cluster.node(1).status().get("problem"))
        .contains("superseded", "Two histories of one cluster")
        .doesNotContain("rejoin");

    kill(originals);
    for (Daemon node : originals) {
      Files.move(node.data().resolve(MOVES), node.data().resolve(MOVES + ".old"));
    }
    start(originals);
    awaitData(originals);
  }

  @Test
  @Tag("release")
  void diskLeftBehindUnderRelease06StaysOutThroughARollingUpgrade() throws Exception {
    form(release06());
    Daemon old = cluster.node(2);
    cluster.put("owner", "us");
    old.kill9();
    Daemon moved = copy(2, release06()).start();
    List<Daemon> members = List.of(cluster.node(1), moved, cluster.node(3));
    for (Daemon node : members) {
      Until.holds("the move is stored", () -> Files.exists(node.data().resolve(MOVES)));
    }
    for (Daemon node : members) {
      node.kill9();
      node.release(Checkout.ROOT).start();
      awaitData(members);
      for (Path release : List.of(Checkout.ROOT, release06())) {
        Files.deleteIfExists(old.data().resolve(MOVES));
        awaitState(old.release(release).start(), "superseded");
        Until.holds("it is marked", () -> Files.exists(old.data().resolve(MOVES)));
        old.kill9();
      }
    }
    awaitData(members);
    kill(members);
    assertThat(old.release(Checkout.ROOT).start().status()).containsEntry("state", "superseded");
  }
}
