package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes whose files were written by hand, with the keys of the C project's samples. */
@Tag("release")
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HandWrittenIT {
  @TempDir Path home;

  /** Gives the node a loopback address of its own, under the key external_ip. */
  private Daemon node(int id, String more) throws IOException {
    Daemon node = new Daemon(home, id, new Host("127.0.0.1" + id, List.of()));
    node.set("bind_ip", node.host.ip());
    Files.writeString(
        node.config(), Files.readString(node.config()).replace("node_ip", "external_ip") + more);
    return node;
  }

  private static Cli.Ended at(Daemon node, String... words) throws Exception {
    String[] all = new String[words.length + 2];
    all[0] = "--config=" + node.config();
    all[1] = "--timeout=60";
    System.arraycopy(words, 0, all, 2, words.length);
    Cli.Ended ended = Cli.run(all);
    assertThat(ended.exitCode()).as(ended.err()).isZero();
    return ended;
  }

  @Test
  void S_22_bootstrapClusterSettingInEveryFileGivesOneCluster() throws Exception {
    try (Daemon first = node(1, "bootstrap_cluster = true\n").start();
        Daemon second = node(2, "bootstrap_cluster = true\n").start()) {
      at(first, "PUT", "k", "v");
      at(second, "STATUS", "--wait");
      at(first, "ADD", second.config().toString());
      second.kill9();
      second.start();
      assertThat(at(second, "GET", "k").out()).isEqualTo("v\n");
    }
  }

  @Test
  void S_22_bootstrapClusterSettingFoundsNoSecondClusterAfterTheFounderIsWiped() throws Exception {
    String joins = "cluster_size = 3\njoin_cluster = true\nstate_dir = ./state\n";
    try (Daemon first = node(1, "cluster_size = 1\nbootstrap_cluster = true\n").start();
        Daemon second = node(2, joins).start();
        Daemon third = node(3, joins).start()) {
      at(first, "PUT", "k", "v");
      at(first, "ADD", second.config().toString());
      at(first, "ADD", third.config().toString());
      assertThat(at(third, "LIST").out()).contains("127.0.0.11", "127.0.0.12", "127.0.0.13");
      assertThat(at(first, "TRANSFER", "node2").out()).isEqualTo("leader is node 2\n");
      at(third, "STATUS", "--wait");

      first.kill9();
      first.start();
      Until.holds("it warns", () -> first.log().contains("remove bootstrap_cluster"));
      first.kill9();
      Files.delete(first.clusterDb());
      first.start();
      Until.holds("it refuses", () -> first.log().contains("refusing to create a second cluster"));
      assertThat(first.ask("ADD " + first.words())).contains("it is known in another one");
      assertThat(first.says("cluster_size", "0")).isTrue();

      assertThat(at(second, "REMOVE", "node1").err()).contains("only two voters");
      at(second, "ADD", first.config().toString());
      at(first, "STATUS", "--wait");
      assertThat(at(first, "GET", "k").out()).isEqualTo("v\n");
    }
  }

  @Test
  void aPidFileThatRootHasLeftBehindDoesNotStopAnotherUsersNode() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs two users");
    Host asNobody =
        new Host(
            "127.0.0.1", List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"));
    Daemon node = new Daemon(home, 1, asNobody);
    for (Path directory : List.of(home, node.home)) {
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    }
    Path stale = Path.of("/tmp/raled_" + node.ralePort + ".pid");
    Files.writeString(stale, "999999999\n", StandardOpenOption.CREATE_NEW);
    List<String> command =
        List.of(
            Checkout.ROOT.resolve("scripts/raled").toString(),
            "--config",
            node.config().toString());
    Path log = home.resolve("log");
    Process raled =
        new ProcessBuilder(asNobody.command(command)).redirectError(log.toFile()).start();
    try {
      assertThat(raled.inputReader().readLine())
          .as(Files.readString(log))
          .isEqualTo(node.readyLine());
      assertThat(Files.readString(log))
          .contains(stale + " belongs to user root", "--pid-file")
          .doesNotContain("Exception");
    } finally {
      raled.destroyForcibly().waitFor();
      Files.delete(stale);
    }
  }
}
