package org.rale.pg.cli;

import static org.rale.pg.cli.CommandTable.ADOPT;
import static org.rale.pg.cli.CommandTable.ALL;
import static org.rale.pg.cli.CommandTable.CONFIG;
import static org.rale.pg.cli.CommandTable.FORCE;
import static org.rale.pg.cli.CommandTable.HELP;
import static org.rale.pg.cli.CommandTable.NODE;
import static org.rale.pg.cli.CommandTable.OUTPUT;
import static org.rale.pg.cli.CommandTable.PROGRAM;
import static org.rale.pg.cli.CommandTable.REPLACE;
import static org.rale.pg.cli.CommandTable.TO;
import static org.rale.pg.cli.CommandTable.VERSION;
import static org.rale.pg.cli.CommandTable.YES;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.pg.config.Settings;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.output.Output;
import org.rale.ralectrl.syntax.ArgumentReader;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.ProgramSyntax;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.ralectrl.syntax.ValueParser;

/**
 * A valid command line.
 *
 * @param verb the command in lower case. With {@link #help} or {@link #version} it may be any text
 * @param options the options by long name, without those that are empty or have their default
 * @param operands the words after the verb that are not options
 */
public record Arguments(
    String verb, Path config, Map<String, String> options, List<String> operands) {
  /**
   * Parses the words after the program's name. A verb that begins with {@code _} is an internal
   * call of a shell agent, whose arguments are ignored.
   *
   * @param defaultConfig the value of RALE_PG_CONFIG
   * @throws Failure with exit code 2
   */
  public static Arguments parse(List<String> words, @Nullable String defaultConfig) throws Failure {
    ParsedArguments before = ArgumentReader.global(PROGRAM, upToHelp(words));
    List<String> rest = before.positions();
    String verb = rest.isEmpty() ? "" : rest.get(0).toLowerCase(Locale.ROOT);
    Map<String, String> given = new TreeMap<>(before.options());
    Syntax syntax = CommandTable.find(verb);
    List<String> operands = List.of();
    if (syntax != null) {
      ParsedArguments after = ArgumentReader.command(PROGRAM, syntax, rest.subList(1, rest.size()));
      given.putAll(after.options());
      operands = after.positions();
    } else if (!rest.isEmpty() && !verb.startsWith("_")) {
      given.putAll(ArgumentReader.global(PROGRAM, rest.subList(1, rest.size())).options());
    }
    if (given.containsKey(HELP.name()) || given.containsKey(VERSION.name())) {
      return new Arguments(verb, Path.of(""), Map.copyOf(given), operands);
    }
    if (syntax == null && !verb.startsWith("_")) {
      throw unknownCommand(verb);
    }
    String config = given.remove(CONFIG.name());
    if (ValueParser.format(given.get(OUTPUT.name())) == Output.Format.TEXT) {
      given.remove(OUTPUT.name());
    }
    given.values().removeAll(Set.of(""));
    check(verb, given.keySet());
    return new Arguments(
        verb, config(config != null ? config : defaultConfig, verb), Map.copyOf(given), operands);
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

  private static void check(String verb, Set<String> given) throws Failure {
    for (String option : given) {
      List<String> verbs = CommandTable.commandsWith(option);
      if (!verbs.contains(verb)) {
        throw usage(verb, option + " is for " + String.join(", ", verbs));
      }
    }
    if (given.contains(NODE.name()) && given.contains(ALL.name())) {
      throw usage(verb, "specify --node NODE or --all, not both");
    }
    if (given.contains(REPLACE.name()) && !given.contains(ADOPT.name())) {
      throw usage(verb, "--replace needs --adopt DIRECTORY");
    }
    if (given.contains(CommandTable.SWITCHOVER.name())
        && !given.contains(ALL.name())
        && !given.contains(CommandTable.RESTART.name())) {
      throw usage(verb, "--switchover needs " + (verb.equals("config") ? "--restart" : "--all"));
    }
    boolean fromPatroni = given.contains(CommandTable.FROM_PATRONI.name());
    if (verb.equals("setup") && given.contains(CommandTable.DRY_RUN.name()) && !fromPatroni) {
      throw usage(verb, "--dry-run needs --from-patroni FILE");
    }
    if (given.contains(CommandTable.SUPERUSER.name())
        && !given.contains(ADOPT.name())
        && !fromPatroni) {
      throw usage(verb, "--superuser needs --adopt DIRECTORY");
    }
    for (String option : List.of(ADOPT.name(), "--passfile", "--certificates")) {
      if (fromPatroni && given.contains(option)) {
        throw usage(verb, "--from-patroni and " + option + " exclude each other");
      }
    }
    if (verb.equals("failover") && !given.contains(TO.name())) {
      throw usage(verb, "failover needs --to NODE");
    }
    if (verb.matches("restore|upgrade")
        && given.contains(TO.name()) == given.contains(OperationSyntax.CANCEL.name())) {
      throw usage(verb, verb + " needs either --to or --cancel");
    }
    if (verb.equals("forget") && !given.contains(NODE.name())) {
      throw usage(verb, "forget needs --node NODE");
    }
  }

  private static Path config(@Nullable String name, String verb) throws Failure {
    if (name != null && !name.isEmpty()) {
      return ValueParser.path(CONFIG.name(), name);
    }
    Path standard = Path.of(Settings.DEFAULT_FILE);
    if (!verb.equals("setup") && !verb.equals("release") && Files.notExists(standard)) {
      throw usage(
          "", "--config FILE is missing, RALE_PG_CONFIG is not set, and there is no " + standard);
    }
    return standard;
  }

  static Failure usage(String verb, String message) {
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
