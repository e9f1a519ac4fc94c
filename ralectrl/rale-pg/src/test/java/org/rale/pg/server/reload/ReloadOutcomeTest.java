package org.rale.pg.server.reload;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReloadOutcomeTest {
  private static ReloadOutcome.RejectedLine notApplied(String name, boolean needsRestart) {
    return new ReloadOutcome.RejectedLine(
        "a.conf", "7", name, "setting could not be applied", needsRestart);
  }

  @Test
  void unappliedSettingThatNeedsRestartIsAnErrorOnlyIfLogShowsAnInvalidValue() {
    List<ReloadOutcome.RejectedLine> rows =
        List.of(notApplied("Shared_Buffers", true), notApplied("huge_pages", true));
    List<String> log =
        List.of(
            "12:00:00 GMT [9] LOG:  invalid value for parameter \"shared_buffers\": \"1gb\"",
            "12:00:00 GMT [9] HINT:  Valid units are \"GB\".",
            "12:00:00 GMT [9] FATAL:  configuration file \"a.conf\" contains errors");

    assertThat(ReloadOutcome.errors(rows, List.of())).isEmpty();
    assertThat(ReloadOutcome.errors(rows, log))
        .containsExactly(
            "a.conf:7: invalid value for parameter 'shared_buffers': '1gb' (Valid units are"
                + " 'GB'.)");
  }

  @Test
  void unappliedSettingThatNeedsNoRestartIsAnError() {
    assertThat(ReloadOutcome.errors(List.of(notApplied("work_mem", false)), List.of()))
        .containsExactly("a.conf:7: work_mem: setting could not be applied");
  }

  @Test
  void syntaxErrorFromByteOrderMarkAdvisesRemovingTheMark(@TempDir Path directory)
      throws Exception {
    Path file = Files.writeString(directory.resolve("a.conf"), "\uFEFF# comment\n");
    List<ReloadOutcome.RejectedLine> rows =
        List.of(new ReloadOutcome.RejectedLine(file.toString(), "1", "", "syntax error", false));

    assertThat(ReloadOutcome.errors(rows, List.of()))
        .containsExactly(file + ":1: save the file without a byte order mark");
    Files.writeString(file, "=\n");
    assertThat(ReloadOutcome.errors(rows, List.of())).containsExactly(file + ":1: syntax error");
  }

  @Test
  void removingASettingThatNeedsARestartIsNoError() {
    ReloadOutcome.RejectedLine removed =
        new ReloadOutcome.RejectedLine(
            "", "", "", "parameter \"ssl\" cannot be changed without restarting the server", false);
    assertThat(ReloadOutcome.errors(List.of(removed), List.of())).isEmpty();
  }
}
