package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** ADD from a file, members by name, and the test for a working cluster. */
class MembershipCommandsTest {
  private static final String DONE =
      "{\"status\":\"ok\",\"node_id\":3,\"leader_id\":3,\"already_member\":false,\"founded\":false}";
  private static final String NO_KEYS =
      "{\"status\":\"ok\",\"keys\":[],\"count\":0,\"truncated\":false}";
  private static final String NO_LEADER =
      "{\"status\":\"error\",\"code\":\"NO_LEADER\",\"message\":\"no leader\"}";

  @TempDir Path directory;

  private static FakeServer server(UnaryOperator<String> replies) throws IOException {
    return FakeServer.tcp(peer -> {
      for (String line = peer.read(); line != null; line = peer.read()) {
        peer.write(replies.apply(line.replaceFirst(".*\"command\":\"(\\w+)\".*", "$1")) + "\n");
      }
    });
  }

  /** A member of a cluster whose nodes have these names, and IDs from 1 on. */
  private static FakeServer member(String... names) throws IOException {
    List<String> nodes = new ArrayList<>();
    for (String name : names) {
      nodes.add(
          "{\"id\":%d,\"name\":\"%s\",\"ip\":\"h\",\"rale_port\":1,\"dstore_port\":2,\"role\":\"follower\",\"state\":\"online\",\"incarnation\":\"00000000000000ab\"}"
              .formatted(nodes.size() + 1, name));
    }
    String list = "{\"status\":\"ok\",\"nodes\":[" + String.join(",", nodes) + "]}";
    return server(command ->
        switch (command) {
          case "STATUS" -> FakeServer.STATUS;
          case "LIST" -> list;
          default -> DONE;
        });
  }

  private static Program.Run run(FakeServer server, String... words) {
    List<String> all = new ArrayList<>(List.of("--server", server.address()));
    all.addAll(List.of(words));
    return new Program().with("RALE_NODE_ID", "1").run(all.toArray(String[]::new));
  }

  /** A file of node 3, at whose address nothing listens. */
  private String file() throws IOException {
    String port = FakeServer.closedAddress().replace("127.0.0.1:", "");
    String text = "NODE_ID = 3\r\nnode_name = \"c\"\r\nexternal_ip = 127.0.0.1\r\ndstore_port = ";
    return Files.writeString(directory.resolve("3.conf"), text + port).toString();
  }

  @Test
  void addTakesTheNodeFromItsFileAndOptionsAndIgnoresEnvironmentVariables() throws IOException {
    try (FakeServer server = member("a")) {
      run(server, "ADD", file()).printed("node 3 added\n");
      run(server, "ADD", file(), "--rale-port", "9").printed("node 3 added\n");
      String add = "\"node_id\":3,\"name\":\"c\",\"ip\":\"127.0.0.1\",\"rale_port\":";
      assertThat(server.requests())
          .anyMatch(line -> line.contains(add + "5001,"))
          .anyMatch(line -> line.contains(add + "9,"));
    }
  }

  @Test
  void addWithConfigFileFoundsAClusterOnlyWithNewClusterOption() throws IOException {
    String empty = "{\"status\":\"ok\",\"node_id\":3,\"cluster_size\":0}";
    try (FakeServer itself = server(command -> command.equals("STATUS") ? empty : DONE);
        FakeServer other = member("a")) {
      assertThat(run(itself, "ADD", file()).err()).contains("--new-cluster", "ADD 3 c 127.0.0.1");
      assertThat(run(other, "ADD", "--new-cluster", file()).exit()).isEqualTo(1);
      assertThat(itself.requests()).noneMatch(line -> line.contains("ADD"));
      assertThat(other.requests()).noneMatch(line -> line.contains("ADD"));
      run(itself, "ADD", "--new-cluster", file()).printed("node 3 added\n");
    }
  }

  @Test
  void addRefusesAFileThatDescribesNoNode() throws IOException {
    Path file = Files.writeString(directory.resolve("rale-pg.conf"), "node = pg1\n");
    try (FakeServer server = member("a")) {
      assertThat(run(server, "ADD", file.toString()).err()).contains("describes no node");
      assertThat(server.requests()).isEmpty();
    }
  }

  @Test
  void transferAndRemoveAcceptAMemberName() throws IOException {
    try (FakeServer server = member("a", "b", "c", "d")) {
      run(server, "TRANSFER", "c").printed("leader is node 3\n");
      run(server, "REMOVE", "c").printed("node 3 removed\n");
      assertThat(server.requests())
          .anyMatch(line -> line.contains("\"TRANSFER\",\"node_id\":3"))
          .anyMatch(line -> line.contains("\"REMOVE\",\"node_id\":3,\"incarnation\""));
    }
  }

