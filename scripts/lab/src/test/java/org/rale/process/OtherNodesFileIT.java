package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.client.config.NodeConfiguration;

/** Commands whose configuration names the socket, port or data directory of another node. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OtherNodesFileIT {
  @TempDir Path home;
  private Daemon node;

  @BeforeEach
  void start() throws IOException {
    node = new Daemon(home, 1).set("cluster_name", "blue").fastHashes().start();
    assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
  }

  @AfterEach
  void end() {
    node.close();
  }

  private Path copyWith(String key, Object value) throws IOException {
    String others = Files.readString(node.config()).replaceAll("(?m)^" + key + " .*", "");
    return Files.writeString(home.resolve("other.conf"), others + "\n" + key + " = " + value);
  }

  private static Cli.Ended run(Path config, String command) throws Exception {
    return Cli.run(("--timeout=60 --config=" + config + " " + command).split(" "));
  }

  private static void isRefused(Path config, String command, String reason) throws Exception {
    Cli.Ended ended = run(config, command);
    assertThat(ended.err()).as(command).contains("is not the node of " + config, reason);
    assertThat(ended.exitCode()).isEqualTo(1);
  }

  @Test
  void ralectrlRefusesNodeWhoseIdDiffersFromConfigurationFile() throws Exception {
    assertThat(node.ask("USER ADD bob a-password")).startsWith("OK");
    Path other = copyWith("node_id", 2);

    for (String command :
        List.of("STOP", "START", "DOCTOR", "PUT k v", "--api-key=bob:a-password STATUS")) {
      isRefused(other, command, "Its node_id is 1, not 2.");
    }
    assertThat(run(node.config(), "GET k").exitCode()).isEqualTo(4);
  }

  @Test
  @Tag("release")
  void commandRefusesNodeWithSameIdButOtherSettings() throws Exception {
    Path copied = Files.createDirectory(home.resolve("copied"));
    Files.copy(node.data().resolve("cluster.lock"), copied.resolve("cluster.lock"));

    isRefused(copyWith("node_name", "other"), "STOP", "Its node_name is");
    isRefused(copyWith("cluster_name", "green"), "STOP", "Its cluster_name is blue, not green.");
    isRefused(copyWith("node_ip", "127.0.0.2"), "STOP", "Its node_ip is");
    isRefused(copyWith("path", home.resolve("absent")), "STOP", "data directory");
    isRefused(copyWith("path", copied), "STOP", "data directory");
    assertThat(node.ask("PING")).isEqualTo("OK: PONG");
  }

  @Test
  @Tag("release")
  void commandsReachTheNodeWithACopiedOrEditedConfigurationFile() throws Exception {
    Path link = Files.createSymbolicLink(home.resolve("link"), node.data());
    assertThat(run(copyWith("path", link), "PING").err()).isEmpty();
    assertThat(run(copyWith("node_id", "${ONLY_RALED_HAS_THIS}"), "PING").err()).isEmpty();

    node.set("node_name", "renamed").set("path", home.resolve("moved").toString());
    assertThat(run(node.config(), "STOP").out()).isEqualTo("node 1 stopped\n");
  }

  @Test
  void nodeIsRecognizedDespiteEnvironmentOverrides() throws Exception {
    assertThat(NodeConfiguration.read(node.config(), Map.of("RALE_NODE_ID", "2")).socket().path())
        .isEqualTo(node.socket());
    node.set("node_id", "7").set("path", home.resolve("unused").toString());
    isRefused(node.config(), "STOP", "Its node_id is 1, not 7.");

    node.kill9();
    node.environment.putAll(
        Map.of(
            "RALE_NODE_ID",
            "1",
            "RALE_NODE_NAME",
            "first",
            "RALE_DATA_DIR",
            node.data().toString(),
            "RALE_CLUSTER_NAME",
            "green"));
    node.start();

    assertThat(run(copyWith("node_id", 7), "STATUS").out())
        .contains("from_environment=node_id+node_name");
    isRefused(copyWith("node_id", 2), "STOP", "Its node_id is 1, not 2.");
    assertThatThrownBy(() -> NodeConfiguration.read(node.config(), Map.of("RALE_NODE_ID", "2")))
        .hasMessageContaining("is not the node of");
    assertThat(run(node.config(), "STOP").out()).isEqualTo("node 1 stopped\n");
  }

  @Test
  void checkRestoreAndRejoinRefuseDataDirectoryOfAnotherNodeId() throws Exception {
    Path backup = home.resolve("backup");
    assertThat(run(node.config(), "BACKUP " + backup).exitCode()).isZero();
    node.kill9();
    byte[] before = Files.readAllBytes(node.clusterDb());
    node.set("node_id", "2");

    assertThat(new String(node.launch("--check").process().getInputStream().readAllBytes(), UTF_8))
        .contains("FAILED  data directory", "belongs to node 1, not to node 2");
    assertThat(node.exitCode()).isEqualTo(1);
    for (String repair :
        List.of("--restore " + backup + " --replace", "--force-new-cluster", "--rejoin")) {
      assertThat(node.launch((repair + " --exit-when-done").split(" ")).exitCode())
          .as(repair)
          .isEqualTo(3);
    }
    assertThat(Files.readAllBytes(node.clusterDb())).isEqualTo(before);
  }
}
