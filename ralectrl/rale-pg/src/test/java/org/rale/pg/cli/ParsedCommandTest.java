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
import org.rale.client.output.Failure;

class ParsedCommandTest {
  private static ParsedCommand parse(String line) throws Failure {
    return ParsedCommand.parse(List.of(line.split(" ")), "default.conf");
  }

  @Test
  void optionsAreAcceptedBeforeAndAfterTheCommand() throws Exception {
    assertThat(parse("--to pg2 switchover --force --output text --config a"))
        .isEqualTo(
            new ParsedCommand(
                "switchover", Path.of("a"), Map.of("--to", "pg2", "--force", "true"), List.of()));
    assertThat(parse("status").config()).isEqualTo(Path.of("default.conf"));
    assertThat(parse("--config a _caretaker").verb()).isEqualTo("_caretaker");
  }

  @Test
  void refusalOfAMissingPoolModeExplainsBothModes() {
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(said, true, UTF_8);
    assertThatThrownBy(() -> parse("client-config pgbouncer"))
        .isInstanceOfSatisfying(
            Failure.class,
            new Terminal(InputStream.nullInputStream(), stream, stream)::reportUsage);
    assertThat(said.toString(UTF_8)).contains("\n  session: ", "\n  transaction: ", "search_path");
  }

  @ParameterizedTest
  @CsvSource({
    "haproxy --listen 127.0.0.1:5000",
    "haproxy --listen [::1]:5000",
    "haproxy --listen *:5000",
    "pgbouncer --pool-mode Session",
    "pgbouncer --pool-mode transaction --listen 6433",
    "libpq"
  })
  void clientConfigNeedsNoFurtherOptions(String rest) throws Exception {
    assertThat(parse("client-config " + rest).verb()).isEqualTo("client-config");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --config a | no command specified
          promote | there is no command "promote"
          status --verbose | unknown option --verbose
          status --ouput=json | Did you mean --output?
          --confg a status | Did you mean --config?
          swichover | Did you mean switchover?
          reinit pg2 | unexpected argument "pg2"
          switchover --to | missing required parameter
          status --to pg2 | --to is for switchover
          reinit --node pg2 | --node is for setup, restart
          reload --all --node pg2 | not both
          status --output xml | text or json
          run --output json | --output is for setup
          failover --yes | failover needs --to
          failover --to pg2 --force | --force is for switchover
          status --port 5433 | --port is for setup
          forget | forget needs --node
          restart --all --node pg2 | not both
          restart --all --force | --force needs --switchover
          restart --switchover | --switchover needs --all
          config set a=b --switchover | --switchover needs --restart
          restore | restore needs either --to or --cancel
          upgrade --to 18 --cancel | upgrade needs either --to or --cancel
          client-config haproxy | --listen 127.0.0.1:5000
          client-config haproxy --listen 5000 | needs --listen HOST:PORT
          client-config haproxy --listen :5000 | needs --listen HOST:PORT
          client-config pgbouncer | needs --pool-mode session or --pool-mode transaction
          client-config pgbouncer --pool-mode statement | needs --pool-mode session or
          client-config libpq --pool-mode session | --pool-mode is not for libpq
          site | site needs an action
          site promot | Did you mean promote?
          site add pg2 | too many arguments
          site remove --force | --force is not for site remove
          site demote --force --both-write | --both-write is not for site demote
          site promote --both-write | --both-write needs --force
          setup --follow= | --follow needs a token
          setup --follow - --adopt a | --follow and --adopt exclude each other
          setup --replace | --replace needs --adopt
          setup --superuser admin | --superuser needs --adopt
          setup --dry-run | --dry-run needs --from-patroni
          setup --from-patroni a --passfile b | --from-patroni and --passfile exclude each other
          """)
  void badUsageExitsWithTwo(String line, String message) {
    assertThatThrownBy(() -> parse(line))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.sentence()).contains(message))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.exitCode()).isEqualTo(2));
  }

  @Test
  void everyCommandThatChangesSomethingHasYesAndOutput() {
    List<String> others = List.of("run", "list", "status", "check", "history", "client-config");
    assertThat(CommandTable.COMMANDS)
        .filteredOn(command -> !others.contains(command.name()))
        .allSatisfy(command ->
            assertThat(command.options()).contains(CommonOptions.YES, CommonOptions.OUTPUT));
  }

  @Test
  void usageErrorTakesOnlyThreeLines() {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(InputStream.nullInputStream(), System.out, new PrintStream(err, true, UTF_8));

    assertThatThrownBy(() -> parse("stats"))
        .isInstanceOfSatisfying(Failure.class, terminal::reportUsage);
    assertThat(err.toString(UTF_8)).contains("stats", "Usage: ", "--help").hasLineCount(3);
  }

  @Test
  void acceptsShortOptionsAndUpperCaseCommandsLikeRalectrl() throws Exception {
    assertThat(parse("-c a STATUS --output=json"))
        .isEqualTo(parse("--config a status --output json"));
  }

  @Test
  void theLastOfARepeatedOptionWins() throws Exception {
    assertThat(parse("--to a failover --yes --to b --to c --yes"))
        .isEqualTo(parse("failover --to c --yes"));
  }

  @Test
  void emptyNodeOptionDoesNotConflictWithAllOption() throws Exception {
    assertThat(ParsedCommand.parse(List.of("restart", "--node", "", "--all"), "a").all()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"-h", "failover --help", "--help --frob", "frob --help"})
  void helpNeedsNoValidCommand(String line) throws Exception {
    assertThat(parse(line).help()).isTrue();
  }

  @Test
  void setupNormalizesHostAndPathOptionsAndRejectsAnInvalidPort() throws Exception {
    assertThat(SetupCommand.options(parse("setup --host=[::1] --adopt /a/")))
        .isEqualTo(Map.of("--host", "::1", "--adopt", "/a"));
    assertThatThrownBy(() -> SetupCommand.options(parse("setup --port 54o2")))
        .hasMessageContaining("invalid value for --port");
  }
}
