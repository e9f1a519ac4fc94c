package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.rale.process.Machines.advice;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Provokes the refusals of INIT, JOIN and MOVE, and does what each advises. {@code JoinIT} has
 * those about tokens, names and {@code --replace}, and {@code MoveIT} the one about {@code --node}.
 */
@Tag("release")
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SetupHintsIT {
  private static final String INIT = "INIT --address 127.0.1.1";

  @TempDir private Path directory;
  private Machines machines;

  @BeforeEach
  void begin() {
    machines = new Machines(directory);
  }

  @AfterEach
  void end() throws IOException {
    machines.close();
  }

  private String join(int host) throws IOException {
    return "JOIN " + machines.token("a") + " --address 127.0.1." + host;
  }

  private void moveAway(Path path) throws IOException {
    Files.move(path, Files.createTempDirectory(directory, "away").resolve("it"));
  }

  /** Does what "To set the machine up from scratch" says. */
  private void startOver(String node, String refusal) throws IOException {
    machines.kill(node);
    for (String path : advice(refusal, "stop raled, and move (.*) away").split(", | and ")) {
      moveAway(Path.of(path));
    }
  }

  /** A single node never calls the address, which is one of those reserved for documentation. */
  @Test
  void initWithNonLocalAddressSucceedsWithTheSuggestedBindAddress() throws Exception {
    String init = "INIT --address 192.0.2.1";
    String bind = advice(machines.refused("a", init), "add: (--bind-address \\S+)");
    machines.done("a", init + " " + bind);
    assertThat(machines.ask("a", "LIST")).contains("192.0.2.1");

    machines.done("a", "MOVE --address 192.0.2.2");
    assertThat(machines.ask("a", "LIST")).contains("192.0.2.2");
    assertThat(machines.ask("a", "PUT k v")).isEqualTo("OK: v");
  }

  @Test
  void hintsResolveRefusedInitAddAndMoveOnASingleNode() throws Exception {
    assertThat(machines.refused("a", "MOVE --address 127.0.1.1")).contains("Use ralectrl JOIN");
    int port = machines.ports("a").dstore();
    try (ServerSocket taken =
        new ServerSocket(Ports.free(), 1, InetAddress.getByName("127.0.1.1"))) {
      String refusal = machines.refused("a", INIT + " --dstore-port " + taken.getLocalPort());
      machines.done("a", INIT + " " + advice(refusal, "another with (\\S+)\\.") + " " + port);
    }
    machines.done("a", "PUT k v");

    String refusal = machines.refused("a", "INIT --address 127.0.2.1");
    machines.done(
        "a",
        advice(refusal, "run ralectrl (MOVE.*) with the same --address") + " --address 127.0.2.1");
    assertThat(machines.done("a", "INIT --address 127.0.2.1")).contains("already a member");

    refusal = machines.refused("a", "ADD 1 a 127.0.3.1 " + machines.ports("a").rale() + " " + port);
    String move = advice(refusal, "ralectrl (MOVE --address \\S+)");
    Path key = machines.file("a", "tls/ca.key");
    Path safe = Files.move(key, directory.resolve("safe"));
    Files.move(safe, Path.of(advice(machines.refused("a", move), "Put it back at (\\S+)\\.")));
    machines.done("a", move);
    assertThat(machines.ask("a", "LIST")).contains("127.0.3.1");
    assertThat(machines.ask("a", "GET k")).isEqualTo("OK: v");

    machines.kill("a");
    Files.delete(machines.file("a", "data/cluster.db"));
    startOver("a", machines.refused("a", INIT));
    machines.done("a", INIT);
  }

  @Test
  void hintsResolveRefusedInitAndJoinInAMultiNodeCluster() throws Exception {
    machines.done("a", INIT);
    machines.done("a", "PUT k v");

    // A directory in place of the key interrupts the JOIN.
    String join = join(2);
    Path obstacle = Files.createDirectories(machines.file("b", "tls/node.key"));
    machines.refused("b", join);
    Files.delete(obstacle);
    assertThat(machines.refused("b", "INIT --address 127.0.1.2")).contains("Repeat that command");
    machines.done("b", join);

    machines.done("c", "INIT --address 127.0.1.3");
    startOver("c", machines.refused("c", join(3)));
    machines.done("c", join(3));

    // The certificate lacks the address that was edited in, so the others can't confirm it.
    machines.kill("b");
    machines.edit("b", "127\\.0\\.1\\.2", "127.0.2.2");
    String refusal = machines.refused("b", "JOIN " + machines.token("a"));
    assertThat(machines.done("a", "DOCTOR")).contains("new address is not recorded");
    machines.done("b", advice(refusal, "run: ralectrl (MOVE .*)"));
    assertThat(machines.ask("b", "LIST")).contains("127.0.2.2");

    machines.kill("c");
    Files.delete(machines.file("c", "data/cluster.db"));
    assertThat(machines.refused("c", "INIT")).contains("JOIN it with a new token and --replace");
    machines.done("c", join(3) + " --replace c");
    assertThat(machines.ask("c", "GET k")).isEqualTo("OK: v");

    // An edited file is kept, and the node returns by a rejoin.
    machines.kill("b");
    Files.delete(machines.file("b", "data/cluster.db"));
    refusal = machines.refused("b", "JOIN " + machines.token("a"));
    String server = " --server 127.0.1.1:" + machines.ports("a").dstore();
    machines.raled("b", "--daemon " + advice(refusal, "raled (--rejoin)") + server);
    Until.holds("the data", () -> machines.ask("b", "GET k").equals("OK: v"));
  }

  @Test
  void S_22_emptiedMemberIsSentBackToItsClusterAndFoundsNoSecondOne() throws Exception {
    machines.done("a", INIT);
    machines.done("b", join(2));
    machines.done("c", join(3));
    machines.done("a", "PUT k v");

    // First the data is lost, and raled is started again. Then the whole volume is lost.
    machines.kill("a");
    Files.delete(machines.file("a", "data/cluster.db"));
    machines.raled("a", "--daemon");
    assertThat(machines.refused("a", INIT)).contains("still call").doesNotContain("away");
    machines.kill("a");
    moveAway(machines.file("a", ""));
    String refusal = machines.refused("a", INIT);
    assertThat(refusal).contains("still call").doesNotContain("away");
    assertThat(machines.file("a", "")).doesNotExist();

    String join = advice(refusal, "ralectrl (JOIN - .*) <<<'TOKEN'");
    machines.done("a", join.replace("JOIN -", "JOIN " + machines.token("b")));
    assertThat(machines.ask("a", "GET k")).isEqualTo("OK: v");
    assertThat(machines.ask("a", "STATUS")).contains("voters_online=3");

    // The former id with a member's address: that member must not be told to discard its files.
    Machines.PortPair ports = machines.ports("b");
    assertThat(machines.refused("a", "ADD 1 b 127.0.1.2 " + ports.rale() + " " + ports.dstore()))
        .doesNotContain("away");
  }

  @Test
  void singleNodeThatHasLostItsVolumeStartsFromScratchAsAdvised() throws Exception {
    machines.done("a", INIT);
    machines.kill("a");
    Files.delete(machines.file("a", "data/cluster.db"));
    machines.raled("a", "--daemon");
    assertThat(machines.refused("a", INIT)).contains("from scratch");
    machines.kill("a");
    moveAway(machines.file("a", ""));
    startOver("a", machines.refused("a", INIT));
    machines.done("a", INIT);
  }

  @Test
  void replacementThatIsInterruptedAfterItHasJoinedAdvisesOnlyTheRotation() throws Exception {
    machines.done("a", INIT);
    machines.done("b", join(2));
    machines.done("c", join(3));
    machines.kill("c");
    Machines.PortPair ports = machines.ports("d");
    String command =
        "--config=%s --timeout=120 %s --name=d --replace=c --rale-port=%d --dstore-port=%d"
            .formatted(machines.config("d"), join(4), ports.rale(), ports.dstore());
    ProcessBuilder builder = new ProcessBuilder(Cli.RALECTRL.toString()).redirectErrorStream(true);
    builder.command().addAll(List.of(command.split(" ")));
    SmallJvm.environment(builder);
    Process process = builder.start();
    assertThat(process.inputReader().readLine()).contains("has joined in place of c");
    // Process.destroy would close the output.
    process.toHandle().destroy();

    String rest = String.join("\n", process.inputReader().lines().toList());
    assertThat(rest).doesNotContain("one voter short");
    String rotate = advice(rest, "run: ralectrl (ROTATE .*)");
    Until.holds("the rotation", () -> machines.run("d", rotate).exitCode() == 0);
    assertThat(machines.ask("d", "STATUS")).contains("voters_online=3", "cluster_keys=current");
  }

  @Test
  void moveOfSupervisedNodeSucceedsAfterTheSuggestedManualRestart() throws Exception {
    try (Daemon node = new Daemon(directory, 1).set("bind_ip", "0.0.0.0").launch()) {
      Until.holds("a cluster", () -> node.ask("ADD " + node.words()).startsWith("OK"));
      String refusal = machines.refused("a", "MOVE --address 127.0.2.1 --config " + node.config());
      node.kill9();
      node.launch();
      Until.holds("the restart", () -> node.says("node_ip", "127.0.2.1"));
      machines.done("a", advice(refusal, "then run: ralectrl (MOVE .*)"));
      assertThat(node.isRunning()).isTrue();
      assertThat(node.ask("LIST")).contains("127.0.2.1");
    }
  }

  @Test
  void S_22_scriptRepeatedOnARebuiltFirstMachineMakesNoDatabaseAndSparesTheMembers()
      throws Exception {
    assumeTrue(
        !System.getProperty("user.name").equals("root")
            || new ProcessBuilder("id", "postgres").start().waitFor() == 0,
        "as root, the set-up needs the user postgres");
    machines.done("a", INIT);
    machines.done("b", join(2));
    machines.done("c", join(3));
    machines.kill("a");
    moveAway(machines.config("a"));
    moveAway(machines.file("a", ""));
    machines.done("a", INIT);

    // Without PostgreSQL's programs, a set-up that passes the check goes no further.
    Path config = directory.resolve("pg.conf");
    List<String> setup =
        new ArrayList<>(
            List.of(
                Checkout.ROOT.resolve("scripts/postgresql/rale-pg").toString(),
                "--config",
                config.toString(),
                "setup",
                "--yes",
                "--raled-config",
                machines.config("a").toString(),
                "--directory",
                directory.resolve("pg").toString(),
                "--bin-directory",
                directory.resolve("none").toString()));
    String refusal = failure(setup);
    assertThat(refusal).contains("second primary", "client at 127.0.");
    assertThat(config).doesNotExist();
    setup.add(advice(refusal, "add (--\\S+)\\."));
    assertThat(failure(setup))
        .contains("warning: there may be two clusters")
        .doesNotContain("second primary");

    for (String command : List.of(join(2), "INIT --address 127.0.2.2")) {
      assertThat(machines.refused("b", command)).contains("keep its data").doesNotContain("away");
    }
    machines.kill("c");
    assertThat(machines.refused("c", join(3))).contains("Keep its data").doesNotContain("away");
  }

  private static String failure(List<String> command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isNotZero();
    return said;
  }
}
