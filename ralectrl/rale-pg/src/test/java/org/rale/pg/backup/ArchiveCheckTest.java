package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ArchiveCheckTest {
  @Test
  void findsEachProgramOfAPipeline() {
    assertThat(programs("test ! -f /a/%f && zstd <%p | '/opt/push' %f"))
        .containsExactly("test", "zstd", "/opt/push");
  }

  @Test
  void ignoresProgramsThatRunOnAnotherMachine() {
    assertThat(programs("ssh host 'true && remote %f' <%p")).containsExactly("ssh");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        ". /etc/profile; wal-g wal-push %p",
        "PATH=/opt/bin; push %p",
        "first %p || second %p",
        "$HOME/push %p"
      })
  void findsNoProgramIfTheCommandIsEmptyOrNeedsShellEvaluation(String command) {
    assertThat(programs(command)).isEmpty();
  }

  private static List<String> programs(String command) {
    return ArchiveCheck.commandsOf(command).stream().map(words -> words.get(0)).toList();
  }
}
