package org.rale.pg.server.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Processes;

class PostmasterTest {
  @TempDir Path home;

  /** It ignores SIGTERM, so a switchover that took it for a session would wait in vain. */
  @ParameterizedTest
  @CsvSource({"logger, true", "syslogger, true", "logger shop [local] idle, false"})
  void loggerIsRecognizedByItsTitleInEachVersion(String title, boolean logger) throws Exception {
    Postmaster postmaster = new Postmaster(PlainFiles.host(home), 0);
    Process child =
        new ProcessBuilder("bash", "-c", "exec -a \"postgres: a: $0\" bash", title).start();
    try {
      assertThat(
              Processes.await(
                  10_000, 5, () -> Processes.commandLine(child.pid()).startsWith("postgres")))
          .isTrue();

      assertThat(postmaster.isLoggerOrCollector(child.pid())).isEqualTo(logger);
    } finally {
      child.destroyForcibly();
    }
  }
}