  @Test
  void removeRejectsAmbiguousOrUnknownNameAndTreatsANumberAsAnId() throws IOException {
    try (FakeServer server = member("3", "default", "default")) {
      assertThat(run(server, "REMOVE", "default").err()).contains("2 members are named default");
      assertThat(run(server, "REMOVE", "x").err()).contains("no member is named \"x\"");
      assertThat(server.requests()).noneMatch(line -> line.contains("REMOVE"));
      run(server, "REMOVE", "3");
      assertThat(server.requests()).anyMatch(line -> line.contains("\"REMOVE\",\"node_id\":3"));
    }
  }

  @Test
  void aRemovalThatLeavesTwoVotersWarns() throws IOException {
    try (FakeServer server = member("a", "b", "c")) {
      Program.Run run = run(server, "REMOVE", "3");
      assertThat(run.exit()).isZero();
      assertThat(run.out()).isEqualTo("node 3 removed\n");
      assertThat(run.err()).startsWith("ralectrl: warning: only two voters are left");
    }
  }

  @Test
  void statusCheckFailsWithoutALeaderWhilePlainStatusSucceeds() throws IOException {
    try (FakeServer server =
        server(command -> command.equals("STATUS") ? FakeServer.STATUS : NO_LEADER)) {
      assertThat(run(server, "STATUS").exit()).isZero();
      run(server, "STATUS", "--check").failed(3, "ralectrl: error: no leader\n");
    }
  }

  @Test
  void statusCheckFailsIfTheNodesDiskIsFull() throws IOException {
    String full = FakeServer.STATUS.replace("}", ",\"state\":\"disk_full\"}");
    try (FakeServer server = server(command -> command.equals("STATUS") ? full : NO_KEYS)) {
      run(server, "STATUS", "--check")
          .failed(3, "ralectrl: error: node 1 is in the state disk_full\n");
    }
  }

  private static FakeServer reporting(String fields) throws IOException {
    String status = FakeServer.STATUS.replace("}", ",\"state\":\"ok\"," + fields + "}");
    return server(command -> command.equals("STATUS") ? status : NO_KEYS);
  }

  @Test
  void statusCheckFailsOnAFullStoreWhileWaitPasses() throws IOException {
    try (FakeServer size = reporting("\"live_bytes\":999990,\"max_size_bytes\":1000000");
        FakeServer heap =
            reporting("\"memory_bytes\":9000,\"memory_limit_bytes\":9000,\"memory_limit_node\":2");
        FakeServer nearly = reporting("\"live_bytes\":990000,\"max_size_bytes\":1000000")) {
      Program.Run run = run(size, "STATUS", "--check");
      assertThat(run.exit()).isEqualTo(3);
      assertThat(run.err())
          .startsWith("ralectrl: error: the store is full: the data has reached max_size\n");
      assertThat(run(heap, "STATUS", "--check").err()).contains("the memory limit of node 2");
      assertThat(run(size, "STATUS", "--wait").exit()).isZero();
      assertThat(run(nearly, "STATUS", "--check").exit()).isZero();
    }
  }

  @Test
  void statusCheckBlamesWhatAServerHasSaidAndNotThoseThatAreDown() throws IOException {
    String before = FakeServer.closedAddress();
    String after = FakeServer.closedAddress();
    try (FakeServer server = server(command -> NO_LEADER)) {
      new Program()
          .run("-s", before + "," + server.address() + "," + after, "STATUS", "--check")
          .failed(
              3,
              """
              ralectrl: error: no leader
              ralectrl: detail: %s: connection refused
              ralectrl: detail: %s: no leader
              ralectrl: detail: %s: connection refused
              """
                  .formatted(before, server.address(), after));
    }
  }

  @Test
  void statusWithWaitRetriesUntilAReadSucceeds() throws IOException {
    AtomicInteger reads = new AtomicInteger();
    try (FakeServer server =
        server(command ->
            command.equals("STATUS")
                ? FakeServer.STATUS
                : reads.incrementAndGet() == 1 ? NO_LEADER : NO_KEYS)) {
      run(server, "STATUS", "--wait", "-o", "json").printed(FakeServer.STATUS + "\n");
      assertThat(reads).hasValue(2);
    }
  }
}
