package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.clusterdb.ClusterDbFile;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** ralectrl BACKUP, raled --restore and raled --force-new-cluster. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BackupIT {
  private static final int KEYS = 40;
  private static final int VALUE_BYTES = 200_000;

  @TempDir Path home;

  /** Returns the fields of a line of JSON as text. */
  private static Map<String, String> fields(String line) {
    Map<String, String> fields = new TreeMap<>();
    try (var parser = new JsonFactory().createParser(ObjectReadContext.empty(), line)) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = parser.currentName();
        parser.nextToken();
        fields.put(name, parser.getString());
      }
    }
    return fields;
  }

  private static Daemon restored(Daemon node, Path backup) throws IOException {
    return node.launch("--restore", backup.toString()).awaitReady();
  }

  @Test
  void backupOfFollowerUnderLoadRestoresAConsistentState() throws Exception {
    Path backup = home.resolve("backup");
    ExecutorService thread = Executors.newSingleThreadExecutor();
    AtomicBoolean enough = new AtomicBoolean();
    AtomicInteger acknowledged = new AtomicInteger();
    try (Cluster cluster = Cluster.formed(home)) {
      Daemon follower = cluster.follower();
      for (int i = 0; i < 40; i++) {
        cluster.put("bulk" + i, "v".repeat(50_000 + i));
      }
      Future<Void> writer = thread.submit(() -> write(follower, enough, acknowledged));
      Until.holds("writes", () -> acknowledged.get() > 50);
      int before = acknowledged.get();
      Cli.Ended ended = Cli.to(follower, "BACKUP", "--output", "json", backup.toString());
      assertThat(ended.exitCode()).as(ended.err()).isZero();
      assertThat(ended.err()).isEmpty();
      Until.holds("writes go on", () -> acknowledged.get() > before + 20);
      enough.set(true);
      writer.get();
      Map<String, String> done = fields(ended.out());
      assertThat(done).containsEntry("size", "" + Files.size(backup)).containsEntry("keys", "42");
      assertThat(done).containsEntry("cluster_id", follower.status().get("cluster_id"));

      try (Daemon other = new Daemon(Files.createDirectories(home.resolve("r")), 7)) {
        restored(other, backup);
        Until.holds("it leads", () -> other.says("role", "leader"));
        assertThat(other.status()).containsEntry("cluster_size", "1").containsEntry("keys", "42");
        assertThat(other.says("cluster_id", done.get("cluster_id"))).isFalse();
        int a = Integer.parseInt(other.ask("GET a").substring("OK: ".length()));
        int b = Integer.parseInt(other.ask("GET b").substring("OK: ".length()));
        assertThat(b).as("what was acknowledged before is in it").isGreaterThanOrEqualTo(before);
        assertThat(a - b).as("b is written when a was").isBetween(0, 1);
        assertSameAs(other, backup);
        Map<String, String> put =
            fields(other.ask("{\"command\":\"PUT\",\"key\":\"n\",\"value\":\"v\"}"));
        assertThat(Long.parseLong(put.get("revision")))
            .isGreaterThan(Long.parseLong(done.get("index")));
      }
    } finally {
      enough.set(true);
      thread.shutdown();
    }
  }

  @Test
  void S_28_eachRestoreOfOneBackupEndsTheWatchesAndRaisesTheFencingToken() throws Exception {
    String backup = home.resolve("backup").toString();
    try (Daemon node = new Daemon(home, 1).start()) {
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      node.ask("PUT db/primary pg1");
      assertThat(Cli.to(node, "BACKUP", backup).exitCode()).isZero();
      for (int round = 0; round < 2; round++) {
        node.ask("PUT db/primary pg2");
        long token = fencingToken(node);
        node.kill9();
        Files.delete(node.clusterDb());
        node.launch("--restore", backup).awaitReady();
        Until.holds("the old value", () -> node.ask("GET db/primary").equals("OK: pg1"));

        assertThat(fencingToken(node)).isGreaterThan(token);
        assertThat(node.ask("WATCH db/ FROM " + token)).contains("too old");
        assertThat(node.ask("WAIT db/primary " + token)).contains("too old");
        assertThat(Cli.to(node, "WATCH", "db/primary", "--from", "" + token).exitCode())
            .isEqualTo(5);
      }
    }
  }

  private static long fencingToken(Daemon node) throws Exception {
    return Long.parseLong(
        Cli.to(node, "LOCK", "job", "--", "printenv", "RALE_LOCK_TOKEN").out().strip());
  }

  /** Keeps writing the same number first to a, then to b. */
  private static Void write(Daemon node, AtomicBoolean enough, AtomicInteger acknowledged)
      throws IOException {
    try (Client client = node.connect()) {
      for (int i = 1; !enough.get(); i++) {
        assertThat(client.ask("PUT a " + i)).isEqualTo("OK: " + i);
        assertThat(client.ask("PUT b " + i)).isEqualTo("OK: " + i);
        acknowledged.set(i);
      }
    }
    return null;
  }

  /** Every key of the backup, with value and revisions. */
  private static void assertSameAs(Daemon node, Path backup) throws Exception {
    Cli.Ended keys = Cli.run("DB", "keys", "--values", "-o", "json", backup.toString());
    assertThat(keys.exitCode()).as(keys.err()).isZero();
    assertThat(keys.err()).contains("this is a backup of cluster");
    int count = 0;
    for (String line : keys.out().lines().toList()) {
      Map<String, String> expected = fields(line);
      Map<String, String> found =
          fields(node.ask("{\"command\":\"GET\",\"key\":\"%s\"}".formatted(expected.get("key"))));
      for (String name : new String[] {"value", "revision", "created_revision", "version"}) {
        assertThat(found.get(name)).as(name).isEqualTo(expected.get(name));
      }
      count++;
    }
    assertThat(count).isEqualTo(42);
  }

  /** Returns the state hash of the file's snapshot, as STATUS shows it. */
  private static String hash(Path path) throws Exception {
    try (ClusterDbFile file = ClusterDbFile.open(path)) {
      return "%016x".formatted(file.survey(/* applyLog= */ false).held().table().stateHash());
    }
  }

  @Test
  @Tag("release")
  void backupHasTheSameStateHashAndItsRestoreAcceptsNewMembers() throws Exception {
    Path backup = home.resolve("backup");
    try (Daemon node = new Daemon(home, 1);
        Daemon other = new Daemon(Files.createDirectories(home.resolve("r")), 1);
        Daemon second = new Daemon(home, 2)) {
      node.start();
      node.ask("ADD " + node.words());
      assertThat(node.ask("PUT k v")).isEqualTo("OK: v");
      assertThat(Cli.to(node, "BACKUP", backup.toString()).exitCode()).isZero();
      restored(other, backup);
      Until.holds("it leads", () -> other.says("role", "leader"));
      String hash = node.status().get("state_hash");
      assertThat(hash(backup)).isEqualTo(hash);
      String get = "{\"command\":\"GET\",\"key\":\"k\"}";
      assertThat(other.ask(get)).isEqualTo(node.ask(get));

      second.start();
      assertThat(other.ask(second.addRequest(Until.PATIENCE))).startsWith("{\"status\":\"ok\"");
      Until.holds("it has the data", () -> second.ask("GET k LOCAL").equals("OK: v"));
      assertThat(second.says("cluster_id", other.status().get("cluster_id"))).isTrue();
      other.kill9();
      other.launch("--restore", backup.toString());
      assertThat(other.exitCode()).isEqualTo(2);
      assertThat(other.log()).contains("file \"" + other.clusterDb() + "\" already exists");
      other.start();

      node.kill9();
      Files.copy(backup, node.clusterDb(), StandardCopyOption.REPLACE_EXISTING);
      assertThat(node.launch().exitCode()).isEqualTo(3);
      assertThat(node.log()).contains("is a backup", "raled --restore BACKUP");
    }
  }

  /**
   * Sends a signal to a running BACKUP, and returns its exit code. A proxy holds back the second
   * half of the data, so the BACKUP can't finish first.
   */
  private static int end(Daemon node, Path backup, String signal) throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket proxy = new ServerSocket(0, 1, loopback)) {
      String server = "--server=127.0.0.1:" + proxy.getLocalPort();
      List<String> words =
          List.of(Cli.RALECTRL.toString(), server, "--timeout=600", "BACKUP", backup.toString());
      ProcessBuilder builder = new ProcessBuilder(Host.LOOPBACK.command(words));
      SmallJvm.environment(builder);
      Process ralectrl = builder.start();
      try (Socket front = proxy.accept();
          Socket back = new Socket(loopback, node.dstorePort)) {
        forward(front, back, Long.MAX_VALUE);
        forward(back, front, (long) KEYS * VALUE_BYTES / 2);
        Path partial = backup.resolveSibling(backup.getFileName() + ".partial");
        Until.holds("the backup is under way", () -> Files.size(partial) > VALUE_BYTES);
        Signal.send(signal, ralectrl.pid());
        return ralectrl.waitFor();
      } finally {
        ralectrl.destroyForcibly();
      }
    }
  }

  /** Copies about {@code limit} bytes in the background. */
  private static void forward(Socket from, Socket to, long limit) {
    Runnable copy =
        () -> {
          byte[] buffer = new byte[1 << 16];
          try {
            int count;
            for (long sent = 0;
                sent < limit && (count = from.getInputStream().read(buffer)) > 0;
                sent += count) {
              to.getOutputStream().write(buffer, 0, count);
            }
          } catch (IOException e) {
            // The test has closed the sockets.
          }
        };
    new Thread(copy).start();
  }

  private static void fill(Daemon node) throws IOException {
    node.start();
    node.ask("ADD " + node.words());
    for (int i = 0; i < KEYS; i++) {
      assertThat(node.ask("PUT k" + i + " " + "v".repeat(VALUE_BYTES))).startsWith("OK: ");
    }
  }

  @Test
  @Tag("release")
  void killedBackupLeavesOnlyAPartialFileAndTheNextOneSucceeds() throws Exception {
    Path backup = home.resolve("backup");
    Path partial = home.resolve("backup.partial");
    try (Daemon node = new Daemon(home, 1)) {
      fill(node);
      assertThat(end(node, backup, "KILL")).isEqualTo(137);
      assertThat(backup).doesNotExist();
      assertThat(partial).exists();

      Cli.Ended ended = Cli.to(node, "BACKUP", backup.toString());
      assertThat(ended.exitCode()).as(ended.err()).isZero();
      assertThat(ended.out()).startsWith(backup + ": 40 keys of cluster ");
      assertThat(partial).doesNotExist();
      assertThat(Cli.run("DB", "dump", backup.toString()).exitCode()).isZero();
    }
  }

  @Test
  @Tag("release")
  void interruptedBackupDeletesItsPartialFile() throws Exception {
    Path backup = home.resolve("backup");
    try (Daemon node = new Daemon(home, 1)) {
      fill(node);
      for (String signal : new String[] {"INT", "TERM", "HUP"}) {
        assertThat(end(node, backup, signal)).as(signal).isGreaterThan(128);
        assertThat(backup).as(signal).doesNotExist();
        assertThat(home.resolve("backup.partial")).as(signal).doesNotExist();
      }
    }
  }

  @Test
  @Tag("release")
  void S_06_forceNewClusterRevivesOneSurvivorAndExcludesOldMembers() throws Exception {
    try (Cluster cluster = Cluster.formed(home)) {
      cluster.put("k", "v");
      Daemon left = cluster.node(1);
      Daemon old = cluster.node(2);
      Until.holds("it has the key", () -> left.ask("GET k LOCAL").equals("OK: v"));
      String id = left.status().get("cluster_id");
      long term = Long.parseLong(left.status().get("term"));
      for (Daemon node : cluster.nodes) {
        node.kill9();
      }
      assertThat(left.launch("--force-new-cluster").exitCode()).isEqualTo(2);
      assertThat(left.log())
          .contains("members     1:node1:", "cluster     " + id, "no terminal to ask on");
      left.launch("--force-new-cluster", "--confirm", "00000000000000aa");
      assertThat(left.exitCode()).isEqualTo(2);
      assertThat(left.log()).contains("--confirm names cluster 00000000000000aa");

      left.launch("--force-new-cluster", "--confirm", id).awaitReady();
      Until.holds("it leads", () -> left.says("role", "leader"));
      assertThat(left.ask("GET k")).isEqualTo("OK: v");
      assertThat(left.ask("PUT k w")).isEqualTo("OK: w");
      Map<String, String> status = left.status();
      assertThat(status).containsEntry("cluster_size", "1");
      assertThat(status.get("cluster_id")).isNotEqualTo(id);
      assertThat(Long.parseLong(status.get("term"))).isGreaterThan(term);

      old.start();
      Until.holds(
          "the old member is refused",
          () -> old.log().contains("is in cluster " + id + " and node 1 in cluster "));
      assertThat(left.status()).containsEntry("cluster_id", status.get("cluster_id"));
      assertThat(left.says("cluster_size", "1")).isTrue();
      assertThat(old.says("leader_id", "-1")).isTrue();

      old.kill9();
      Files.delete(old.clusterDb());
      old.start();
      assertThat(left.ask(old.addRequest(Until.PATIENCE))).startsWith("{\"status\":\"ok\"");
      Until.holds("it has the data", () -> old.ask("GET k LOCAL").equals("OK: w"));

      left.kill9();
      left.launch("--force-new-cluster", "--confirm", id).awaitReady();
      assertThat(left.log()).contains("is not repeated");
      Until.holds("both are there", () -> left.says("voters_online", "2"));
    }
  }

  @Test
  @Tag("release")
  void backupIsRestoredFromAPipeAndOptionsLeftInStartCommandsKeepLaterWrites() throws Exception {
    try (Daemon old = new Daemon(home, 1).start();
        Daemon restored = new Daemon(home, 2)) {
      Until.holds("a cluster", () -> old.ask("ADD " + old.words()).startsWith("OK"));
      assertThat(old.ask("PUT k saved")).isEqualTo("OK: saved");
      restored.start().kill9();
      String script =
          """
          ./ralectrl --timeout 60 --config "$1" BACKUP - |
            ./raled --daemon --config "$2" --pid-file "$2.pid" --restore - --replace &&
            ./ralectrl STOP --config "$2"
          """;
      Path said = home.resolve("said");
      ProcessBuilder pipe =
          new ProcessBuilder(
                  "sh", "-c", script, "sh", old.config().toString(), restored.config().toString())
              .directory(Checkout.ROOT.resolve("scripts").toFile())
              .redirectErrorStream(true)
              .redirectOutput(said.toFile());
      SmallJvm.environment(pipe);
      assertThat(pipe.start().waitFor()).as(Files.readString(said)).isZero();
      restored.start();
      Until.holds("the data", () -> restored.ask("GET k").equals("OK: saved"));

      String backup = home.resolve("backup").toString();
      assertThat(Cli.run("--config", old.config().toString(), "BACKUP", backup).exitCode())
          .isZero();
      String[] restore = {"--restore", backup, "--replace"};
      String[] rejoin = {"--rejoin", "--replace", "--server", "127.0.0.1:" + restored.dstorePort};
      old.kill9();
      restored.kill9();
      restored.launch(restore).awaitReady();
      old.launch(rejoin).awaitReady();
      Until.holds("the rejoin", () -> Files.exists(old.data().resolve("cluster.start")));
      Until.holds("a write", () -> old.ask("PUT k later").equals("OK: later"));

      old.kill9();
      restored.kill9();
      old.launch(rejoin).awaitReady();
      restored.launch(restore).awaitReady();
      Until.holds("the later write", () -> restored.ask("GET k").equals("OK: later"));
    }
  }
}
