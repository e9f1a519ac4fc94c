package org.rale.pg.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.config.Sibling;
import org.rale.pg.loop.AgentLog.Destination;
import org.rale.pg.server.session.LocalLogin;
import org.rale.process.Until;
import org.slf4j.event.Level;

final class AgentLogTest {
  private final ByteArrayOutputStream written = new ByteArrayOutputStream();

  @Test
  void messageIsOneLineWithZoneNodeAndLevel() {
    try (AgentLog log =
        new AgentLog(new PrintStream(written), Destination.PLAIN, "pg1", Level.INFO)) {
      log.logger().warn("one {}\ntwo");
    }
    assertThat(written.toString(StandardCharsets.UTF_8))
        .matches("[-0-9]{10} [:.0-9]{12} \\S+ pg1 WARNING: one \\{} two\n");
  }

  @Test
  void timesStayLocalAfterALoginToPostgresql(@TempDir Path empty) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            System.getProperty("java.home") + "/bin/java",
            "-cp",
            System.getProperty("java.class.path"),
            getClass().getName(),
            empty.resolve("socket").toString());
    builder.environment().put("TZ", "Asia/Tokyo");
    ZoneId tokyo = ZoneId.of("Asia/Tokyo");
    LocalDateTime before = LocalDateTime.now(tokyo).withNano(0);

    List<String> lines = builder.start().inputReader().lines().toList();

    LocalDateTime after = LocalDateTime.now(tokyo);
    assertThat(lines).singleElement().asString().contains(" GMT+09:00 pg1 INFO: GMT ");
    String[] words = lines.getFirst().split(" ");
    assertThat(LocalDateTime.parse(words[0] + "T" + words[1])).isBetween(before, after);
    assertThat(LocalDateTime.parse(words[6], DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss")))
        .isBetween(before, after);
  }

  /** Tries a login, and only then logs Java's default zone and the time for a directory's name. */
  public static void main(String[] arguments) {
    LocalLogin login = new LocalLogin(Path.of(arguments[0]), "postgres", "", 15);
    assertThatThrownBy(() -> login.probe("postgres")).isInstanceOf(SQLException.class);
    try (AgentLog log = new AgentLog(System.out, Destination.PLAIN, "pg1", Level.INFO)) {
      log.logger().info(ZoneId.systemDefault() + " " + Sibling.timestamp());
    }
  }

  @Test
  void levelCanChangeWhileTheAgentRuns() {
    try (AgentLog log =
        new AgentLog(new PrintStream(written), Destination.PLAIN, "pg1", Level.INFO)) {
      log.logger().debug("hidden");
      log.setLevel(Level.DEBUG);
      log.logger().debug("shown");
    }
    assertThat(written.toString(StandardCharsets.UTF_8)).contains("shown").doesNotContain("hidden");
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void blockedOutputDoesNotBlockLoggingAndErrorsSurviveAFloodOfInfoLines() {
    PrintStream out = new PrintStream(written);
    try (AgentLog log = new AgentLog(out, Destination.PLAIN, "pg1", Level.INFO)) {
      // The stream's methods need its monitor, so it hangs meanwhile.
      synchronized (written) {
        for (int line = 0; line < 20_000; line++) {
          log.logger().info("routine");
        }
        for (int line = 0; line < 20_000; line++) {
          log.logger().error("fenced");
        }
      }
      Until.holds(
          "an error is written",
          () -> written.toString(StandardCharsets.UTF_8).contains("ERROR: fenced"));
    }
  }

  @Test
  void timeAndNodeAreLeftOutOnlyIfTheOutputIsTheJournal(@TempDir Path journal) throws IOException {
    String stream =
        Files.getAttribute(journal, "unix:dev") + ":" + Files.getAttribute(journal, "unix:ino");
    try (AgentLog log =
        new AgentLog(
            new PrintStream(written), Destination.of(journal, stream), "pg1", Level.INFO)) {
      log.logger().warn("one");
    }
    assertThat(written.toString(StandardCharsets.UTF_8)).isEqualTo("WARNING: one\n");
    assertThat(Destination.of(journal.getParent(), stream)).isEqualTo(Destination.PLAIN);
  }
}
