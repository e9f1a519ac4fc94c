package org.rale.proc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The words that give a command its caller's signals, for each kind of env. */
final class CallerEnvironmentTest {
  /** HUP, PIPE, CHLD and the real-time signal 40. */
  private static final String IGNORED = "0000008000011001";

  /** USR1, the C library's signals 32 and 33, and signal 64. */
  private static final String BLOCKED = "8000000180000200";

  private static void launcherReports(String name, String value) {
    System.setProperty("rale.caller." + name, value);
  }

  @AfterEach
  void forgetCaller() {
    for (String name : List.of("env", "ignored", "blocked", "files")) {
      System.clearProperty("rale.caller." + name);
    }
  }

  @Test
  void capableEnvRestoresMaskAndIgnoredSignals() {
    launcherReports("env", "block");
    launcherReports("ignored", IGNORED);
    launcherReports("blocked", BLOCKED);

    assertThat(CallerEnvironment.commandPrefix())
        .containsExactly(
            "env", "--default-signal=QUIT", "--ignore-signal=1,13", "--block-signal=10,64");
    assertThat(CallerEnvironment.hookPrefix())
        .containsExactly(
            "env", "--default-signal=QUIT", "--ignore-signal=1", "--block-signal=10,64");
    assertThat(CallerEnvironment.prefixRestoresMask()).isTrue();
  }

  @Test
  void envThatCannotBlockOnlyIgnores() {
    launcherReports("env", "ignore");
    launcherReports("ignored", IGNORED);
    launcherReports("blocked", BLOCKED);

    assertThat(CallerEnvironment.commandPrefix()).containsExactly("env", "--ignore-signal=1,13");
    assertThat(CallerEnvironment.prefixRestoresMask()).isFalse();
  }

  @Test
  void envIsLeftOutIfItHasNothingToDo() {
    launcherReports("env", "ignore");

    assertThat(CallerEnvironment.commandPrefix()).isEmpty();
    assertThat(CallerEnvironment.prefixRestoresMask()).isTrue();
  }

  @Test
  void envWithoutOptionsForSignalsIsNotUsed() {
    launcherReports("ignored", IGNORED);
    launcherReports("files", "1024");

    assertThat(CallerEnvironment.commandPrefix())
        .containsExactly("prlimit", "--nofile=1024:", "--");
  }
}
