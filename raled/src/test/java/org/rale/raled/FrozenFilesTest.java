package org.rale.raled;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.raled.config.ConfigReader;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.peer.TestNode;
import org.rale.raled.startup.FreshStart;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Starts nodes on the {@link Frozen} files, and expects the replies that their release gave. */
@Tag("slow")
class FrozenFilesTest {
  private static final Pattern PORT = Pattern.compile("\\b(74[123][01]|2379)\\b");
  private static final ObjectMapper JSON = new ObjectMapper();

  @TempDir Path home;
  private final Map<String, Integer> ports = new HashMap<>();
  private final List<DaemonNode> running = new ArrayList<>();

  static Stream<Integer> releases() throws IOException {
    return Frozen.releases();
  }

  static Stream<Integer> since02() throws IOException {
    return releases().filter(release -> release >= 2);
  }

  static Stream<Integer> since03() throws IOException {
    return releases().filter(release -> release >= 3);
  }

  static Stream<Integer> since06() throws IOException {
    return releases().filter(release -> release >= 6);
  }

  private static Stream<Arguments> scenes(Map<String, Integer> firstReleases) throws IOException {
    return releases()
        .flatMap(release ->
            firstReleases.keySet().stream()
                .sorted()
                .filter(scene -> firstReleases.get(scene) <= release)
                .map(scene -> Arguments.of(release, scene)));
  }

  static Stream<Arguments> loneNodes() throws IOException {
    return scenes(
        Map.of("plain", 1, "leases", 1, "stopped", 1, "etcd", 2, "saved", 4, "restored", 6));
  }

  static Stream<Arguments> backups() throws IOException {
    return scenes(Map.of("plain", 1, "leases", 1, "etcd", 2));
  }

  @AfterEach
  void stop() throws InterruptedException {
    running.forEach(node -> node.requestStop(/* gracefully= */ false));
    for (DaemonNode node : running) {
      node.awaitEnd();
    }
    running.clear();
  }

  @Test
  void everyArchiveIsOpened() throws IOException {
    try (Stream<Path> files = Files.list(Frozen.ARCHIVES)) {
      assertThat(files.filter(file -> file.toString().endsWith(".tar.gz")))
          .hasSizeGreaterThanOrEqualTo(8)
          .containsExactlyInAnyOrderElementsOf(releases().map(Frozen::archive).toList());
    }
  }

  /** The second start replays whatever the first has appended to the old log. */
  @ParameterizedTest(name = "0.{0} {1}")
  @MethodSource("loneNodes")
  void nodeHasItsContentsAndKeepsThemThroughWritesAndARestart(int release, String scene)
      throws Exception {
    Frozen.unpack(release, scene, home);
    NodeConfig node = configure("n1/raled.conf");

    start(node);
    assertContents(node);
    writeWithLease(node);
    stop();
    start(node);
    assertContents(node);
  }

