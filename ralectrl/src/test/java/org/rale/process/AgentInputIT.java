package org.rale.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever is in the store remains text to rale-pg, whether /bin/sh is dash or bash. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AgentInputIT {
  private static final Path AGENT = Path.of("../scripts/postgresql").toAbsolutePath();

  /** Bash runs this wherever it is used as a number. */
  private static final String SUBSCRIPT = "a[$(>ran)]";

  @TempDir static Path home;
  private static Daemon node;
  private static Client client;

  @BeforeAll
  static void start() throws Exception {
    node = new Daemon(Files.createTempDirectory(home, "d"), 1).start();
    assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
    client = node.connect();
    Path bin = Files.createDirectory(home.resolve("bin"));
    assertThat(Files.createFile(bin.resolve("postgres")).toFile().setExecutable(true)).isTrue();
  }

  @AfterAll
  static void stop() throws IOException {
    client.close();
    node.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "bash"})
  void namesAndValuesAreNotRunAndHideNothing(String shell) throws Exception {
    String cluster = "odd-" + shell;
    String[] texts = {
      "a,pg/" + cluster + "/$(>ran)",
      "a\npg/" + cluster + "/`>ran`",
      "a]",
      "a},{",
      "a\\",
      "a\",\"pg/" + cluster + "/node/false",
      "a\"code\":\"NO_LEADER\"",
      "a|b|c",
      "a\0",
      "a\377",
      "*",
      "a".repeat(900)
    };
    for (int i = 0; i < texts.length; i++) {
      put(cluster, "node/" + texts[i], "x");
      put(cluster, "node/a" + i, texts[i]);
      put(cluster, "settings/a" + i, texts[i]);
    }
    put(cluster, "pause", "\377]\"");
    put(cluster, "primary", "pg1 0123456789abcdef 7");
    put(cluster, "node/pg1", "conn=db1:5432 state=primary tl=1 lsn=" + SUBSCRIPT);
    put(cluster, "node/pg2", "conn=db2:5432 state=replica tl=1 lsn=09 replay=" + SUBSCRIPT);

    assertThat(status(shell, cluster))
        .contains("\"healthy\":true,\"primary\":\"pg1\"", "\"maintenance\":true")
        .contains("{\"node\":\"pg2\",\"address\":\"db2:5432\",\"state\":\"replica\"")
        .doesNotContain("\"node\":\"false\"", "\\");
    assertThat(home.resolve("ran")).doesNotExist();
  }

  @Test
  void longValuesAndManyKeysHideNothing() throws Exception {
    put("large", "last", "x".repeat(1 << 20));
    put("large", "primary", "pg1 0123456789abcdef 7");
    put("large", "sync", "pg1 pg2");
    put("large", "node/pg1", "conn=db1:5432 state=primary");
    for (int i = 0; i < 130; i++) {
      put("large", "node/a" + i, "x");
    }

    assertThat(status("sh", "large"))
        .contains("\"healthy\":true,\"primary\":\"pg1\"", "\"synchronous\":\"pg2\"");
  }

  @Test
  void theAgentGetsOnlyWellFormedNumbersAndAddresses() throws Exception {
    put("forms", "timeline", "00000010");
    put("forms", "archived", SUBSCRIPT);
    put("forms", "position", "1 " + SUBSCRIPT);
    put("forms", "node/a", "conn=db.example:5432");
    put("forms", "node/b", "conn=db'archive_command='x:5432");
    put("forms", "node/c", "conn=--config:5432");
    put("forms", "node/d", "conn=db:5432,sslmode=disable");
    String script =
        """
        . "$0/lib/store.sh"
        prefix=pg/forms node=pg1 rale=unix:$1
        store_view
        printf '%s,' "$v_timeline" "$v_archived" "$v_position"
        for each in a b c d; do member_field $each conn; printf '%s,' "$field"; done
        """;

    assertThat(run("bash", "-c", script, AGENT.toString(), node.socket().toString()))
        .isEqualTo("10,0,0 0,db.example:5432,,,,");
  }

  /** Each character of the key and the value stands for one byte. */
  private static void put(String cluster, String key, String value) throws IOException {
    String request =
        "{\"command\":\"PUT\",\"key_base64\":\"%s\",\"value_base64\":\"%s\"}"
            .formatted(base64("pg/" + cluster + "/" + key), base64(value));
    assertThat(client.ask(request)).startsWith("{\"status\":\"ok\"");
  }

  private static String base64(String bytes) {
    return Base64.getEncoder().encodeToString(bytes.getBytes(ISO_8859_1));
  }

  private static String status(String shell, String cluster) throws Exception {
    Files.writeString(
        home.resolve("rale-pg.conf"),
        "node=pg1\ncluster=%s\ndata_directory=/nowhere\nbin_directory=%s/bin\nrale=unix:%s\n"
            .formatted(cluster, home, node.socket()));
    return run(shell, AGENT + "/rale-pg", "--config", "rale-pg.conf", "status", "--output", "json");
  }

  private static String run(String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).directory(home.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
