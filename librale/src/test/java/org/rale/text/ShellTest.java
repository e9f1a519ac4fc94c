package org.rale.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShellTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"", "a b", "it's", "$HOME", "a\tb\nc", "*", "~", "{a,b}", "a\\b", "a,b:1+@", "#"})
  void shellReadsTheWordAsTheText(String text) throws Exception {
    String command = "printf '[%s]' " + Shell.word(text) + " " + Shell.quoted(text);
    Process shell = new ProcessBuilder("bash", "-c", command).start();

    assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo("[%1$s][%1$s]".formatted(text));
  }

  @Test
  void pathsAndAddressesNeedNoQuotes() {
    assertThat(Shell.word("/etc/rale/raled.conf")).isEqualTo("/etc/rale/raled.conf");
    assertThat(Shell.word("db1:5001,db2:5001")).isEqualTo("db1:5001,db2:5001");
    assertThat(Shell.quoted("db1")).isEqualTo("'db1'");
  }
}