  @ParameterizedTest(name = "0.{0} {1}")
  @MethodSource("backups")
  void backupIsRestored(int release, String scene) throws Exception {
    Frozen.unpack(release, scene, home);
    NodeConfig node = configure("n1/raled.conf");

    assertThat(freshStart(node).restore(home.resolve("backup"), null, /* replace= */ true))
        .isEmpty();
    start(node);
    assertContents(node);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("releases")
  void stoppedClusterStartsWithTheContentsOnEveryMember(int release) throws Exception {
    Frozen.unpack(release, "members", home);
    List<NodeConfig> members = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      members.add(configure("n" + id + "/raled.conf"));
    }

    start(members.toArray(NodeConfig[]::new));
    writeWithLease(members.get(2));
    for (NodeConfig member : members) {
      assertContents(member);
    }
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("releases")
  void retryOfAnOldWriteIsNotAppliedAgain(int release) throws Exception {
    Frozen.unpack(release, "plain", home);
    NodeConfig node = configure("n1/raled.conf");
    start(node);

    // The clients' IDs are the MD5 sums of "snapshot\n" and "log\n".
    Map.of(
            "snapshot",
            "3ff9c9001cb1d8ddfec3f08ee2f580e5",
            "log",
            "9a115ebc25a0a303b3ffee1a7437146d")
        .forEach((place, client) ->
            done(
                node,
                ("{'command':'PUT','key':'%s/retried','value':'once','client_id':'%s',"
                        + "'sequence':1,'retry':true}")
                    .formatted(place, client)));
    assertContents(node);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since02")
  void passwordsStillLogIn(int release) throws Exception {
    Frozen.unpack(release, "etcd", home);
    NodeConfig node = configure("n1/raled.conf");
    start(node);

    try (EmbeddedNode.Connection client =
        new EmbeddedNode.Connection("127.0.0.1", "127.0.0.1", node.dstorePort())) {
      assertThat(client.ask("AUTH snapshot-user frozen-password")).startsWith("OK");
      assertThat(client.ask("GET snapshot/changed")).contains("second");
      assertThat(client.ask("PUT snapshot/changed third")).startsWith("ERROR");
    }
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since03")
  void nodeOfInitStartsWithItsConfigurationAndCertificates(int release) throws Exception {
    Frozen.unpack(release, "setup", home);
    NodeConfig node = configure("setup/node.conf");

    start(node);
    assertContents(node);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since06")
  void restoreThatWasLeftInTheStartCommandIsNotRepeated(int release) throws Exception {
    Frozen.unpack(release, "restored", home);
    NodeConfig node = configure("n1/raled.conf");

    assertThat(freshStart(node).restore(home.resolve("source"), null, /* replace= */ true))
        .isPresent();
    start(node);
    assertContents(node);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since06")
  void supersededDiskStaysOut(int release) throws Exception {
    Frozen.unpack(release, "superseded", home);
    NodeConfig node = configure("n3/raled.conf");

    launch(node);
    assertThat(done(node, "{'command':'STATUS'}").path("state").asString()).isEqualTo("superseded");
  }

  /** Changes only the paths, the ports and the timeouts, and makes the users' rights count. */
  private NodeConfig configure(String name) throws IOException {
    Path file = home.resolve(name);
    String text = Files.readString(file).replace("/mnt/frozen", home.toString());
    Files.writeString(
        file,
        PORT.matcher(text)
            .replaceAll(port -> "" + ports.computeIfAbsent(port.group(), unused -> freePort())));
    return ConfigReader.read(
            file,
            Map.of(
                "RALE_ELECTION_TIMEOUT_MIN",
                "300",
                "RALE_ELECTION_TIMEOUT_MAX",
                "600",
                "RALE_COMMUNICATION_TIMEOUT",
                "30",
                "RALE_REQUIRE_AUTH",
                "true"))
        .config()
        .orElseThrow();
  }

  private static int freePort() {
    try {
      return EmbeddedNode.freePort("0.0.0.0");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private FreshStart freshStart(NodeConfig node) {
    return new FreshStart(home.resolve("n1/raled.conf"), node, true, null, System.err);
  }

  private void launch(NodeConfig config) throws Exception {
    DaemonNode node = new DaemonNode(config);
    running.add(node);
    node.start(/* mayFound= */ true);
  }

  private void start(NodeConfig... nodes) throws Exception {
    for (NodeConfig node : nodes) {
      launch(node);
    }
    for (NodeConfig node : nodes) {
      TestNode.until(
          "node " + node.nodeId() + " serves", () -> isOk(ask(node, "{\"command\":\"KEYS\"}")));
    }
  }

  /** Leaves entries of this release in the log, and the keys as they were. */
  private static void writeWithLease(NodeConfig node) {
    long lease = done(node, "{'command':'LEASE GRANT','ttl_ms':60000}").path("lease").asLong();
    done(node, "{'command':'PUT','key':'new','value':'v','lease':" + lease + "}");
    done(node, "{'command':'LEASE KEEPALIVE','lease':" + lease + "}");
    done(node, "{'command':'LEASE REVOKE','lease':" + lease + "}");
  }

  private void assertContents(NodeConfig node) throws IOException {
    List<String> lines = Files.readAllLines(home.resolve("contents"));
    assertThat(lines).hasSizeGreaterThan(4);
    for (int i = 0; i < lines.size(); i += 2) {
      String request = lines.get(i);
      ObjectNode expected = (ObjectNode) JSON.readTree(lines.get(i + 1));
      JsonNode actual = ask(node, request);
      assertThat(isOk(expected)).as(lines.get(i + 1)).isTrue();
      if (!expected.has("key") && expected.has("revision")) {
        // The table's own revision grows with each election.
        assertThat(actual.path("revision").asLong())
            .isGreaterThanOrEqualTo(expected.remove("revision").asLong());
      }
      assertIncludes(request, actual, expected);
    }
  }

  /** Later releases may add members to an object. */
  private static void assertIncludes(String where, JsonNode actual, JsonNode expected) {
    if (expected.isObject()) {
      expected
          .properties()
          .forEach(member ->
              assertIncludes(
                  where + "." + member.getKey(), actual.path(member.getKey()), member.getValue()));
    } else if (expected.isArray()) {
      assertThat(actual).as(where).hasSameSizeAs(expected);
      for (int i = 0; i < expected.size(); i++) {
        assertIncludes(where + "[" + i + "]", actual.get(i), expected.get(i));
      }
    } else {
      assertThat(actual.toString()).as(where).isEqualTo(expected.toString());
    }
  }

  private static boolean isOk(JsonNode reply) {
    return reply.path("status").asString().equals("ok");
  }

  private static JsonNode done(NodeConfig node, String request) {
    JsonNode reply = ask(node, request.replace('\'', '"'));
    assertThat(isOk(reply)).as("%s: %s", request, reply).isTrue();
    return reply;
  }

  private static JsonNode ask(NodeConfig node, String request) {
    try (SocketChannel socket =
        SocketChannel.open(UnixDomainSocketAddress.of(node.controlSocket()))) {
      socket.write(UTF_8.encode(request + "\n"));
      return JSON.readTree(new BufferedReader(Channels.newReader(socket, UTF_8)).readLine());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
