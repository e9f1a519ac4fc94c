package org.rale.pg.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.server.fencing.GuardScriptTest;

/** Runs scripts/postgresql/restore in a directory that also serves as the state directory. */
class RestoreScriptTest {
  private static final String SEGMENT = "000000010000000000000003";

  @TempDir Path root;

  @BeforeEach
  void prepare() throws IOException {
    Files.createDirectory(root.resolve("pg_wal"));
    Files.createDirectory(root.resolve("archive"));
    write("restore_command", "cp archive/%f %p");
    write("restore-limit", "10   \n");
  }

  @Test
  void replacesThePlaceholdersAndPassesOnTheExitCode() throws Exception {
    write("restore_command", "echo '%f %r %%f %x &' >%p; exit 130");

    assertThat(restore(SEGMENT)).isEqualTo(130);
    assertThat(root.resolve("target")).hasContent(SEGMENT + " point %f %x &");
  }

  @Test
  void hidesHistoryFilesAboveTheTimelineLimit() throws Exception {
    write("archive/0000000A.history", "ours");
    write("archive/0000000B.history", "foreign");
    assertThat(restore("0000000A.history")).isZero();
    assertThat(restore("0000000B.history")).isEqualTo(1);
    assertThat(restore("0000000B.history", "--any")).isZero();

    write("restore-limit", "none\n");
    assertThat(restore("0000000B.history")).isZero();
  }

  @Test
  void hidesOlderHistoryFilesUntilTheCurrentOneIsArchived() throws Exception {
    write("archive/00000009.history", "lower");
    assertThat(restore("00000009.history")).isEqualTo(1);

    write("archive/0000000A.history", "ours");
    assertThat(restore("00000009.history")).isZero();
    assertThat(root.resolve("target")).hasContent("lower");
  }

  @Test
  void hidesHistoryFilesFromADivergedServerUntilItAsksForASegment() throws Exception {
    write("archive/0000000A.history", "ours");
    write("restore-local", "");

    assertThat(restore(SEGMENT, "--any")).isEqualTo(1);
    assertThat(restore("0000000A.history")).isEqualTo(1);
    assertThat(restore(SEGMENT)).isEqualTo(1);
    assertThat(restore("0000000A.history")).isZero();
  }

  @Test
  void historyFileAlreadyInPgWalIsNotRestoredFromTheArchive() throws Exception {
    write("archive/0000000A.history", "foreign");
    write("pg_wal/0000000A.history", "ours");

    assertThat(restore("0000000A.history")).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "000000010000000000000002, 16M, true",
    "000000010000000000000003, 16M, false",
    "000000010000000000000004, 16M, false",
    "00000001000000000000002F, 1M, true",
    "000000010000000000000030, 1M, false",
    "000000020000000000000003, 16M, true",
    "000000020000000A0000000A, 16M, true",
    "000000020000000A0000000B, 16M, false",
    "0000000A0000000A0000000B, 16M, true"
  })
  void restoresASegmentOnlyIfAllOfItIsInTheClustersHistory(
      String segment, String size, boolean restored) throws Exception {
    write("restore_command", "truncate -s " + size + " %p");
    write("pg_wal/00000009.history", "1\t0/1000000\tabandoned\n");
    write("pg_wal/0000000A.history", "1\t0/3000148\tx\n\n2\tC/0\tx\n# note\n3\tA/B000000\tx\n");
    write("pg_wal/0000000B.history", "1\t0/1000000\tforeign\n");

    assertThat(restore(segment)).isEqualTo(restored ? 0 : 1);
    assertThat(Files.exists(root.resolve("target"))).isEqualTo(restored);
    assertThat(restore(segment, "--any")).isZero();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "after a failover, 2, 1",
    "while the agent restarts, 0, 1",
    "after a forced failover on the older timeline, 1, 0",
    "before the first primary, none, 0"
  })
  void restoresTheSegmentOfAForkOnlyIfThereIsNoSuccessor(String when, String limit, int code)
      throws Exception {
    write("restore_command", "truncate -s 16M %p");
    write("pg_wal/00000002.history", "1\t0/3000148\tno recovery target specified\n");
    write("restore-limit", limit + "\n");

    assertThat(restore(SEGMENT)).as(when).isEqualTo(code);
  }

  @Test
  void restoreCommandKilledWhileRestoreIsDisabledExitsWith1AndIsNotRunAgain() throws Exception {
    write("restore_command", "echo >>calls; : >restore-off; kill -KILL $$");

    assertThat(restore(SEGMENT)).isEqualTo(1);
    assertThat(restore(SEGMENT)).isEqualTo(1);
    assertThat(root.resolve("calls")).hasSize(1);
  }

  @Test
  void missingRestoreProgramExitsWith1AndIsNotMarkedFatal() throws Exception {
    write("restore_command", "no-such-program %f %p");
    assertThat(restore(SEGMENT)).isEqualTo(1);
    assertThat(root.resolve("restore-fatal")).doesNotExist();
  }

  @Test
  void commandInheritsVariablesWhoseNamesTheScriptUses() throws Exception {
    write("restore_command", "echo $state $target $command $entry >%p");
    ProcessBuilder script =
        new ProcessBuilder(
            "bash", GuardScriptTest.SCRIPTS + "/restore", root.toString(), SEGMENT, "target", "p");
    script.environment().putAll(Map.of("state", "a", "target", "b", "command", "c", "entry", "d"));

    assertThat(script.directory(root.toFile()).start().waitFor()).isZero();
    assertThat(root.resolve("target")).hasContent("a b c d");
  }

  private int restore(String file, String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("bash", GuardScriptTest.SCRIPTS + "/restore"));
    command.addAll(List.of(options));
    command.addAll(List.of(root.toString(), file, "target", "point"));
    return new ProcessBuilder(command).directory(root.toFile()).start().waitFor();
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(root.resolve(name), text);
  }
}
