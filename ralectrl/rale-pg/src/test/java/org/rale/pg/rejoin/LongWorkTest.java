package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.process.Until;
import org.slf4j.helpers.NOPLogger;

@Timeout(60)
class LongWorkTest {
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  @TempDir Path home;
  private final List<TaskProgress> progress = new ArrayList<>();
  private final List<String> messages = new ArrayList<>();

  private Runner.Output run(String script) throws Exception {
    Path postgres =
        Files.writeString(home.resolve("postgres"), "#!/bin/sh\necho '(PostgreSQL) 15.1'\n");
    assertThat(postgres.toFile().setExecutable(true)).isTrue();
    String settings =
        "node = a\ndata_directory = %1$s/data\nbin_directory = %1$s\n".formatted(home);
    Host host =
        new Host(
            Settings.read(Files.writeString(home.resolve("conf"), settings)), NOPLogger.NOP_LOGGER);
    return new Runner(host)
        .runWhileAdvancing(
            PATIENCE,
            Processes::activity,
            host.process(List.of("sh", "-c", script)),
            CopyProgress.reader(TaskProgress.Task.REWIND, progress::add, messages::add));
  }

  @Test
  void programThatKeepsMakingProgressMayRunLongerThanTheStallTimeout() throws Exception {
    assertThat(run("for step in $(seq 25); do sleep 0.1; done").succeeded()).isTrue();
  }

  @Test
  void programWaitingForAHungChildIsKilledWithItEvenIfBothIgnoreSigterm() throws Exception {
    Runner.Output output = run("trap '' TERM; sleep 1000 >/dev/null 2>&1 & echo $!; wait");
    long child = Long.parseLong(messages.get(0));
    Until.holds("the child has ended", () -> !Processes.status(child).alive());
    assertThat(output.succeeded()).isFalse();
    assertThat(output.error()).contains("no progress");
  }

  @Test
  void progressLineIsParsedAndLeftOutOfMessagesAndErrorText() throws Exception {
    Runner.Output output = run("echo connected; echo '   2/1024 kB (0%) copied'; exit 3");
    assertThat(progress).containsExactly(new TaskProgress(TaskProgress.Task.REWIND, 2048, 1 << 20));
    assertThat(messages).containsExactly("connected");
    assertThat(CopyProgress.error(output)).isEqualTo("exit code 3");
  }
}
