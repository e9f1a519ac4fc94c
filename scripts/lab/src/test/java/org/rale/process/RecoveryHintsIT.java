package org.rale.process;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.Machines.advice;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Provokes the hints that advise a rejoin, a restore, a forced cluster or a removal, and runs the
 * commands that they print. Afterwards, the cluster must have every member and every acknowledged
 * key. {@code RejoinIT} follows those of a damaged file and of a second cluster.
 */
@Tag("release")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RecoveryHintsIT {
  @TempDir private Path home;
  private int keys;

  private void write(Cluster cluster) {
    cluster.put("k" + keys++, "v");
  }

  private void assertNothingLost(Cluster cluster) throws Exception {
    cluster.whole();
    for (Daemon node : cluster.nodes) {
      Until.holds("node " + node.id + " serves", () -> node.says("state", "ok"));
      for (int i = 0; i < keys; i++) {
        assertThat(node.ask("GET k" + i)).isEqualTo("OK: v");
      }
    }
    write(cluster);
  }

  /** Runs raled until it ends with this code, and returns what it has printed meanwhile. */
  private static String raled(Daemon node, String options, int exitCode) throws Exception {
    int before = node.log().length();
    int code = node.launch(options.split(" ")).exitCode();
    String said = node.log().substring(before);
    assertThat(code).as(said).isEqualTo(exitCode);
    return said;
  }

  private static String address(Daemon node) {
    return node.host.ip() + ":" + node.dstorePort;
  }

  /** Restarts the node with the options of a hint, in which the user has filled in a member. */
  private static void restart(Daemon node, String options, Daemon member) throws Exception {
    node.close();
    node.launch(options.replace("HOST:PORT", address(member)).split(" ")).awaitReady();
  }

  private Path backUp(Daemon node) throws Exception {
    Path file = home.resolve("backup");
    Cli.Ended ended =
        Cli.run("--socket=" + node.socket(), "--timeout=60", "BACKUP", file.toString());
    assertThat(ended.exitCode()).as(ended.err()).isZero();
    return file;
  }

  private static String problem(Daemon node, String state) throws Exception {
    Until.holds("the state " + state, () -> node.says("state", state));
    return node.status().get("problem");
  }

  private static String doctor(Daemon node) throws Exception {
    return Cli.to(node, "DOCTOR").out().replaceAll("\\s+", " ");
  }

  @Test
  void S_22_noSecondClusterIsAdvisedWhileTheFirstOneWorks() throws Exception {
    try (Cluster cluster = Cluster.formed(home);
        Daemon foreign = new Daemon(home, 9).start()) {
      write(cluster);
      Path backup = backUp(cluster.leader());
      write(cluster);
      assertThat(foreign.ask("ADD " + foreign.words())).startsWith("OK");
      Daemon node = cluster.follower();
      node.kill9();
      assertThat(raled(node, "--restore " + backup, 2))
          .contains("still works")
          .doesNotContain("--replace");
      assertThat(raled(node, "--force-new-cluster", 2))
          .contains("still works")
          .doesNotContain("--confirm");
      String server =
          advice(
              raled(node, "--rejoin --server " + address(foreign), 2), "To stay in it, use (.*)");
      restart(node, "--rejoin " + server, node);
      assertNothingLost(cluster);

      // The usual reason for such a restore is that this node has lost its data.
      node.kill9();
      cluster.leader();
      Files.delete(node.clusterDb());
      node.set(
          "cluster_members",
          cluster.nodes.stream().map(Daemon::founder).collect(Collectors.joining(",")));
      String refusal = raled(node, "--restore " + backup, 2);
      assertThat(refusal).doesNotContain("--replace");
      Until.holds("it is missed", () -> cluster.leader().ask("LIST").contains("offline"));
      restart(node, advice(refusal, "start it with: raled (.*)"), node);
      assertNothingLost(cluster);
    }
  }

  @Test
  void forceIsAdvisedForTheKeysOfAgentsOnlyWhenNoAgentRuns() throws Exception {
    try (Daemon node = new Daemon(home, 1).start()) {
      Until.holds("a cluster", () -> node.ask("ADD " + node.words()).startsWith("OK"));
      node.ask("PUT pg/main/notes mine");
      Path export = home.resolve("export");
      Files.writeString(export, Cli.to(node, "KEYS", "--values", "-o", "json").out());
      node.ask("DELETE pg/main/notes");
      node.ask("PUT pg/former/sync pg1 pg2");
      node.ask("PUT pg/main/sync pg1 pg2");
      node.ask("PUT pg/main/system 7728554955324095161");
      node.ask("PUT pg/main/node/pg1 report");
      assertThat(Cli.to(node, "DELETE", "--prefix", "pg/").err())
          .contains("still running")
          .doesNotContain("--force");
      assertThat(Cli.to(node, "IMPORT", export.toString()).err())
          .contains("still running")
          .doesNotContain("--force");

      String force = advice(Cli.to(node, "DELETE", "--prefix", "pg/former/").err(), "or (--force)");
      assertThat(Cli.to(node, "DELETE", "--prefix", "pg/former/", force).out())
          .isEqualTo("deleted 1\n");
      node.ask("DELETE pg/main/node/pg1");
      force = advice(Cli.to(node, "IMPORT", export.toString()).err(), "Use (--force)");
      assertThat(Cli.to(node, "IMPORT", force, export.toString()).exitCode()).isZero();
      assertThat(node.ask("GET pg/main/notes")).isEqualTo("OK: mine");
      assertThat(node.ask("GET pg/main/sync")).isEqualTo("OK: pg1 pg2");
    }
  }

  @Test
  void afterTheLossOfTheMajorityTheHintsForceAClusterAndBringTheOthersBack() throws Exception {
    try (Cluster cluster = Cluster.formed(home)) {
      write(cluster);
      Daemon survivor = cluster.leader();
      cluster.nodes.forEach(Daemon::close);
      String confirm = advice(raled(survivor, "--force-new-cluster", 2), "give (--confirm \\w+)");
      String done = raled(survivor, "--force-new-cluster --exit-when-done " + confirm, 0);
      assertThat(done).doesNotContain("trusted_networks");
      survivor.start();
      for (Daemon other : cluster.nodes) {
        if (other != survivor) {
          assertThat(raled(other, "--rejoin --server " + address(survivor), 2))
              .contains("add --replace");
          raled(other, advice(done, "returns with: raled (.*)"), 0);
          other.start();
        }
      }
      assertNothingLost(cluster);
    }
  }

  @Test
  void formerMembersOnOtherMachinesReturnAfterARestoreByThePrintedLines() throws Exception {
    try (PrivateNetwork network = new PrivateNetwork();
        Cluster cluster = Cluster.of(home, network.hosts(3))) {
      cluster.nodes.forEach(Daemon::overSocket);
      write(cluster.form());
      Daemon first = cluster.node(1);
      Path backup = backUp(first);
      cluster.nodes.forEach(Daemon::close);
      String replace = advice(raled(first, "--restore " + backup, 2), "add (--replace)");
      String done = raled(first, "--restore " + backup + " --exit-when-done " + replace, 0);
      String rejoin = advice(done, "returns with: raled (.*)");

      // The operator has overlooked the line for raled.conf.
      first.start();
      assertThat(raled(cluster.node(2), rejoin, 1))
          .contains("trusted_networks = 192.0.2.2")
          .doesNotContain("--force-new-cluster", "majority");
      first.kill9();

      first.set("trusted_networks", advice(done, "trusted_networks = (.*)")).start();
      raled(cluster.node(2), rejoin, 0);
      cluster.node(2).start();
      // Node 2 does not trust the address of node 3.
      Until.holds("node 2 leads", () -> first.ask("TRANSFER 2").startsWith("OK"));
      raled(cluster.node(3), rejoin, 0);
      assertNothingLost(cluster);
    }
  }

  @Test
  void S_06_hintOfAnEmptiedMemberRepairsItAndLetsNoNamesakeRemoveIt() throws Exception {
    try (Cluster cluster = Cluster.formed(home)) {
      write(cluster);
      Daemon leader = cluster.leader();
      Daemon node = cluster.follower();
      node.kill9();
      Files.delete(node.clusterDb());
      node.start();
      Until.holds("a member calls", () -> node.status().containsKey("called_by"));
      assertThat(Cli.to(node, "ADD", node.config().toString()).err())
          .doesNotContain("--new-cluster");
      assertThat(doctor(node)).doesNotContain("create a new cluster");
      String rejoin =
          advice(problem(node, "no_cluster"), "with raled (--rejoin --server HOST:PORT)");
      restart(node, rejoin, leader);
      assertNothingLost(cluster);

      try (Daemon namesake = new Daemon(home.resolve("copy"), node.id)) {
        assertThat(raled(namesake, rejoin.replace("HOST:PORT", address(leader)), 2))
            .contains("unused node_id")
            .doesNotContain("REMOVE");
      }
      assertNothingLost(cluster);
    }
  }

  @Test
  void S_24_copyOfAnotherMembersFileIsMovedAway() throws Exception {
    try (Cluster cluster = Cluster.formed(home)) {
      assertNothingLost(cluster);
      Daemon owner = cluster.node(2);
      Daemon node = cluster.node(3);
      owner.kill9();
      node.kill9();
      Files.copy(owner.clusterDb(), node.clusterDb(), REPLACE_EXISTING);
      String rejoin = "";
      for (String options : List.of("--force-new-cluster", "--rejoin")) {
        String refusal = raled(node, options, 3);
        assertThat(refusal).contains("a copy of node 2's file").doesNotContain("Correct node_id");
        rejoin = advice(refusal, "Move the copy away .* start raled with (.*)");
      }
      Files.move(node.clusterDb(), home.resolve("away"));
      owner.start();
      restart(node, rejoin, owner);
      assertNothingLost(cluster);
    }
  }

  @Test
  void S_06_hintsOfANodeWithAnOldFileAndOfADeadMemberRestoreAllThree() throws Exception {
    try (Cluster cluster = Cluster.formed(home)) {
      Daemon leader = cluster.leader();
      Daemon node = cluster.follower();
      for (boolean byDoctor : List.of(true, false)) {
        node.kill9();
        Path old = Files.copy(node.clusterDb(), home.resolve("old"), REPLACE_EXISTING);
        assertNothingLost(cluster);
        assertNothingLost(cluster);
        node.kill9();
        Files.copy(old, node.clusterDb(), REPLACE_EXISTING);
        String problem = problem(node.start(), "reverted");
        if (byDoctor) {
          Until.holds("the leader knows", () -> doctor(leader).contains("--rejoin"));
          String rejoin = advice(doctor(leader), "(--rejoin --server \\S+ --exit-when-done)");
          node.kill9();
          raled(node, rejoin, 0);
        } else {
          // A diverged node gives the same advice.
          node.kill9();
          Files.move(node.clusterDb(), home.resolve("away"));
          restart(node, advice(problem, "move cluster.db away and run raled (.*)"), leader);
        }
        assertNothingLost(cluster);
      }

      assertThat(doctor(leader)).doesNotContain("REMOVE");
      node.kill9();
      Files.delete(node.clusterDb());
      Until.holds("it is missed", () -> leader.ask("LIST").contains("offline"));
      assertThat(leader.ask(advice(doctor(leader), "run ralectrl (REMOVE \\d+)")))
          .isEqualTo("OK: node " + node.id + " removed");
      assertThat(Cli.to(leader, "ADD", node.start().config().toString()).exitCode()).isZero();
      assertNothingLost(cluster);
    }
  }
}
