package org.rale.proc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ProcessStatusTest {
  @Test
  void nameThatLooksLikeAStateIsSkipped() {
    assertThat(
            ProcessStatus.parse("7 (a) Z b) S 1 6 5 0 -1 4 9 0 0 0 30 12 0 0 15 -5 1 0 999 8 8\n"))
        .isEqualTo(new ProcessStatus('S', 1, 6, 5, 42, -5, 1, 999));
  }

  @Test
  void processLivesUntilItsLastThreadHasEnded() {
    String stat = "7 (a) Z 1 6 5 0 -1 4 9 0 0 0 30 12 0 0 20 0 %d 0 999 8 8\n";
    assertThat(ProcessStatus.parse(stat.formatted(2)).alive()).isTrue();
    assertThat(ProcessStatus.parse(stat.formatted(1)).alive()).isFalse();
  }

  @Test
  void childIsAliveUntilItEnds() throws Exception {
    Process child = new ProcessBuilder("cat").start();
    ProcessStatus running = ProcessStatus.read(child.pid());
    child.destroyForcibly().waitFor();

    assertThat(running.alive()).isTrue();
    assertThat(running.parent()).isEqualTo(ProcessHandle.current().pid());
    assertThat(ProcessStatus.read(child.pid())).isEqualTo(ProcessStatus.ABSENT);
  }
}
