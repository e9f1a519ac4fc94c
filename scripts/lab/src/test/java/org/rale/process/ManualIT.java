package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.ralectrl.commands.Usage;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The manual pages and completion from scripts/packaging/manual cover every command and option. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ManualIT {
  private static final Path SCRIPTS = Checkout.ROOT.resolve("scripts");

  @TempDir static Path directory;

  @BeforeAll
  static void write() throws IOException, InterruptedException {
    run(SCRIPTS.resolve("packaging/manual").toString(), directory.toString());
  }

  @Test
  void ralectrlManPageListsEveryCommandAndOption() throws IOException {
    CommandSpec program = Usage.definition();
    String page = page("man1/ralectrl.1");
    assertThat(page).contains(items(program));
    for (CommandLine each : program.subcommands().values()) {
      CommandSpec command = each.getCommandSpec();
      String heading = ".SS \"" + command.name() + "\"\n";
      assertThat(page).contains(heading);
      String from = page.substring(page.indexOf(heading) + 1);
      String section = from.substring(0, Math.max(from.indexOf("\n.SS "), from.indexOf("\n.SH ")));
      items(command).forEach(item -> assertThat(section).contains(item));
    }
  }

  @ParameterizedTest
  @CsvSource({"raled,raled", "rale-pg,postgresql/rale-pg", "rale-restart,rale-restart"})
  void manPagesOfOtherProgramsListEveryOptionOfTheirHelp(String name, String script)
      throws Exception {
    String help = run(SCRIPTS.resolve(script).toString(), "--help");
    List<String> options =
        Pattern.compile("--[a-z-]+").matcher(help).results().map(each -> each.group()).toList();
    assertThat(options).isNotEmpty();
    assertThat(page("man8/" + name + ".8")).contains(options);
  }

  @Test
  void manPagesOfScriptsUseTheInstalledNamesAndIncludeTheDescription() throws IOException {
    assertThat(page("man8/rale-certificates.8"))
        .contains("\nrale-certificates COMMAND", "\\fBrenew DIR", "ralectrl(1)", "rale-restart(8)");
    assertThat(page("man8/rale-restart.8")).contains(".SH \"DESCRIPTION\"\nRestarts ");
  }

  @Test
  void bashCompletionOffersEveryRalectrlCommandAndOption() throws Exception {
    CommandSpec program = Usage.definition();
    assertThat(completed("ralectrl", "")).containsAll(program.subcommands().keySet());
    for (CommandLine each : program.subcommands().values()) {
      CommandSpec command = each.getCommandSpec();
      assertThat(completed("ralectrl", "--timeout", "3", command.name(), "-"))
          .containsAll(names(program))
          .containsAll(names(command));
    }
  }

  @Test
  void bashCompletionDependsOnThePrecedingWords() throws Exception {
    assertThat(completed("ralectrl", "sta")).containsExactlyInAnyOrder("start", "status");
    assertThat(completed("ralectrl", "--output", "=", "j")).containsExactly("json");
    assertThat(completed("ralectrl", "-s", "a", ":", "1", "DB", "")).contains("check", "dump");
    assertThat(completed("ralectrl", "GET", "k", "")).isEmpty();
    assertThat(completed("ralectrl", "-c", "")).containsExactly("files");
    assertThat(completed("ralectrl", "ADD", "-p", "")).isEmpty();
    assertThat(completed("raled", "--restore", "")).containsExactly("files");
    assertThat(completed("rale-pg", "--config", "f", "restart", "--a")).containsExactly("--all");
    assertThat(completed("rale-pg", "config", "un")).containsExactly("unshare-rules", "unite");
  }

  /** Calls the function as readline does, with the words that it makes of a line. */
  private static List<String> completed(String... words) throws Exception {
    String script =
        """
        . "$0"
        compopt() { echo files; }
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
        "_${1//-/_}"
        printf '%s\\n' "${COMPREPLY[@]}"
        """;
    Path file = directory.resolve("share/bash-completion/completions").resolve(words[0]);
    List<String> command = new ArrayList<>(List.of("bash", "-c", script, file.toString()));
    command.addAll(List.of(words));
    return run(command.toArray(String[]::new)).lines().filter(line -> !line.isEmpty()).toList();
  }

  private static String page(String name) throws IOException {
    return Files.readString(directory.resolve("share/man").resolve(name)).replace("\\-", "-");
  }

  private static List<String> items(CommandSpec command) {
    return command.options().stream()
        .map(option -> "\\fB" + String.join(", ", option.names()))
        .toList();
  }

  private static List<String> names(CommandSpec command) {
    return command.options().stream().map(OptionSpec::names).flatMap(Stream::of).toList();
  }

  private static String run(String... command) throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
