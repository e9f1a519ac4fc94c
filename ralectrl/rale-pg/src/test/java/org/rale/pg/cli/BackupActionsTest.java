package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.TypedOrder.Source;
import org.rale.agentkeys.TypedReply.RepositoryCheck;
import org.rale.client.output.Failure;

final class BackupActionsTest {
  @Test
  void gapFollowsFromArchiveModeOrFromItsWarning() {
    Map<String, String> on = Map.of("archive_mode", "on");

    assertThat(BackupActions.hasGap(Map.of("work_mem", "8MB"), List.of())).isTrue();
    assertThat(BackupActions.hasGap(on, List.of(Problem.of(ProblemCode.ARCHIVE_GAP, "")))).isTrue();
    assertThat(BackupActions.hasGap(on, List.of(Problem.of(ProblemCode.DISK_SLOW, "")))).isFalse();
    assertThat(BackupActions.hasGap(Map.of(), List.of())).isFalse();
  }

  @Test
  void ownConfigurationGetsNoRetentionThatNobodyChose() throws Failure {
    var stored = new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/backup", "main", null, 9);

    assertThat(dialog("--pgbackrest-config", "/own.conf").parseBackupOptions(stored, "main").keep())
        .isZero();
    assertThat(dialog("--repository", "/backup").parseBackupOptions(stored, "main").keep())
        .isEqualTo(9);
  }

  @Test
  void stanzaOfARunningOriginalIsRefused() throws Failure {
    var standby = check(Map.of());
    var primary = check(Map.of("original", "timeline 1"));

    BackupActions.requireNoOtherUse(List.of(standby));
    assertThatThrownBy(() -> BackupActions.requireNoOtherUse(List.of(standby, primary)))
        .isInstanceOfSatisfying(
            Failure.class, e -> assertThat(e.hint()).contains("--stanza", "--force"));
  }

  @Test
  void stanzaIsAGuessUnlessTheStoreOrTheCommandNamesIt() throws Failure {
    BackupPolicy stored = BackupPolicy.parse("version=1 path=/backup stanza=next");

    assertThat(dialog("--repository", "/backup").source(null, "main")).isEqualTo(Source.GUESSED);
    assertThat(dialog("--repository", "/other").source(stored, "main")).isEqualTo(Source.GUESSED);
    assertThat(dialog("--repository", "/backup").source(stored, "main")).isEqualTo(Source.STORED);
    assertThat(dialog("--stanza", "main").source(stored, "main")).isEqualTo(Source.NAMED);
  }

  @Test
  void stanzaThatTheClusterHasLeftIsUsedOnlyIfItIsNamed() throws Failure {
    BackupPolicy stored = BackupPolicy.parse("version=1 path=/backup stanza=former");
    var moved = new StoredPolicy(stored, BackupHold.MOVED);

    assertThatThrownBy(() -> moved.requireCurrentStanza(dialog("--repository", "/backup")))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.text()).contains("former"));
    moved.requireCurrentStanza(dialog("--stanza", "former"));
    moved.requireCurrentStanza(dialog("--repository", "/other"));
    new StoredPolicy(stored, BackupHold.DIFFERS).requireCurrentStanza(dialog("--keep", "3"));
  }

  private static RepositoryCheck check(Map<String, String> facts) {
    return RepositoryCheck.read(new Order.Reply(1, Order.Reply.State.DONE, "", facts, List.of()));
  }

  private static Dialog dialog(String option, String value) {
    return new Dialog(
        new ParsedCommand("backup", Path.of(""), Map.of(option, value), List.of()),
        new Terminal(System.in, System.out, System.err));
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 2", "0, '', 2", "1, 1, 0", "0, 12, 0", "'', '', 0"})
  void defaultRetentionAppliesOnlyToAnEmptyStanza(String first, String second, long keep) {
    var policy = new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/backups", "main", null, 2);
    List<RepositoryCheck> checks =
        Stream.of(first, second).map(count -> check(Map.of("backups", count))).toList();

    assertThat(BackupActions.adopt(policy, checks).keep()).isEqualTo(keep);
  }
}
