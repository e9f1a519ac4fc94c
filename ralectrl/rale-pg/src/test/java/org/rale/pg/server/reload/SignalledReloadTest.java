package org.rale.pg.server.reload;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Answer;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.server.fencing.CaretakerProcess;

@Timeout(30)
final class SignalledReloadTest {
  @TempDir private Path state;
  private Process agent;

  /** Stands in for an agent, which keeps the lock file open and answers SIGHUP. */
  private void start(String opened, String verdict, String verb) throws IOException {
    String script =
        """
        exec 9>>%s
        trap 'printf "a text\\n%s\\n" >reload.*' HUP
        echo $$ | tee lock
        while read -r -t 0.05 || (($? > 128)); do :; done
        """
            .formatted(opened, verdict);
    ProcessBuilder command =
        new ProcessBuilder("env", "--default-signal=HUP", "bash", "-c", script, verb);
    command.environment().remove("RUNTIME_DIRECTORY");
    agent = command.directory(state.toFile()).start();
    String pid = agent.inputReader().readLine();
    Files.writeString(state.resolve("lock"), pid + "\n");
    Files.writeString(state.resolve("caretaker"), pid + "\n");
  }

  @AfterEach
  void stop() {
    agent.destroyForcibly();
  }

  private Optional<Answer> ask() throws Exception {
    Map<String, String> file =
        Map.of("node", "a", "data_directory", "/none", "state_directory", state.toString());
    return SignalledReload.ask(Settings.of(SettingsFile.of(state.resolve("conf"), file)));
  }

  @Test
  void acceptedReloadIsDoneAndLeavesNoFile() throws Exception {
    start("lock", "accepted", "run");
    assertThat(ask()).contains(new Answer(Answer.Outcome.DONE, "a text"));
    assertThat(state).isDirectoryNotContaining("glob:**/reload.*");
  }

  @Test
  void rejectedReloadFails() throws Exception {
    start("lock", "rejected", "run");
    assertThat(ask()).contains(new Answer(Answer.Outcome.FAILED, "a text"));
  }

  @Test
  void strangerWithTheIdOfADeadAgentGetsNoSignal() throws Exception {
    start("other", "accepted", "run");
    assertThat(ask()).isEmpty();
  }

  @Test
  void caretakerGetsNoSignal() throws Exception {
    start("lock", "accepted", CaretakerProcess.VERB);
    assertThat(ask()).isEmpty();
  }
}
