package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** BENCH against real nodes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(1)
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class BenchIT {
  private static final String RALECTRL = Checkout.ROOT.resolve("scripts/ralectrl").toString();

  @TempDir static Path home;
  private static Cluster cluster;

  @BeforeAll
  static void form() throws Exception {
    cluster = Cluster.formed(home).whole();
  }

  @AfterAll
  static void end() {
    cluster.close();
  }

  private static Process start(List<String> words) throws IOException {
    List<String> command = new ArrayList<>(Host.LOOPBACK.command(List.of(RALECTRL)));
    command.addAll(words);
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(home.resolve("stderr").toFile());
    SmallJvm.environment(builder);
    return builder.start();
  }

  private static String address(Daemon node) {
    return "127.0.0.1:" + node.dstorePort;
  }

  /** Waits for the process to exit successfully, and returns its output. */
  private static JsonNode ended(Process process) throws Exception {
    String out = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(out + Files.readString(home.resolve("stderr"))).isZero();
    return new ObjectMapper().readTree(out);
  }

  private static void awaitKeys(Daemon node, String prefix) {
    Until.holds("keys", () -> node.ask("KEYS " + prefix).contains("\"" + prefix));
  }

  private static long applied(Daemon node) throws IOException {
    return Long.parseLong(node.status().get("last_applied"));
  }

  private static void interrupt(Process process) throws Exception {
    Signal.send("INT", process.pid());
  }

  @Test
  void everyOperationRunsWithoutErrorsOnEveryNode() throws Exception {
    for (Daemon node : cluster.nodes) {
      for (String operation : List.of("put", "get", "local", "mix")) {
        String prefix = operation + node.id + "/";
        List<String> words = new ArrayList<>(List.of("-S", node.socket().toString(), "BENCH"));
        words.addAll(List.of(operation, "--warm-up", "0", "--seconds", "0.5", "-o", "json"));
        words.addAll(List.of("--keys", "100", "--connections", "3", "--prefix", prefix, "--clean"));
        JsonNode json = ended(start(words));
        assertThat(json.get("operations").longValue()).isPositive();
        assertThat(json.get("errors").longValue()).as(json.toString()).isZero();
        assertThat(json.get("latency_ms").get("p50").doubleValue()).isPositive();
        assertThat(node.ask("KEYS " + prefix)).contains("\"count\":0");
      }
    }
  }

  @Test
  void benchmarkSwitchesServerAfterACrashAndLosesOnlyRequestsInFlight() throws Exception {
    Daemon leader = cluster.leader();
    Daemon dying = cluster.follower();
    String servers = address(dying) + "," + address(leader);
    Process process =
        start(
            List.of(
                "-s",
                servers,
                "BENCH",
                "put",
                "--warm-up",
                "0",
                "--seconds",
                "3600",
                "--keys",
                "100",
                "--outstanding",
                "4",
                "--prefix",
                "die/",
                "-o",
                "json"));
    awaitKeys(leader, "die/");
    dying.kill9();
    long applied = applied(leader);
    Until.holds("it writes through the leader", () -> applied(leader) > applied + 100);
    interrupt(process);
    JsonNode json = ended(process);
    assertThat(json.get("server").stringValue()).isEqualTo(address(leader));
    assertThat(json.get("errors_by_kind").get(0).get("kind").stringValue())
        .isEqualTo("connection lost");
    assertThat(json.get("errors_by_kind").get(0).get("count").longValue()).isBetween(1L, 4L);
    cluster.whole();
  }

  @Test
  void interruptedBenchmarkPrintsPartialResults() throws Exception {
    Process process =
        start(
            List.of(
                "-s",
                address(cluster.leader()),
                "BENCH",
                "put",
                "--warm-up",
                "0",
                "--seconds",
                "3600",
                "--keys",
                "100",
                "--prefix",
                "int/",
                "-o",
                "json"));
    awaitKeys(cluster.leader(), "int/");
    // Only 64 requests are in flight, so some of these have been answered.
    long applied = applied(cluster.leader());
    Until.holds("it has measured some", () -> applied(cluster.leader()) > applied + 200);
    interrupt(process);
    JsonNode json = ended(process);
    assertThat(json.get("interrupted").booleanValue()).isTrue();
    assertThat(json.get("operations").longValue()).isPositive();
    assertThat(json.get("seconds").doubleValue()).isLessThan(3600);
  }

  /** Other commands run in shell loops, so BENCH's classes must not slow down their start. */
  @Test
  void putDoesNotLoadBenchmarkClasses() throws Exception {
    Path classes = home.resolve("classes");
    ProcessBuilder builder =
        new ProcessBuilder(RALECTRL, "-s", address(cluster.leader()), "PUT", "k", "v");
    SmallJvm.environment(builder);
    builder
        .environment()
        .merge("RALE_JAVA_OPTS", " -Xlog:class+load:file=" + classes, String::concat);
    assertThat(builder.start().waitFor()).isZero();
    assertThat(Files.readString(classes))
        .contains("org.rale.ralectrl.commands.PutCommand")
        .doesNotContain("org.rale.ralectrl.bench.")
        .doesNotContain("org.HdrHistogram.");
  }
}
