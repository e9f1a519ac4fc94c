package org.rale.client.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SubprocessTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final String LARGER_THAN_A_PIPE = "é\n".repeat(100_000);

  private static Subprocess.Result shell(String script, String input, Duration limit)
      throws IOException {
    return Subprocess.run(
        new ProcessBuilder("sh", "-c", script), input, StandardCharsets.UTF_8, limit);
  }

  @Test
  void returnsAllOutputAndTheExitCode() throws IOException {
    assertThat(shell("cat; echo no >&2; exit 3", LARGER_THAN_A_PIPE, LONG))
        .isEqualTo(new Subprocess.Result(3, LARGER_THAN_A_PIPE, List.of("no")));
  }

  @Test
  void timesOutEvenIfTheInputIsNotRead() throws IOException {
    assertThat(shell("exec sleep 600", LARGER_THAN_A_PIPE, Duration.ofMillis(50)).timedOut())
        .isTrue();
  }

  @Test
  void commandWithOversizedOutputIsReportedAsFailed() throws IOException {
    assertThat(shell("exec head -c 15M /dev/zero", "", LONG).succeeded()).isTrue();
    assertThat(shell("exec head -c 17M /dev/zero", "", LONG).succeeded()).isFalse();
  }

  @Test
  void returnsWithoutWaitingForTheCommandsBackgroundChild() throws IOException {
    long pid = Long.parseLong(shell("sleep 600 & echo $!", "", LONG).out().strip());

    assertThat(ProcessHandle.of(pid).map(ProcessHandle::destroy)).contains(true);
  }
}
