package org.rale.ralectrl.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.rale.text.Shell;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Writes completion for zsh, with the descriptions of commands and options. */
final class ZshCompletion {
  private static final String SCRIPT =
      """
      #compdef NAME
      # Completion of NAME for zsh, written by scripts/packaging/manual.

      local curcontext=$curcontext state line
      # Not "options" and "commands": zsh needs those itself.
      local -a all_options subcommands
      all_options=(
      OPTIONS)
      subcommands=(
      COMMANDS)
      """;

  private static final String WITH_COMMANDS =
      """
      _arguments -C $all_options '1: :->command' '*:: :->argument'
      case $state in
        command) _describe -t commands command subcommands -M 'm:{a-z}={A-Z}' ;;
        argument)
          case ${(U)words[1]} in
      ARGUMENTS    esac
          ;;
      esac
      """;

  /** Completes the words after {@code --} as a separate command line. */
  private static final String ANOTHER_COMMAND =
      """
              if (( words[(i)--] < CURRENT )); then
                CURRENT=$(( CURRENT - words[(i)--] ))
                shift $(( words[(i)--] )) words
                _normal
                return
              fi
      """;

  private final CommandSpec program;

  private ZshCompletion(CommandSpec program) {
    this.program = program;
  }

  static String of(CommandSpec program) {
    return new ZshCompletion(program).script();
  }

  private String script() {
    StringBuilder options = new StringBuilder();
    for (OptionSpec option : program.options()) {
      options.append("  ").append(option(option, List.of(option.names()))).append('\n');
    }
    StringBuilder commands = new StringBuilder();
    StringBuilder arguments = new StringBuilder();
    for (CommandLine each : program.subcommands().values()) {
      CommandSpec command = each.getCommandSpec();
      commands
          .append("  ")
          .append(Shell.quoted(command.name() + ":" + summary(command)))
          .append('\n');
      arguments.append("      ").append(command.name().toUpperCase(Locale.ROOT)).append(")\n");
      if (Candidates.runsAnother(command)) {
        arguments.append(ANOTHER_COMMAND);
      }
      arguments.append("        _arguments -S");
      for (String argument : arguments(command)) {
        arguments.append(" \\\n          ").append(argument);
      }
      arguments.append("\n        ;;\n");
    }
    String script =
        SCRIPT
            .replace("NAME", program.name())
            .replace("OPTIONS", options)
            .replace("COMMANDS", commands);
    return script
        + (program.subcommands().isEmpty()
            ? "_arguments -S $all_options\n"
            : WITH_COMMANDS.replace("ARGUMENTS", arguments));
  }

  private static String summary(CommandSpec command) {
    String[] header = command.usageMessage().header();
    return String.join(" ", header.length > 0 ? header : command.usageMessage().description());
  }

  /**
   * Returns the _arguments specifications for a command: its options, the global options, and its
   * positional arguments.
   */
  private List<String> arguments(CommandSpec command) {
    List<String> arguments = new ArrayList<>();
    command.options().forEach(option -> arguments.add(option(option, List.of(option.names()))));
    // If the command has another option with the same name, such as -p of ADD, that one wins.
    List<String> hidden =
        program.options().stream()
            .flatMap(option -> Stream.of(option.names()))
            .filter(command.optionsMap()::containsKey)
            .toList();
    arguments.add(
        hidden.isEmpty()
            ? "$all_options"
            : "${all_options:#*\\)(%s)[+=\\[]*}".formatted(String.join("|", hidden)));
    Candidates candidates = Candidates.afterCommand(program, command);
    if (!candidates.words().isEmpty()) {
      arguments.add(
          "'1: :{compadd -M \"m\\:{a-z}={A-Z}\" -- %s}'"
              .formatted(String.join(" ", candidates.words())));
    }
    if (!command.positionalParameters().isEmpty()) {
      arguments.add(candidates.files() ? "'*: :_files'" : "'*: : '");
    }
    return arguments;
  }

  /** Returns a word for each name, which excludes the others. */
  private String option(OptionSpec option, List<String> names) {
    String text = String.join(" ", option.description());
    String description = text.isEmpty() ? "" : "[" + escaped(text) + "]";
    String value = Candidates.takesValue(option) ? value(option) : "";
    List<String> words = new ArrayList<>();
    for (String name : names) {
      String suffix = name.startsWith("--") ? program.parser().separator().strip() : "+";
      words.add(
          Shell.quoted(
              "(%s)%s%s%s%s"
                  .formatted(
                      String.join(" ", names),
                      name,
                      value.isEmpty() ? "" : suffix,
                      description,
                      value)));
    }
    return String.join(" ", words);
  }

  private static String value(OptionSpec option) {
    Candidates candidates = Candidates.ofValue(option);
    String words = String.join(" ", candidates.words());
    String action = candidates.files() ? "_files" : words.isEmpty() ? " " : "(" + words + ")";
    return ":" + escaped(option.paramLabel()) + ":" + action;
  }

  private static String escaped(String text) {
    return text.replaceAll("([\\[\\]:\\\\])", "\\\\$1");
  }
}
