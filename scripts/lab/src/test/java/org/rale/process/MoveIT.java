package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.Machines.advice;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.client.tls.TlsContext;

/** Members get other addresses, with real daemons. */
@Tag("release")
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MoveIT {
  private static final List<String> NODES = List.of("a", "b", "c");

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

  private static int id(String node) {
    return NODES.indexOf(node) + 1;
  }

  /** The file has a secret, and paths that are relative to raled's working directory. */
  private void writeByHand(String file, String node, String address) throws IOException {
    List<String> members = new ArrayList<>();
    for (String each : NODES) {
      Machines.PortPair ports = machines.ports(each);
      String host = each.equals(node) ? address : "127.0.1." + id(each);
      members.add("%d:%s:%s:%d:%d".formatted(id(each), each, host, ports.rale(), ports.dstore()));
    }
    Files.createDirectories(machines.file(file, ""));
    Files.writeString(
        machines.config(file),
        """
        node_id = %d
        node_name = %s
        node_ip = %s   # this machine
        rale_port = %d
        dstore_port = %d
        cluster_members = %s
        path = %s
        log_directory = log
        communication_socket = %s
        shared_secret = "a secret that all of these nodes share"
        election_timeout_min = 1500
        election_timeout_max = 3000
        """
            .formatted(
                id(node),
                node,
                address,
                machines.ports(node).rale(),
                machines.ports(node).dstore(),
                String.join(", ", members),
                machines.file(file, "data"),
                machines.file(file, "raled.sock")));
    Files.setPosixFilePermissions(
        machines.config(file), PosixFilePermissions.fromString("rw-------"));
  }

  private void foundByHand() throws Exception {
    for (String node : NODES) {
      writeByHand(node, node, "127.0.1." + id(node));
      machines.raled(node, "--daemon");
    }
    for (String node : NODES) {
      Until.holds("three voters", () -> machines.ask(node, "STATUS").contains(" voters=3,"));
    }
  }

  private boolean records(String observer, String node, String address) throws IOException {
    return machines
        .ask(observer, "LIST")
        .matches(".*\"" + node + "\", ?\"ip\": ?\"" + address + "\".*");
  }

  private void awaitEverywhere(String node, String address) {
    for (String observer : NODES) {
      Until.holds(
          observer + " has " + node + " at " + address, () -> records(observer, node, address));
    }
  }

  @Test
  void manuallyConfiguredClusterChangesAddressesUnderLoadWithoutLosingWrites() throws Exception {
    foundByHand();
    Ledger ledger = new Ledger();
    List<Writer.Server> servers =
        NODES.stream().<Writer.Server>map(node -> timeout -> machines.connect(node)).toList();
    Writer writer = new Writer(0, servers, ledger).start();
    try {
      for (String node : NODES) {
        awaitWrites(ledger);
        assertThat(machines.done(node, "MOVE --address 127.0.2." + id(node))).contains("has moved");
        assertThat(records(node, node, "127.0.2." + id(node))).isTrue();
        assertThat(machines.ask(node, "STATUS")).contains(" voters=3,");
      }
      assertThat(machines.config("a")).content().contains("node_ip = 127.0.2.1   # this machine");
      assertThat(Files.getPosixFilePermissions(machines.config("a"))).hasSize(2);

      // All at once, as containers do that are created again: only the configuration changes.
      awaitWrites(ledger);
      for (String node : NODES) {
        machines.kill(node);
        machines.edit(node, "127\\.0\\.[12]\\.", "127.0.3.");
      }
      for (String node : NODES) {
        machines.raled(node, "--daemon");
      }
      NODES.forEach(node -> awaitEverywhere(node, "127.0.3." + id(node)));
      awaitWrites(ledger);
    } finally {
      writer.stop();
    }
    try (Client client = machines.connect("b")) {
      assertThat(ledger.check(client)).isPositive();
    }
    assertThat(ledger.faults()).isEmpty();
    assertThat(machines.done("a", "DOCTOR")).doesNotContain("not recorded", "can't connect");
  }

  private static void awaitWrites(Ledger ledger) {
    long before = ledger.acknowledgements();
    Until.holds("further writes", () -> ledger.acknowledgements() > before + 20);
  }

  @Test
  void S_23_aCopyOfARunningNodesDiskDoesNotTakeItsPlace() throws Exception {
    foundByHand();
    machines.kill("b");
    writeByHand("copy", "b", "127.0.2.2");
    Files.copy(
        machines.file("b", "data/cluster.db"),
        Files.createDirectories(machines.file("copy", "data")).resolve("cluster.db"));
    machines.raled("b", "--daemon");
    Until.holds(
        "links to both others",
        () -> machines.ask("b", "STATUS").matches(".*peer_1_links=both.*peer_3_links=both.*"));
    machines.raled("copy", "--daemon");

    assertThat(machines.refused("copy", "MOVE --address 127.0.2.9"))
        .contains("another process runs as node 2", "was stopped");
    assertThat(machines.answers("copy")).isFalse();
    assertThat(machines.refused("a", "MOVE --node b --address 127.0.2.9"))
        .contains("is running, and is configured at 127.0.1.2");
    awaitEverywhere("b", "127.0.1.2");
    Until.holds("a write", () -> machines.ask("b", "PUT k v").equals("OK: v"));
  }

  @Test
  void S_24_machineLeftBehindByAMoveIsSupersededAndCanRejoin() throws Exception {
    foundByHand();
    machines.kill("b");
    writeByHand("moved", "b", "127.0.2.2");
    Files.copy(
        machines.file("b", "data/cluster.db"),
        Files.createDirectories(machines.file("moved", "data")).resolve("cluster.db"));
    machines.raled("moved", "--daemon");
    Until.holds(
        "the move is complete", () -> Files.exists(machines.file("a", "data/cluster.db.moves")));
    machines.done("moved", "PUT k after");

    machines.raled("b", "--daemon");
    Until.holds("it stops serving", () -> machines.ask("b", "STATUS").contains("state=superseded"));
    assertThat(machines.refused("b", "STATUS --check")).contains("--rejoin");
    assertThat(machines.run("b", "DOCTOR").out()).contains("b is in state superseded");
    machines.done("moved", "STATUS --wait");

    machines.kill("b");
    machines.kill("moved");
    machines.raled("b", "--rejoin --exit-when-done");
    machines.raled("b", "--daemon");
    assertThat(machines.done("b", "GET k")).contains("after");
  }

  @Test
  void tlsClusterWhoseAddressesAllChangedRecoversAfterSuggestedMoveCommand() throws Exception {
    machines.done("a", "INIT --address 127.0.1.1");
    machines.done("b", "JOIN " + machines.token("a") + " --address 127.0.1.2");
    machines.done("a", "PUT k v");
    machines.kill("a");
    machines.kill("b");

    List<FutureTask<String>> moves =
        List.of(
            new FutureTask<>(() -> machines.done("a", "MOVE --address 127.0.2.1")),
            new FutureTask<>(() -> machines.done("b", "MOVE --address 127.0.2.2")));
    moves.forEach(move -> new Thread(move).start());
    Until.holds("a's advice", () -> machines.ask("a", "STATUS").contains("address_warning"));
    String introduce =
        advice(machines.ask("a", "STATUS"), "ralectrl (MOVE --node ID --address ADDRESS)");
    machines.done("a", introduce.replace("ID", "2").replace("ADDRESS", "127.0.2.2"));
    for (FutureTask<String> move : moves) {
      assertThat(move.get()).contains("has moved");
    }
    assertThat(machines.done("b", "GET k")).contains("v");

    machines.done("b", "MOVE --address 127.0.3.2");
    assertThat(records("a", "b", "127.0.3.2")).isTrue();
    assertThat(
            org.rale.tls.Certificates.hosts(
                TlsContext.certificates(machines.file("b", "tls/node.crt")).get(0)))
        .contains("127.0.3.2", "b")
        .doesNotContain("127.0.2.2");
  }
}
