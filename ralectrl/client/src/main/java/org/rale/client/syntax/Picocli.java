package org.rale.client.syntax;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.rale.client.output.Failure;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Parses command lines with picocli, taking each argument literally, and generates help.
 *
 * <p>It parses only the command lines that {@link ArgumentReader} can't, and reports their errors.
 */
public final class Picocli {
  private static final int WIDTH = 90;

  private final Syntax syntax;

  private final CommandSpec spec = CommandSpec.create();
  private final Map<String, OptionSpec> options = new HashMap<>();

  private Picocli(Syntax syntax) {
    this.syntax = syntax;
    spec.name(syntax.name());
    spec.usageMessage()
        .customSynopsis(syntax.synopsis().toArray(String[]::new))
        .description(syntax.description().toArray(String[]::new));
    for (Option option : syntax.options()) {
      add(option, option.names(), /* hidden= */ false);
    }
    Syntax.Positions positions = syntax.positions();
    if (positions != null) {
      spec.addPositional(
          PositionalParamSpec.builder()
              .arity("0..*")
              .type(List.class)
              .auxiliaryTypes(String.class)
              .hideParamSyntax(true)
              .paramLabel(positions.label())
              .description(positions.description())
              .build());
    }
  }

  static ParsedArguments global(ProgramSyntax program, List<String> words) throws Failure {
    Picocli picocli = new Picocli(program.global());
    return picocli.read(program, picocli.line().setStopAtUnmatched(true), "", words);
  }

  static ParsedArguments command(ProgramSyntax program, Syntax syntax, List<String> words)
      throws Failure {
    Picocli picocli = new Picocli(syntax);
    for (Option option : program.options()) {
      // If the command has an option with the same name, such as -p of ADD, that one wins.
      List<String> free =
          option.names().stream()
              .filter(name -> !picocli.spec.optionsMap().containsKey(name))
              .toList();
      if (!free.isEmpty()) {
        picocli.add(option, free, /* hidden= */ true);
      }
    }
    return picocli.read(program, picocli.line(), syntax.name(), words);
  }

  /** Returns the global options, with each command as a subcommand. */
  public static CommandSpec definition(Syntax global, List<Syntax> commands) {
    CommandSpec program = new Picocli(global).spec;
    for (Syntax syntax : commands) {
      CommandSpec command = new Picocli(syntax).spec;
      command.usageMessage().header(syntax.summary());
      program.addSubcommand(syntax.name(), command);
    }
    return program;
  }

  public static String help(Syntax syntax) {
    return new Picocli(syntax).line().getUsageMessage().stripTrailing();
  }

  private void add(Option option, List<String> names, boolean hidden) {
    OptionSpec.Builder builder =
        OptionSpec.builder(names.toArray(String[]::new))
            .description(option.description())
            .hidden(hidden);
    OptionSpec added =
        option.isFlag()
            ? builder.type(boolean.class).build()
            : builder.type(String.class).paramLabel(option.label()).build();
    spec.addOption(added);
    options.put(option.name(), added);
  }

  /**
   * Creates a parser that doesn't replace arguments that begin with @ by files, or variables by
   * their values.
   */
  private CommandLine line() {
    CommandLine line = new CommandLine(spec);
    line.setExpandAtFiles(false).setInterpolateVariables(false).setUsageHelpWidth(WIDTH);
    line.setColorScheme(CommandLine.Help.defaultColorScheme(Ansi.OFF));
    return line;
  }

  /**
   * Parses the arguments. The first step reads the global options and leaves the command and its
   * arguments. The second step reads everything after the command, or fails.
   *
   * @param command the name of the command, for messages; empty in the first step
   */
  private ParsedArguments read(
      ProgramSyntax program, CommandLine line, String command, List<String> words) throws Failure {
    try {
      line.setOverwrittenOptionsAllowed(program.allowsRepeats())
          .parseArgs(words.toArray(String[]::new));
    } catch (UnmatchedArgumentException e) {
      // The first step stops at the first unknown argument without an error, so this is the second.
      throw unmatched(program, e.getUnmatched().getFirst());
    } catch (ParameterException e) {
      String message = lowerFirst(String.valueOf(e.getMessage()));
      throw Failure.usage(
          command.isEmpty() ? message : command + ": " + message, program.helpHint(command));
    }
    Map<String, String> found = new HashMap<>();
    options.forEach((name, added) -> {
      Object value = added.getValue();
      if (value != null && !value.equals(false)) {
        found.put(name, value.toString());
      }
    });
    List<PositionalParamSpec> positional = spec.positionalParameters();
    List<String> positions =
        command.isEmpty()
            ? line.getUnmatchedArguments()
            : positional.isEmpty() ? List.of() : positional.getFirst().getValue();
    return new ParsedArguments(words, found, positions == null ? List.of() : positions);
  }

  private Failure unmatched(ProgramSyntax program, String first) {
    String command = syntax.name();
    if (!first.startsWith("-")) {
      return Failure.usage(
          "%s: unexpected argument \"%s\"".formatted(command, first), program.helpHint(command));
    }
    List<Option> known = new ArrayList<>(syntax.options());
    known.addAll(program.options());
    return Failure.usage(
        "%s: unknown option %s".formatted(command, first),
        Option.suggestion(first, known)
            + program.helpHint(command)
            + (syntax.positions() == null
                ? ""
                : " Put -- before a key or value that begins with a hyphen."));
  }

  private static String lowerFirst(String message) {
    return message.substring(0, 1).toLowerCase(Locale.ROOT) + message.substring(1);
  }
}
