package org.rale.pg.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.ralectrl.output.Failure;

class ArgumentsTest {
  private static Arguments parse(String line) throws Failure {
    return Arguments.parse(List.of(line.split(" ")), "default.conf");
  }

  @Test
  void optionsMayStandAnywhere() throws Exception {
    assertThat(parse("--to pg2 switchover --force --output text --config a"))
        .isEqualTo(
            new Arguments(
                "switchover", Path.of("a"), "pg2", "", false, false, true, false, Map.of()));
    assertThat(parse("status").config()).isEqualTo(Path.of("default.conf"));
    assertThat(parse("--config a _clone db1 5432").verb()).isEqualTo("_clone");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --config a | which command?
          promote | there is no command "promote"
          status --verbose | unknown option "--verbose"
          reinit pg2 | reinit takes no argument "pg2"
          switchover --to | --to needs a value
          status --to pg2 | --to is for switchover
          reinit --node pg2 | --node is for restart
          reload --all --node pg2 | not both
          status --output xml | text or json
          pause --output json | --output is for status
          failover --yes | failover needs --to
          failover --to pg2 --force | --force is for switchover
          status --port 5433 | --port is for setup
          forget | forget needs --node
          """)
  void badUsageExitsWithTwo(String line, String message) {
    assertThatThrownBy(() -> parse(line))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.exitCode()).isEqualTo(2));
  }

  @Test
  void aUsageErrorStaysOnTheScreen() {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(InputStream.nullInputStream(), System.out, new PrintStream(err, true, UTF_8));

    assertThatThrownBy(() -> parse("stats"))
        .isInstanceOfSatisfying(Failure.class, terminal::report);
    assertThat(err.toString(UTF_8)).contains("stats", "Usage: ", "--help").hasLineCount(3);
  }
}
