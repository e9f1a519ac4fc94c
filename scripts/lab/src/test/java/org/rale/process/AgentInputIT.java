package org.rale.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.StoreChannel;

/** rale-pg never executes text from the store, and unusual keys don't hide other keys from it. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AgentInputIT {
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
  }

  @AfterAll
  static void stop() throws IOException {
    client.close();
    node.close();
  }

  @Test
  void specialCharactersInKeysAreNotExecutedAndDoNotCorruptStatus() throws Exception {
    String cluster = "odd";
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

    assertThat(status(cluster))
        .contains("\"healthy\":true,\"primary\":\"pg1\"", "\"maintenance\":true")
        .contains("{\"node\":\"pg2\",\"address\":\"db2:5432\",\"state\":\"replica\"")
        .doesNotContain("\"node\":\"false\"", "\\");
    assertThat(home.resolve("ran")).doesNotExist();
  }

  @Test
  void statusIsCorrectDespiteLongValuesAndManyKeys() throws Exception {
    put("large", "last", "x".repeat(1 << 20));
    put("large", "primary", "pg1 0123456789abcdef 7");
    put("large", "sync", "pg1 pg2");
    put("large", "node/pg1", "conn=db1:5432 state=primary");
    for (int i = 0; i < 130; i++) {
      put("large", "node/a" + i, "x");
    }

    assertThat(status("large"))
        .contains("\"healthy\":true,\"primary\":\"pg1\"", "\"synchronous\":\"pg2\"");
  }

  @Test
  void malformedStoredNumbersReadAsZeroAndMalformedAddressesAsNull() throws Exception {
    put("forms", "timeline", "00000010");
    put("forms", "archived", SUBSCRIPT);
    put("forms", "position", "1 " + SUBSCRIPT);
    put("forms", "node/a", "conn=db.example:5432");
    put("forms", "node/b", "conn=db'archive_command='x:5432");
    put("forms", "node/c", "conn=--config:5432");
    put("forms", "node/d", "conn=db:5432,sslmode=disable");

    StoreSettings settings = new StoreSettings(List.of("unix:" + node.socket()), null, null);
    try (StoreChannel channel = new StoreChannel(settings, warning -> {})) {
      ClusterState state = new ClusterStore(channel, "forms").read();

      assertThat(state.get(Key.TIMELINE).number()).isEqualTo(10);
      assertThat(state.get(Key.ARCHIVED).number()).isZero();
      assertThat(state.position()).isEqualTo(Position.ZERO);
      assertThat(state.members())
          .extracting(AgentReport::address)
          .containsExactly(new Address("db.example", 5432), null, null, null);
    }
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

  private static String status(String cluster) throws Exception {
    String settings = "cluster = %s\nrale = unix:%s\n".formatted(cluster, node.socket());
    StringBuilder output = new StringBuilder();
    // rale-pg waits only 1.5 s for raled, which a starved machine may exceed.
    Until.holds(
        "status succeeds",
        () -> {
          Cli.Ended ended = RalePg.start(home, settings, "", "status", "--output", "json").end();
          if (ended.exitCode() != 0) {
            throw new IllegalStateException(ended.err());
          }
          output.append(ended.out());
          return true;
        });
    return output.toString();
  }
}
