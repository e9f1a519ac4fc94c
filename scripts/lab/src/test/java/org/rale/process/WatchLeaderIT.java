package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Scripts that wait for another leader. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchLeaderIT {

  @TempDir Path home;

  private static String servers(Cluster cluster) {
    return cluster.nodes.stream()
        .map(node -> "127.0.0.1:" + node.dstorePort)
        .collect(Collectors.joining(","));
  }

  private static String line(Daemon leader) throws Exception {
    return "leader %d node%d 127.0.0.1 %d term %s"
        .formatted(leader.id, leader.id, leader.dstorePort, leader.status().get("term"));
  }

  @Test
  void newLeaderIsPrintedAfterTheOldOneIsKilled() throws Exception {
    try (Cluster cluster = Cluster.formed(home).whole()) {
      Daemon old = cluster.leader();
      // Tests that run in the background inherit SIGINT as ignored.
      ProcessBuilder builder =
          new ProcessBuilder(
              "env",
              "--default-signal=INT",
              Cli.RALECTRL.toString(),
              "--server",
              servers(cluster),
              "WATCH-LEADER");
      SmallJvm.environment(builder);
      Process watch = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
      try (BufferedReader lines = watch.inputReader()) {
        assertThat(lines.readLine()).isEqualTo(line(old));
        old.kill9();
        String line = lines.readLine();
        // Skip the line that reports no leader, and any interim leaders on a busy machine.
        while (!line.equals(line(cluster.leader()))) {
          assertThat(line).doesNotStartWith("leader " + old.id + " ");
          line = lines.readLine();
        }
        assertThat(line).startsWith("leader ").doesNotStartWith("leader " + old.id + " ");
        Signal.send("INT", watch.pid());
        assertThat(watch.waitFor()).isZero();
        assertThat(lines.readLine()).isNull();
      } finally {
        watch.destroyForcibly();
      }
    }
  }

  @Test
  void watchLeaderReturnsCurrentLeaderOrBlocksIfClientAlreadyKnowsIt() throws Exception {
    try (Cluster cluster = Cluster.formed(home).whole()) {
      Daemon leader = cluster.leader();
      Daemon node = cluster.follower();
      String term = node.status().get("term");
      String now =
          "LEADER: leader_id=%d, term=%s, name=node%d, ip=127.0.0.1, rale_port=%d, dstore_port=%d"
              .formatted(leader.id, term, leader.id, leader.ralePort, leader.dstorePort);
      String known = "WATCH-LEADER " + leader.id + " " + term;
      assertThat(node.ask("WATCH-LEADER")).isEqualTo(now);
      assertThat(node.ask("WATCH-LEADER -1 0")).isEqualTo(now);
      assertThat(node.ask(known + " 50")).isEqualTo(now);
      Cli.Ended told = new Cli.Ended(0, line(leader) + "\n", "");
      // On a busy machine a node may hear no leader for a moment.
      Until.holds(told.out(), () -> Cli.to(node, "WATCH-LEADER", "--count", "1").equals(told));
      try (Client client = node.connect()) {
        client.send("PING");
        client.send(known + " 60000");
        assertThat(client.reply()).isEqualTo("OK: PONG");
        assertThat(node.ask("WATCH-LEADER")).as("the other one waits").isEqualTo(now);
        List<String> stop = List.of("--config", node.config().toString(), "STOP");
        assertThat(Cli.run(stop.toArray(String[]::new)).exitCode()).isZero();
        assertThat(client.reply()).isEqualTo("ERROR: this node is shutting down; ask another node");
        assertThat(node.exitCode()).isZero();
      }
    }
  }
}
