package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.process.Until;
import org.slf4j.helpers.NOPLogger;

/** The laboratory's faults typo and unstartable test the trial with real PostgreSQL. */
@EnabledOnOs(OS.LINUX)
class ConfigurationKeeperTest {
  /** It rejects a configuration that has the word "typo", or has ssl without a key. */
  private static final String POSTGRES =
      """
      #!/bin/sh
      [ "$1" != -V ] || exec echo '(PostgreSQL) 15.1'
      ! grep -r typo "$2" && ! { grep -rq "^ssl = on" "$2" && ! grep -rq ^ssl_key "$2"; }
      """;

  private static final String WORKING = "# Größe\ninclude_dir 'conf.d'\n";

  @TempDir Path home;
  private Host host;
  private ConfigurationKeeper keeper;

  @BeforeEach
  void startServer() throws Exception {
    Path postgres = Files.writeString(home.resolve("postgres"), POSTGRES);
    assertThat(postgres.toFile().setExecutable(true)).isTrue();
    String settings =
        "node = a\ndata_directory = %1$s/data\nbin_directory = %1$s\n".formatted(home);
    host =
        new Host(
            Settings.read(Files.writeString(home.resolve("conf"), settings)), NOPLogger.NOP_LOGGER);
    Files.createDirectories(host.data().file("conf.d"));
    append("postgresql.conf", WORKING);
    append("postgresql.auto.conf", "work_mem = '8MB'\nsynchronous_standby_names = ''\n");
    append("pg_hba.conf", "local all all trust\n");
    ConfigurationKeeper first = new ConfigurationKeeper(host);
    first.launching();
    first.serverAnswered();
    first.review();
    keeper = new ConfigurationKeeper(host);
  }

