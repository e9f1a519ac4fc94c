package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Listings, imports, expiring keys and watches with a command, against a real node. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ScriptCommandsIT {
  @TempDir Path home;
  private Daemon node;

  @AfterEach
  void stop() {
    node.close();
  }

  private void start(Daemon daemon) throws IOException {
    node = daemon;
    assertThat(node.start().ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
  }

  private Daemon daemon() throws IOException {
    return new Daemon(Files.createTempDirectory(home, "d"), 1);
  }

  private JsonNode json(String request) throws IOException {
    return new ObjectMapper().readTree(node.ask(request));
  }

  private void put(String key, byte[] value) throws IOException {
    String request = "{\"command\":\"PUT\",\"key\":\"%s\",\"value_base64\":\"%s\"}";
    assertThat(node.ask(request.formatted(key, Base64.getEncoder().encodeToString(value))))
        .contains("\"ok\"");
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private String grant() throws IOException {
    return node.ask("LEASE GRANT 600").substring("OK: ".length());
  }

  private String sh(int exitCode, String text) throws Exception {
    try (Script script = new Script(node, home, text)) {
      assertThat(script.exitCode()).as(script.output()).isEqualTo(exitCode);
      return script.output();
    }
  }

  @Test
  void digitsDoNotFollowTheLocale() throws Exception {
    start(daemon());
    String lease = grant();
    String arabic =
        "export RALE_JAVA_OPTS=\"$RALE_JAVA_OPTS -Duser.language=ar -Duser.country=EG\"; ";
    assertThat(sh(0, arabic + "ralectrl LEASE keepalive " + lease))
        .isEqualTo("lease " + lease + " lasts 600 s\n");
  }

  /** With its escapes, the reply is longer than a line may be, and than the client's heap. */
  @Test
  void listingOfControlCharactersNeedsLittleMemory() throws Exception {
    start(daemon().heap(256));
    for (int index = 0; index < 18; index++) {
      put("zeros/" + index, new byte[1_000_000]);
    }
    // G1 does not move the buffers of 6 to 9 MB, so the heap needs room for gaps between them.
    String script = "RALE_JAVA_OPTS=-Xmx96m ralectrl KEYS --values -o json >all && tail -c 60 all";
    assertThat(sh(0, script)).contains("}],\"count\":18,\"truncated\":false,");
    assertThat(Files.size(home.resolve("all"))).isGreaterThan(18 * 6_000_000L);
  }

  @Test
  void importRestoresAnExportButNeitherLeasedKeysNorThoseOfAgents() throws Exception {
    start(daemon());
    try (Client client = node.connect()) {
      for (int index = 0; index < 300; index++) {
        client.ask("PUT p/" + index + " value " + index);
      }
    }
    put("p/binary", random(700_000));
    node.ask("{\"command\":\"PUT\",\"key_base64\":\"cC//\",\"value\":\"\"}");
    node.ask("PUT pg/notes mine");
    String values = "ralectrl KEYS --values | cksum";
    String before = sh(0, values);
    node.ask("LEASE PUT " + grant() + " p/leased v");
    node.ask("PUT pg/main/sync pg1 pg2");
    node.ask("PUT pg-config/main/backup version=1 keep=3");

    sh(0, "ralectrl KEYS --values -o json >all");
    assertThat(sh(1, "ralectrl DELETE --prefix p")).contains("such as \"pg/main/sync\"");
    assertThat(sh(1, "ralectrl DELETE --prefix pg-config/ma")).contains("keys of rale-pg");
    assertThat(sh(0, "ralectrl DELETE --prefix p --force")).isEqualTo("deleted 306\n");
    assertThat(sh(0, "cat all | ralectrl IMPORT -"))
        .contains(
            "written 303, unchanged 0, kept 0, skipped 3", "1 key on a lease", "2 keys of rale-pg");
    assertThat(sh(0, values)).isEqualTo(before);

    node.ask("PUT p/1 newer");
    String lease = grant();
    node.ask("LEASE PUT " + lease + " p/2 leased");
    node.ask("DELETE p/3");
    assertThat(sh(5, "ralectrl IMPORT all"))
        .contains("written 1, unchanged 300, kept 2", "\"p/1\"");
    assertThat(node.ask("GET p/1")).isEqualTo("OK: newer");
    assertThat(sh(0, "ralectrl LEASE time " + lease))
        .matches("lease \\d+ ends in [\\d.]+ s\n\"p/2\"\n");
    assertThat(sh(0, "ralectrl IMPORT --overwrite all")).contains("written 2, unchanged 301");
    assertThat(sh(0, values)).isEqualTo(before);
    assertThat(sh(0, "ralectrl LEASE time " + lease)).matches("lease \\d+ ends in [\\d.]+ s\n");
    assertThat(sh(0, "ralectrl DELETE --prefix p")).isEqualTo("deleted 303\n");
  }

  @Test
  @Tag("release")
  void importAndDeletionProtectOnlyWhatIsRalePgs() throws Exception {
    start(daemon());
    String lease = grant();
    String lock = "pg1 085f98c370720c99 " + lease;
    node.ask("LEASE PUT " + lease + " pg/live/primary " + lock);
    node.ask("PUT pg/live/notes mine");
    node.ask("PUT pg/own/conninfo db1");
    for (String key : new String[] {"lock/job", "pg/own/timeline"}) {
      node.ask("LEASE PUT " + lease + " " + key + " 3");
    }
    export(
        "pg-config/live/current=x",
        "pg/live/notes=mine",
        "pg/live/primary=db1",
        "pg/old/notes=mine",
        "pg/old/pause=pg1",
        "pg/old/system=7728554955324095161",
        "pg/own/last=db1",
        "pg/own/primary=db1",
        "pg/own/timeline=3",
        "pg/part/sync=pg1 pg2");
    assertThat(sh(5, "ralectrl IMPORT --overwrite export"))
        .contains("written 4, unchanged 1, kept 0, skipped 5", "3 keys of rale-pg")
        .contains("left out 2 keys below the prefix", "\"pg-config/live/current\"");
    assertThat(sh(1, "ralectrl DELETE --prefix pg/")).contains("\"pg/live/primary\"");
    assertThat(sh(0, "ralectrl DELETE --prefix pg/live/n")).isEqualTo("deleted 1\n");

    export("lock/job=x", "pg/live/notes=new", "pg/live/primary=db1", "pg/part/sync=pg1 pg2");
    assertThat(sh(5, "ralectrl IMPORT --overwrite --force export"))
        .contains("written 2, unchanged 0, kept 2", "locks in place of 2 keys");
    assertThat(node.ask("GET pg/live/primary")).isEqualTo("OK: " + lock);
    assertThat(node.ask("LEASE REVOKE " + lease)).isEqualTo("OK: deleted 2");
    assertThat(sh(1, "ralectrl DELETE --prefix pg/")).contains("\"pg/part/sync\"");
    assertThat(sh(0, "ralectrl DELETE --prefix pg/o")).isEqualTo("deleted 5\n");
  }

  /** Writes the file "export", with items given as KEY=VALUE. */
  private void export(String... items) throws IOException {
    Files.writeString(
        home.resolve("export"),
        Stream.of(items)
            .map(item -> "{\"key\":\"" + item.replace("=", "\",\"value\":\"") + "\"}")
            .collect(Collectors.joining(",", "{\"items\":[", "]}")));
  }

  @Test
  void importAndDeletionRespectRightsAndLimits() throws Exception {
    start(
        daemon()
            .set("require_auth", "true")
            .set("max_value_size", "1024")
            .fastHashes()
            .overSocket());
    for (String line :
        new String[] {
          "ROLE ADD app",
          "ROLE GRANT app READWRITE a/",
          "ROLE GRANT app READWRITE p",
          "ROLE ADD narrow",
          "ROLE GRANT narrow READWRITE pg/own/",
          "ROLE GRANT narrow READWRITE pg/main/app/",
          "USER ADD eve secret narrow",
          "USER ADD bob secret app",
          "PUT ab theirs",
          "PUT pg-config/main/current 1"
        }) {
      assertThat(node.ask(line)).startsWith("OK");
    }
    String bob = "export RALE_API_KEY=bob:secret\n";
    String load =
        bob + "echo '{\"items\":[{\"key\":\"a/1\",\"value\":\"v\"},%s]}' | ralectrl IMPORT -";
    assertThat(sh(1, load.formatted("{\"key\":\"b\",\"value\":\"\"}")))
        .contains("may not read key b", "Nothing was written");
    String tooLong = "{\"key\":\"p\",\"value\":\"" + "v".repeat(2_000) + "\"}";
    assertThat(sh(1, load.formatted(tooLong))).contains("Nothing was written");
    assertThat(sh(0, load.formatted("{\"key\":\"p\",\"value\":\"\"}"))).contains("written 2");

    String eve = "export RALE_API_KEY=eve:secret\nralectrl ";
    export("pg/own/primary=db1");
    sh(0, eve + "IMPORT export && ralectrl DELETE --prefix pg/own/");
    export("pg/main/app/x=1");
    assertThat(sh(1, eve + "IMPORT export")).contains("could not check", "Nothing was written");
    sh(0, eve + "IMPORT --force export && ralectrl DELETE --prefix pg/main/app/");

    assertThat(sh(1, bob + "ralectrl DELETE --prefix a")).contains("may not write");
    assertThat(sh(1, bob + "ralectrl DELETE --prefix p --force")).contains("not an administrator");
    assertThat(sh(0, bob + "ralectrl DELETE --prefix a/")).isEqualTo("deleted 1\n");
    assertThat(node.ask("KEYS")).contains("[\"ab\",\"p\",\"pg-config/main/current\"]");
  }

  @Test
  void interruptedImportSaysWhatItWrote() throws Exception {
    start(daemon());
    StringBuilder file = new StringBuilder("{\"items\":[{\"key\":\"a\",\"value\":\"\"}");
    for (int index = 100_000; index < 300_000; index++) {
      file.append(",{\"key\":\"k").append(index).append("\",\"value\":\"\"}");
    }
    Files.writeString(home.resolve("all"), file.append("]}"));
    try (Script script = new Script(node, home, "exec \"$RALECTRL\" IMPORT all --timeout 60")) {
      Until.holds("the first batch", () -> node.ask("GET a").startsWith("OK"));
      script.terminate();
      assertThat(script.exitCode()).isEqualTo(143);
      int count = json("{\"command\":\"RANGE\",\"limit\":1}").get("count").intValue();
      assertThat(script.output())
          .contains("Keys written: " + count + ".", "\"k" + (100_000 + count - 2) + "\"");
    }
  }

  @Test
  void refreshedKeyExpiresAndLeavesOnlyOtherClientsLeases() throws Exception {
    start(daemon());
    String other = grant();
    node.ask("LEASE PUT " + other + " k theirs");
    sh(0, "ralectrl PUT --ttl 600 k 1 && ralectrl PUT --ttl 600 k 2");
    assertThat(json("LEASE LIST").get("count").intValue()).isEqualTo(2);
    assertThat(node.ask("LEASE TIME " + other)).startsWith("OK");
    assertThat(node.ask("GET k")).isEqualTo("OK: 2");
    sh(0, "ralectrl PUT --ttl 3 k 3");
    Until.holds("the key expires", () -> node.ask("GET k").startsWith("ERROR: key not found"));
  }

  /** With a further descriptor, the command is started in another way. */
  @ParameterizedTest
  @ValueSource(strings = {"", " 7>seven"})
  void watchPassesEachValueAsDataAndRunsNeverOverlap(String descriptor) throws Exception {
    start(daemon());
    byte[] binary = random(500_000);
    put("k", binary);
    // The first run waits for the test.
    Files.writeString(
        home.resolve("job"),
        """
        mkdir running || echo overlap
        if [ -e first ]; then echo "$RALE_WATCH_KEY=$(cat) $MINE"; rmdir running; exit 3; fi
        cat >first
        [ ! -e seven ] || echo inherited >&7
        echo begun
        until [ -e go ]; do sleep 0.05; done
        rmdir running
        """);
    String watch = "export MINE=m; ralectrl WATCH --key k --count 3 -- sh job" + descriptor;
    try (Script script = new Script(node, home, watch)) {
      script.awaitOutput("begun");
      for (String change : new String[] {"PUT k $(exit) `a`", "PUT k2 x", "DELETE k", "PUT k "}) {
        node.ask(change);
      }
      Files.createFile(home.resolve("go"));
      assertThat(script.exitCode()).isZero();
      assertThat(script.output().replaceAll("revision \\d+", "revision N"))
          .isEqualTo(
              """
              begun
              k=$(exit) `a` m
              ralectrl: warning: the command exited with code 3 for revision N
              k= m
              ralectrl: warning: the command exited with code 3 for revision N
              """);
    }
    assertThat(home.resolve("first")).hasBinaryContent(binary);
    if (!descriptor.isEmpty()) {
      assertThat(home.resolve("seven")).hasContent("inherited");
    }
  }

  @Test
  void watchRunsForAMissingKeyTooAndLeavesBackgroundProcessesAlone() throws Exception {
    start(daemon());
    Files.writeString(
        home.resolve("job"),
        """
        { while [ -e job ] && [ ! -e go ]; do sleep 0.05; done; echo "left by $RALE_WATCH_EVENT"; } &
        echo "$RALE_WATCH_EVENT [$(cat)]"
        """);
    String watch = "ralectrl WATCH --missing --key k --count 3 -- sh job";
    try (Script script = new Script(node, home, watch)) {
      script.awaitOutput("missing");
      node.ask("PUT k v");
      node.ask("DELETE k");
      assertThat(script.exitCode()).isZero();
      assertThat(script.output()).isEqualTo("missing []\nput [v]\ndelete []\n");
      Files.createFile(home.resolve("go"));
      for (String event : new String[] {"missing", "put", "delete"}) {
        script.awaitOutput("left by " + event);
      }
    }
  }

  @Test
  void watchContinuesWithThePresentValueAndPassesOnSignals() throws Exception {
    start(daemon());
    node.ask("PUT k 1");
    Files.writeString(
        home.resolve("job"),
        """
        trap 'echo terminated; exit' TERM
        value=$(cat)
        echo "value $value"
        until [ -e "go$value" ]; do sleep 0.05; done
        """);
    try (Script script = new Script(node, home, "exec \"$RALECTRL\" WATCH --key k -- sh job")) {
      script.awaitOutput("value 1");
      node.ask("PUT k 2");
      node.ask("PUT k 3");
      String revision = node.ask("CAS other 0 v").substring("OK: ".length());
      assertThat(node.ask("COMPACT " + revision)).startsWith("OK");
      Files.createFile(home.resolve("go1"));
      script.awaitOutput("value 3");
      script.terminate();
      assertThat(script.exitCode()).isZero();
      assertThat(script.output()).contains("present value", "terminated").doesNotContain("value 2");
    }
  }
}
