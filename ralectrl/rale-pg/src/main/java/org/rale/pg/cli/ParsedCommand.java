package org.rale.pg.cli;

import static org.rale.pg.cli.CommandTable.CONFIG;
import static org.rale.pg.cli.CommandTable.HELP;
import static org.rale.pg.cli.CommandTable.PROGRAM;
import static org.rale.pg.cli.CommandTable.VERSION;
import static org.rale.pg.cli.CommonOptions.ALL;
import static org.rale.pg.cli.CommonOptions.FORCE;
import static org.rale.pg.cli.CommonOptions.NODE;
import static org.rale.pg.cli.CommonOptions.OUTPUT;
import static org.rale.pg.cli.CommonOptions.TO;
import static org.rale.pg.cli.CommonOptions.YES;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.syntax.ArgumentReader;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.ProgramSyntax;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.config.Settings;

/**
 * A valid command line.
 *
 * @param verb the command in lower case. With {@link #help} or {@link #version} it may be any text
 * @param options the options by long name, without those that are empty or have their default
 * @param operands the words after the verb that are not options
 */
public record ParsedCommand(
    String verb, Path config, Map<String, String> options, List<String> operands) {
  /**
   * Parses the words after the program's name. A verb that begins with {@code _} is an internal
   * call, whose arguments are ignored.
   *
   * @param defaultConfig the value of RALE_PG_CONFIG
   * @throws Failure with exit code 2
   */
  public static ParsedCommand parse(List<String> words, @Nullable String defaultConfig)
      throws Failure {
    ParsedArguments before = ArgumentReader.global(PROGRAM, upToHelp(words));
    List<String> rest = before.positions();
    String verb = rest.isEmpty() ? "" : rest.getFirst().toLowerCase(Locale.ROOT);
    Map<String, String> given = new TreeMap<>(before.options());
    Subcommand command = CommandTable.find(verb);
    List<String> operands = List.of();
    if (command != null) {
      ParsedArguments after =
          ArgumentReader.command(PROGRAM, command.syntax(), rest.subList(1, rest.size()));
      given.putAll(after.options());
      operands = after.positions();
    } else if (!rest.isEmpty() && !verb.startsWith("_")) {
      given.putAll(ArgumentReader.global(PROGRAM, rest.subList(1, rest.size())).options());
    }
    if (given.containsKey(HELP.name()) || given.containsKey(VERSION.name())) {
      return new ParsedCommand(verb, Path.of(""), Map.copyOf(given), operands);
    }
    if (command == null && !verb.startsWith("_")) {
      throw unknownCommand(verb);
    }
    String config = given.remove(CONFIG.name());
    if (ValueParser.format(given.get(OUTPUT.name())) == Output.Format.TEXT) {
      given.remove(OUTPUT.name());
    }
    // An unset variable in a script must not turn a copy into a restore of the whole cluster.
    if (given.getOrDefault(CommonOptions.INTO.name(), "/").isBlank()) {
      throw usage(verb, "--into needs a directory");
    }
    // Nor may it make a new database where one was to be followed.
    if (given.getOrDefault(SetupCommand.FOLLOW.name(), "-").isBlank()) {
      throw usage(verb, "--follow needs a token, or - to read one from standard input");
    }
    given.values().removeAll(Set.of(""));
    requireOwnOptions(verb, given.keySet());
    if (command != null) {
      command.check(new ParsedCommand(verb, Path.of(""), given, operands));
    }
    Path file =
        config(
            config != null ? config : defaultConfig,
            (command == null || command.needsSettings())
                && !given.containsKey(CommonOptions.INTO.name()));
    return new ParsedCommand(verb, file, Map.copyOf(given), operands);
  }

  /** Whatever follows --help or --version is ignored. */
  private static List<String> upToHelp(List<String> words) {
    for (int index = 0; index < words.size(); index++) {
      if (HELP.names().contains(words.get(index)) || VERSION.names().contains(words.get(index))) {
        return words.subList(0, index + 1);
      }
    }
    return words;
  }

  /** Returns the usage error for a verb that is missing or unknown. */
  public static Failure unknownCommand(String verb) {
    List<String> known = CommandTable.COMMANDS.stream().map(Syntax::name).toList();
    return Failure.usage(
        verb.isEmpty() ? "no command specified" : "there is no command \"" + verb + "\"",
        ProgramSyntax.suggestion(verb, known) + PROGRAM.helpHint(""));
  }

  private static void requireOwnOptions(String verb, Set<String> given) throws Failure {
    for (String option : given) {
      List<String> verbs = CommandTable.commandsWith(option);
      if (!verbs.contains(verb)) {
        String message = option + " is for " + String.join(", ", verbs);
        throw option.equals("--node") && List.of("reinit", "release", "adopt").contains(verb)
            ? Failure.usage(message, "Run rale-pg " + verb + " on that server itself.")
            : usage(verb, message);
      }
    }
  }

  private static Path config(@Nullable String name, boolean required) throws Failure {
    if (name != null && !name.isEmpty()) {
      return ValueParser.path(CONFIG.name(), name);
    }
    Path standard = Path.of(Settings.DEFAULT_FILE);
    if (required && Files.notExists(standard)) {
      throw usage(
          "", "--config FILE is missing, RALE_PG_CONFIG is not set, and there is no " + standard);
    }
    return standard;
  }

  /** Returns a usage error that points to this command's help. */
  Failure usage(String message) {
    return usage(verb, message);
  }

  private static Failure usage(String verb, String message) {
    return Failure.usage(message, PROGRAM.helpHint(verb));
  }

  /** Returns the value of --to; empty if it is not given. */
  String to() {
    return options.getOrDefault(TO.name(), "");
  }

  /** Returns the value of --node; empty if it is not given. */
  String node() {
    return options.getOrDefault(NODE.name(), "");
  }

  boolean has(Option option) {
    return options.containsKey(option.name());
  }

  boolean all() {
    return options.containsKey(ALL.name());
  }

  boolean json() {
    return options.containsKey(OUTPUT.name());
  }

  boolean force() {
    return options.containsKey(FORCE.name());
  }

  boolean yes() {
    return options.containsKey(YES.name());
  }

  public boolean help() {
    return options.containsKey(HELP.name());
  }

  public boolean version() {
    return options.containsKey(VERSION.name());
  }
}
