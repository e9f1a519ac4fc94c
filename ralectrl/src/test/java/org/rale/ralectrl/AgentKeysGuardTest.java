package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** IMPORT and DELETE --prefix protect the keys of rale-pg, and no others. */
@Timeout(60)
class AgentKeysGuardTest {
  /** Only rale-pg gives this key such a value. */
  private static final String SYSTEM = "system 7728554955324095161";

  private static final String REPORT = "node/pg1 id=1 conn=pg1:5432 state=primary";

  private EmbeddedStore store;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    store = new EmbeddedStore(directory);
  }

  @AfterEach
  void stop() throws IOException {
    store.close();
  }

  /** Stores items, each a key, a blank and a value, which are separated by semicolons. */
  private void put(String items) throws IOException {
    for (String item : items.split(";")) {
      store.require("PUT " + item);
    }
  }

  private Program.Run load(String options, String items) {
    String file =
        Stream.of(items.split(";"))
            .map(item -> "{\"key\":\"" + item.replaceFirst(" ", "\",\"value\":\"") + "\"}")
            .collect(Collectors.joining(",", "{\"items\":[", "]}"));
    return store.program().reading(file.getBytes(UTF_8)).run((options + " -").split(" "));
  }

  private Program.Run delete(String prefix) {
    return store.program().run("DELETE", "--prefix", prefix);
  }

  @ParameterizedTest
  @CsvSource({
    "pg/, pg/main/system, pg/main/notes mine;pg/main/" + SYSTEM,
    "p, pg/main/sync, pg/main/sync pg1 pg2;pg/main/timeline 3",
    "pg/, pg/z/system, pg/a/primary db1;pg/a/timeline 3;pg/loose x;pg/z/" + SYSTEM,
    "pg/main/t, pg/main/timeline, pg/main/timeline 3;pg/main/" + SYSTEM,
    "pg-config/, pg-config/main/backup, pg-config/main/backup version=1 keep=3"
  })
  void deletionOfAgentsKeysIsRefused(String prefix, String named, String items) throws IOException {
    put(items);
    Program.Run run = delete(prefix);
    assertThat(run.err()).contains("such as \"" + named + "\"", "--force if that cluster");
    assertThat(run.exit()).isEqualTo(1);
    store.require("GET " + named);

    assertThat(store.program().run("DELETE", "--prefix", prefix, "--force").exit()).isZero();
    assertThat(store.ask("GET " + named)).startsWith("ERROR");
  }

  @ParameterizedTest
  @CsvSource({
    "pg/, 2, pg/own/primary db1;pg/own/timeline 3",
    "pg/, 2, pg/own/timeline 3;pg/own/zone east",
    "pg/, 2, pg/own/address db1;pg/own/timeline 3",
    "pg/, 1, pg/timeline 3",
    "pg/main/n, 1, pg/main/notes mine;pg/main/" + SYSTEM,
    "pg/m/, 1, pg/m/primary db1;pg/main/" + SYSTEM
  })
  void usersOwnKeysAreDeleted(String prefix, int count, String items) throws IOException {
    put(items);
    delete(prefix).printed("deleted " + count + "\n");
  }

  @Test
  void forceIsNotAdvisedWhileAnAgentRuns() throws IOException {
    put("pg/idle/" + SYSTEM + ";pg/main/" + REPORT);
    assertThat(delete("pg/").err()).contains("are still running").doesNotContain("--force");
    assertThat(load("IMPORT", "pg/main/a 1").err())
        .contains("are still running")
        .doesNotContain("--force");
    assertThat(delete("pg/idle/").err()).contains("--force");
    assertThat(load("IMPORT", "pg/idle/a 1").err()).contains("--force");
  }

  @Test
  void directoryThatMayNotBeReadIsNotTakenForTheUsersOwn() {
    store.refuse("\"pg/main/\"", "FORBIDDEN");
    Program.Run run = load("IMPORT", "pg/main/app/x 1");
    assertThat(run.err()).contains("could not check whether rale-pg uses", "\"pg/main/\"");
    assertThat(store.requests()).noneMatch(line -> line.contains("PUT"));
  }

  @ParameterizedTest
  @CsvSource({"FORBIDDEN, 0", "INTERNAL, 1"})
  void onlyALackOfRightsExcusesTheLookAtTheConfiguration(String code, int exit) {
    store.refuse("\"pg-config/own/\"", code);
    assertThat(load("IMPORT", "pg/own/x 1").exit()).isEqualTo(exit);
  }

  @Test
  void importSkipsAgentsKeysButNotThoseBesideThem() throws IOException {
    Program.Run run =
        load(
            "IMPORT",
            "pg/old/notes mine;pg/old/pause pg1;pg/old/%s;pg/own/primary db1;pg/own/timeline 3;pg/part/sync pg1 pg2"
                .formatted(SYSTEM));
    assertThat(run.out()).isEqualTo("written 3, unchanged 0, kept 0, skipped 3\n");
    assertThat(run.err()).contains("3 keys of rale-pg, such as \"pg/old/pause\"");
    assertThat(run.exit()).isZero();
    assertThat(store.ask("KEYS"))
        .contains("[\"pg/old/notes\",\"pg/own/primary\",\"pg/own/timeline\"]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pg/main/" + SYSTEM, "pg/main/timeline 3"})
  void importWritesNothingBelowAClusterOfTheStore(String evidence) throws IOException {
    put("a theirs;" + evidence);
    Program.Run run = load("IMPORT", "a 1;b 2;pg-config/main/x 3;pg/main/a 4;pg/other/a 5");
    assertThat(run.out()).isEqualTo("written 2, unchanged 0, kept 1, skipped 2\n");
    assertThat(run.err()).contains("left out 2 keys", "\"pg-config/main/x\"", "In all, 3 keys");
    assertThat(run.exit()).isEqualTo(5);
    assertThat(store.ask("GET pg/main/a")).startsWith("ERROR");
  }

  @Test
  void forcedImportWritesEverything() throws IOException {
    put("pg/main/" + SYSTEM);
    load("IMPORT --force", "pg/main/a 1;pg/main/sync pg1 -;pg/main/z 2")
        .printed("written 3, unchanged 0, kept 0, skipped 0\n");
  }

  @Test
  void overwritingEndsALeaseButLeavesALock() throws IOException {
    String lease = store.grant();
    String held = "pg1 085f98c370720c99 " + lease;
    for (String item :
        new String[] {"a same", "lock/job x", "pg/main/primary " + held, "pg/own/timeline 3"}) {
      store.require("LEASE PUT " + lease + " " + item);
    }
    put("b same;lock/permanent old");

    Program.Run run =
        load(
            "IMPORT --overwrite --force",
            "a same;b same;lock/job y;lock/permanent new;pg/main/primary db1;pg/own/timeline 4");
    assertThat(run.out()).isEqualTo("written 3, unchanged 1, kept 2, skipped 0\n");
    assertThat(run.err()).contains("locks in place of 2 keys", "All other keys were imported");
    assertThat(store.ask("GET pg/main/primary")).isEqualTo("OK: " + held);
    assertThat(store.ask("LEASE REVOKE " + lease)).isEqualTo("OK: deleted 2");
    assertThat(store.ask("GET a")).isEqualTo("OK: same");
  }

  @ParameterizedTest
  @CsvSource({"IMPORT, z", "IMPORT, pg/own/z", "IMPORT --force, pg/main/z"})
  void valueThatIsTooLongIsFoundBeforeAnyWrite(String command, String key) throws IOException {
    put("pg/main/" + SYSTEM);
    String items = "a 1;%s %s;zz 2".formatted(key, "v".repeat(2_000));
    assertThat(load(command, items).err()).contains("Nothing was written");
    assertThat(store.requests()).noneMatch(line -> line.contains("PUT"));
  }

  @Test
  void valueThatIsSkippedMayBeTooLong() throws IOException {
    put("pg/main/" + SYSTEM);
    String value = "v".repeat(2_000);
    String items = "a 1;pg/main/z %s;pg/old/pause %s;pg/old/%s".formatted(value, value, SYSTEM);
    assertThat(load("IMPORT", items).out()).startsWith("written 1,");
  }
}