  private void append(String file, String text) throws IOException {
    Files.writeString(
        host.data().file(file),
        text,
        StandardCharsets.ISO_8859_1,
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  private static String text(Path file) throws IOException {
    return Files.readString(file, StandardCharsets.ISO_8859_1);
  }

  private List<Path> reversions() throws IOException {
    return Disk.list(host.data().beside(Sibling.REJECTED));
  }

  @Test
  void invalidEditIsRevertedBackedUpAndReported() throws Exception {
    append("postgresql.conf", "typo = 1\n");
    keeper.ensureLoadable();

    assertThat(text(host.data().file("postgresql.conf"))).isEqualTo(WORKING);
    assertThat(text(reversions().get(0).resolve("postgresql.conf")))
        .isEqualTo(WORKING + "typo = 1\n");
    keeper.review();
    assertThat(keeper.warnings())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.CONFIGURATION_REVERTED);
  }

  @Test
  void precautionThatCannotBeTakenIsRepeatedLessOftenAndRaisesNoWarning() throws Exception {
    Path initdb =
        Files.writeString(home.resolve("initdb"), "#!/bin/sh\nprintf x >>$0.runs; exit 1");
    assertThat(initdb.toFile().setExecutable(true)).isTrue();

    for (int look = 1; look <= 20; look++) {
      keeper.watchFiles();
      assertThat(keeper.test()).as("a reload by signal").isEmpty();
      keeper.review();
      assertThat(keeper.warnings()).isEmpty();
    }
    assertThat(home.resolve("initdb.runs")).as("at the looks 2, 8 and 20").hasContent("xxx");
  }

  @Test
  void scratchClusterThatCannotBeCopiedCountsAsATrialThatCannotBeMade() throws Exception {
    Path initdb =
        Files.writeString(
            home.resolve("initdb"),
            "#!/bin/sh\nmkdir ${2#--pgdata=} && ln -s nowhere ${2#--pgdata=}/unreadable");
    assertThat(initdb.toFile().setExecutable(true)).isTrue();

    assertThatThrownBy(keeper::testAgain)
        .isInstanceOf(OperationException.class)
        .hasMessageContaining("could not create")
        .hasMessageContaining("unreadable");
  }

  @Test
  void neitherAReloadNorAFailedStartWaitsForAHungPrecaution() throws Exception {
    Path initdb =
        Files.writeString(home.resolve("initdb"), "#!/bin/sh\nmkdir $0.hangs && exec sleep 600");
    assertThat(initdb.toFile().setExecutable(true)).isTrue();
    keeper.watchFiles();
    keeper.watchFiles();
    FutureTask<List<Problem>> review =
        new FutureTask<>(() -> {
          keeper.review();
          return keeper.warnings();
        });
    new Thread(review).start();
    Until.holds("the trial hangs", () -> Files.exists(home.resolve("initdb.hangs")));

    // Left alone, the trial would end after a minute.
    assertTimeoutPreemptively(
        Duration.ofSeconds(50),
        () -> {
          assertThat(keeper.test()).isEmpty();
          keeper.recoverFromFailedStart();
          assertThat(review.get()).isEmpty();
        });
  }

  @Test
  void validEditIsNotReverted() throws Exception {
    append("postgresql.conf", "work_mem = 1MB\n");
    keeper.ensureLoadable();

    assertThat(text(host.data().file("postgresql.conf"))).endsWith("work_mem = 1MB\n");
    assertThat(reversions()).isEmpty();
  }

  @Test
  void editIsNotRevertedIfThePreviousConfigurationAlsoFailsToLoad() throws Exception {
    append("postgresql.conf", "work_mem = 1MB\n");
    append("server.key", "typo");
    keeper.ensureLoadable();

    assertThat(text(host.data().file("postgresql.conf"))).endsWith("work_mem = 1MB\n");
    assertThat(reversions()).isEmpty();
  }

  @Test
  void onlyTheFaultyLinesOfANewIncludedFileAreRemoved() throws Exception {
    assertThat(keeper.isTested()).isTrue();
    append("postgresql.conf", "include_dir 'more'\n");
    Files.createDirectory(host.data().file("more"));
    append("more/new.conf", "a = 1\ntypo = 1\nb = 2\nc = typo\nd = 4\n");
    keeper.ensureLoadable();

    assertThat(text(host.data().file("postgresql.conf"))).endsWith("include_dir 'more'\n");
    assertThat(text(host.data().file("more/new.conf"))).isEqualTo("a = 1\nb = 2\nd = 4\n");
    assertThat(reversions().get(0).resolve("more/new.conf")).content().contains("typo");
    assertThat(reversions().get(0).resolve("postgresql.conf")).doesNotExist();
  }

  @Test
  void validEditsSurviveTheReversionOfAnother() throws Exception {
    Files.writeString(host.data().file("postgresql.auto.conf"), "archive_command = 'cp'\n");
    append("postgresql.conf", "ssl = on\nshared_buffers = typo\nssl_key_file = 'key'\n");
    keeper.ensureLoadable();

    assertThat(text(host.data().file("postgresql.conf")))
        .isEqualTo(WORKING + "ssl = on\nssl_key_file = 'key'\n");
    assertThat(text(host.data().file("postgresql.auto.conf")))
        .isEqualTo("archive_command = 'cp'\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"work_mem = typo", "work_memtypo = '9MB'", "\u00ef\u00bbwork_mem typo"})
  void lineMadeInvalidGetsItsEarlierValueBack(String line) throws Exception {
    Path file = host.data().file("postgresql.auto.conf");
    Files.writeString(file, line + "\njit = off\n", StandardCharsets.ISO_8859_1);
    keeper.ensureLoadable();

    assertThat(text(file)).isEqualTo("work_mem = '8MB'\njit = off\n");
  }

  @Test
  void revertingAnInvalidLineDoesNotRestoreSettingsDeletedInTheSameEdit() throws Exception {
    Path file = host.data().file("postgresql.auto.conf");
    Files.writeString(file, "shared_buffers = typo\n");
    keeper.ensureLoadable();

    assertThat(text(file)).isEmpty();
  }

  @Test
  void reloadRevertsOnlyLinesThatBreakItWhileStartupRevertsAllInvalidLines() throws Exception {
    append("postgresql.conf", "work_mem = typo\n");
    assertThat(keeper.ensureReloadable(() -> true)).isFalse();
    assertThat(reversions()).isEmpty();

    Path file = host.data().file("postgresql.conf");
    append("postgresql.conf", "typo_name = 1\n");
    assertThat(keeper.ensureReloadable(() -> !Disk.read(file).contains("typo_name"))).isTrue();
    assertThat(text(file)).isEqualTo(WORKING + "work_mem = typo\n");

    keeper.ensureLoadable();
    assertThat(text(file)).isEqualTo(WORKING);
  }

  @Test
  void theAgentsSettingsAndNewAccessRulesSurviveAReversion() throws Exception {
    host.data().autoConf().set("synchronous_standby_names", "b");
    host.data().autoConf().set("rale.term", "7");
    assertThat(keeper.isTested()).isTrue();
    append("pg_hba.conf", "host all all all reject\n");
    append("postgresql.auto.conf", "typo = 1\n");
    keeper.ensureLoadable();

    assertThat(text(host.data().file("postgresql.auto.conf")))
        .isEqualTo("work_mem = '8MB'\nsynchronous_standby_names = 'b'\nrale.term = '7'\n");
    assertThat(text(host.data().file("pg_hba.conf"))).endsWith("reject\n");
  }

  @Test
  void savedConfigurationInFormat1IsRestoredOnlyIfTheSystemIdentifierMatches() throws Exception {
    Path file = host.data().file("postgresql.conf");
    String stored =
        """
        {"version":1,"system":"%s","files":[{"path":"%s","part":"SETTINGS","text":"port = 1\\n"}]}
        """;
    Files.delete(host.data().beside(Sibling.CONF_STARTED));
    append("postgresql.conf", "typo = 1\n");

    Files.writeString(
        host.data().beside(Sibling.CONF_TESTED), stored.formatted("42", file).strip());
    new ConfigurationKeeper(host).ensureLoadable();
    assertThat(text(file)).contains("typo");

    Files.writeString(host.data().beside(Sibling.CONF_TESTED), stored.formatted("", file).strip());
    new ConfigurationKeeper(host).ensureLoadable();
    assertThat(text(file)).doesNotContain("typo");
  }
}
