package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Scripts that follow keys or the leader. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WatchIT {
  @TempDir static Path home;
  private static Cluster cluster;

  @BeforeAll
  static void form() throws IOException {
    cluster = Cluster.formed(home);
  }

  @AfterAll
  static void end() {
    cluster.close();
  }

  @BeforeEach
  void heal() throws IOException {
    cluster.whole();
  }

  /** With all servers, this one first. */
  private static Process start(Daemon first, String... words) throws IOException {
    List<Daemon> nodes = new ArrayList<>(cluster.nodes);
    nodes.remove(first);
    nodes.add(0, first);
    List<String> command = new ArrayList<>(List.of(Cli.RALECTRL.toString(), "--server"));
    command.add(
        nodes.stream()
            .map(node -> "127.0.0.1:" + node.dstorePort)
            .collect(Collectors.joining(",")));
    command.addAll(List.of(words));
    ProcessBuilder builder = new ProcessBuilder(command);
    SmallJvm.environment(builder);
    return builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  private static String withoutRevision(String line) {
    return line.replaceFirst("^(put|delete) [0-9]+ ", "$1 ");
  }

  @Test
  void eachChangeIsPrintedOnceDespiteServerCrash() throws Exception {
    Daemon first = cluster.leader();
    cluster.put("app/before", "0");
    String from = first.status().get("last_applied");
    cluster.put("app/a", "1");
    Process watch = start(first, "WATCH", "--from", from, "--count", "4", "app/");
    try (BufferedReader lines = watch.inputReader()) {
      assertThat(withoutRevision(lines.readLine())).isEqualTo("put \"app/a\" \"1\"");
      cluster.put("other", "x");
      cluster.put("app/a", "2");
      assertThat(withoutRevision(lines.readLine())).isEqualTo("put \"app/a\" \"2\"");
      first.kill9();
      cluster.put("app/b", "3");
      cluster.put("app/c", "4");
      assertThat(withoutRevision(lines.readLine())).isEqualTo("put \"app/b\" \"3\"");
      assertThat(withoutRevision(lines.readLine())).isEqualTo("put \"app/c\" \"4\"");
      assertThat(lines.readLine()).isNull();
      assertThat(watch.waitFor()).isZero();
    } finally {
      watch.destroyForcibly();
    }
  }

  @Test
  void waitPrintsTheValueOnceTheKeyIsWritten() throws Exception {
    Daemon node = cluster.follower();
    Process wait = start(node, "WAIT", "done");
    try (BufferedReader lines = wait.inputReader()) {
      cluster.put("done", "yes");
      assertThat(lines.readLine()).isEqualTo("yes");
      assertThat(wait.waitFor()).isZero();
    } finally {
      wait.destroyForcibly();
    }
    String revision = node.status().get("last_applied");
    assertThat(node.ask("DELETE done")).startsWith("OK");
    assertThat(Cli.to(node, "WAIT", "done", revision).exitCode()).isEqualTo(4);
    assertThat(Cli.to(node, "--timeout", "0.2", "WAIT", "done").exitCode()).isEqualTo(3);
  }

  private static String servers() {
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
    Daemon old = cluster.leader();
    // Tests that run in the background inherit SIGINT as ignored.
    ProcessBuilder builder =
        new ProcessBuilder(
            "env",
            "--default-signal=INT",
            Cli.RALECTRL.toString(),
            "--server",
            servers(),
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

  @Test
  void watchLeaderReturnsCurrentLeaderOrBlocksIfClientAlreadyKnowsIt() throws Exception {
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
