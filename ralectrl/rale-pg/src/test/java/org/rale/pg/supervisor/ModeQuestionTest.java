package org.rale.pg.supervisor;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.FakePrograms;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.rules.model.Command;

final class ModeQuestionTest {
  @TempDir Path home;
  private Host host;
  private DataDirectory data;

  @BeforeEach
  void createDatabaseWithItsOwnNames() throws Exception {
    host = PlainFiles.host(home);
    data = host.data();
    FakePrograms.install(host, "postgres", "echo 'ANY 1 (*)'");
  }

  private void assertAsks() {
    assertThatThrownBy(() -> ModeQuestion.requireAnswer(host))
        .isInstanceOf(OperationException.class)
        .hasMessageContaining("has no synchronous_mode");
  }

  private void writeAgentsSettings(String names) throws Exception {
    for (String name : ModeQuestion.AGENTS_SETTINGS) {
      data.autoConf().set(name, name.equals(ModeQuestion.NAMES) ? names : "");
    }
  }

  private void recordStartOf(String system) throws Exception {
    write(
        data.beside(Sibling.CONF_STARTED),
        "{\"version\":1,\"system\":\"%s\",\"files\":[]}".formatted(system));
  }

  @ParameterizedTest
  @ValueSource(strings = {"synchronous_mode = on", "SYNCHRONOUS_MODE = strict"})
  void anyModeAnswersButACommentDoesNot(String line) throws Exception {
    Files.writeString(host.settings().file(), "#" + line + "\n", APPEND);
    assertAsks();
    Files.writeString(host.settings().file(), line + "\n", APPEND);
    ModeQuestion.requireAnswer(host);
  }

  @Test
  void templateOfThePackageDoesNotAnswer() throws Exception {
    Files.copy(
        Path.of("../../conf/package/rale-pg.conf"), host.settings().file(), REPLACE_EXISTING);
    assertAsks();
  }

  @Test
  void databaseWithoutNamesAndEmptyDirectoryRaiseNoQuestion() throws Exception {
    FakePrograms.install(host, "postgres", "echo");
    write(data.file("postmaster.opts"), "postgres \"-c\" \"synchronous_standby_names=\"\n");
    ModeQuestion.requireAnswer(host);

    FakePrograms.install(host, "postgres", "exit 1");
    Disk.delete(data.path());
    ModeQuestion.requireAnswer(host);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"-c\" \"synchronous_standby_names=\"s1\"\" \"-p\" \"5432\"",
        "\"--synchronous-standby-names=\"s1\"\""
      })
  void namesOnTheLastCommandLineCount(String options) throws Exception {
    FakePrograms.install(host, "postgres", "echo");
    write(data.file("postmaster.opts"), "postgres " + options + "\n");
    assertThatThrownBy(() -> ModeQuestion.requireAnswer(host)).hasMessageContaining("= '\"s1\"',");
  }

  @Test
  void unreadableConfigurationIsNotTakenForOneWithoutNames() throws Exception {
    FakePrograms.install(host, "postgres", "exit 1");
    assertThatThrownBy(() -> ModeQuestion.requireAnswer(host))
        .hasMessageContaining("could not read its configuration");
  }

  @Test
  void agentThatNeverStartedTheseDataIsNoEvidence() throws Exception {
    Disk.mark(data.beside(Sibling.LOCK));
    assertAsks();
    Disk.mark(data.beside(Sibling.SERVERS));
    recordStartOf("7");
    assertAsks();
  }

  @Test
  void alterSystemIsNotTakenForAnAgent() throws Exception {
    data.autoConf().set(ModeQuestion.NAMES, "\"s1\"");
    assertAsks();
    writeAgentsSettings("FIRST 1 (s1, s2)");
    assertAsks();
  }

  @ParameterizedTest
  @ValueSource(strings = {"pg-2", Command.NOBODY, Command.ALONE, "ANY 1 (\"pg2\",\"pg3\")"})
  void copyOfAManagedPrimaryStartsOnABareMachine(String names) throws Exception {
    writeAgentsSettings(Starter.syncNames(names));
    ModeQuestion.requireAnswer(host);
  }

  @Test
  void dataThatAnAgentLastStartedStartWhateverTheirSettings() throws Exception {
    write(data.file("postmaster.opts"), "postgres \"-c\" \"" + Starter.SIGNATURE + "\"\n");
    ModeQuestion.requireAnswer(host);
  }

  @Test
  void restoredBackupFromBeforeTheAdoptionStarts() throws Exception {
    recordStartOf(PlainFiles.SYSTEM);
    ModeQuestion.requireAnswer(host);
  }

  @ParameterizedTest
  @EnumSource(names = {"INCOMPLETE", "STAGING", "REPLACED", "SERVERS"})
  void agentThatWasInterruptedInACloneOrARestoreGoesOn(Sibling mark) throws Exception {
    Disk.mark(data.beside(mark));
    ModeQuestion.requireAnswer(host);
  }

  @Test
  void consentThatSetupHasRecordedCounts() throws Exception {
    data.autoConf().set(ModeQuestion.SETTLED, "on");
    ModeQuestion.requireAnswer(host);
  }
}
