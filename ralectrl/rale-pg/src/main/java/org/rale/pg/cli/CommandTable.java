package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Picocli;
import org.rale.client.syntax.ProgramSyntax;
import org.rale.client.syntax.Syntax;
import org.rale.pg.config.Settings;
import picocli.CommandLine.Model.CommandSpec;

/** The commands of rale-pg, for the parser, the help, the manual page and completion. */
public final class CommandTable {
  static final String SYNOPSIS = "rale-pg [--config FILE] COMMAND";

  static final Option CONFIG =
      Option.text(
          "FILE",
          "The settings (RALE_PG_CONFIG, or else " + Settings.DEFAULT_FILE + ").",
          "-c",
          "--config");
  static final Option HELP =
      Option.flag("Show general help, or help for the command, and exit.", "-h", "--help");
  static final Option VERSION = Option.flag("Show the version and exit.", "-V", "--version");

  private static final Syntax GLOBAL =
      new Syntax("rale-pg", "", List.of(SYNOPSIS), List.of(), null, List.of(CONFIG, HELP, VERSION));

  /** In the order of the help. */
  private static final List<Subcommand> ALL =
      List.of(
          new SetupCommand(),
          new RunCommand(),
          new ListCommand(),
          new StatusCommand(),
          new CheckCommand(),
          new HistoryCommand(),
          new SwitchoverCommand(),
          new FailoverCommand(),
          new SiteCommand(),
          new RestartCommand(),
          new ConfigCommand(),
          new BackupCommand(),
          new RestoreCommand(),
          new UpgradeCommand(),
          new ClientConfigCommand(),
          new SharedNamesCommand(),
          new ReloadCommand(),
          new PauseCommand(),
          new ResumeCommand(),
          new ReinitCommand(),
          new DelayCommand(),
          new AdoptCommand(),
          new ReleaseCommand(),
          new ForgetCommand());

  static final List<Syntax> COMMANDS = ALL.stream().map(Subcommand::syntax).toList();

  /** Any option may precede its command, so the parser takes them all as global. */
  static final ProgramSyntax PROGRAM =
      new ProgramSyntax(
          GLOBAL.name(), SYNOPSIS, allOptions(), "rale-pg%s --help", /* allowsRepeats= */ true);

  private static final String NOTES =
      """
      The manual describes each setting, in reference/POSTGRESQL.md. The exit code is 0 on success,
      1 on failure, and 2 for bad usage or an invalid setting. For list and status it is 0 if a primary
      answers, 3 if none does, and 1 if no raled answers. For check it is 0 for OK, 1 for WARNING
      and 2 for CRITICAL.
      """;

  private CommandTable() {}

  private static List<Option> allOptions() {
    Map<String, Option> byName = new LinkedHashMap<>();
    for (Syntax command : COMMANDS) {
      for (Option option : command.options()) {
        byName.put(option.name(), option);
      }
    }
    List<Option> all = new ArrayList<>(GLOBAL.options());
    all.addAll(byName.values());
    return List.copyOf(all);
  }

  /** Returns the command with this name, in any case; null if there is none. */
  public static @Nullable Subcommand find(String name) {
    for (Subcommand command : ALL) {
      if (command.syntax().name().equalsIgnoreCase(name)) {
        return command;
      }
    }
    return null;
  }

  /** Returns the names of the commands that have the option with this long name. */
  static List<String> commandsWith(String name) {
    List<String> names = new ArrayList<>();
    for (Syntax command : COMMANDS) {
      for (Option option : command.options()) {
        if (option.name().equals(name)) {
          names.add(command.name());
        }
      }
    }
    return names;
  }

  /** Returns the help of a command, or of the program if there is no command with this name. */
  public static String help(String name) {
    Subcommand named = find(name);
    if (named != null) {
      return Picocli.help(named.syntax())
          + "\n\nFor --config and exit codes, see \"rale-pg --help\".\n";
    }
    StringBuilder text = new StringBuilder(Picocli.help(GLOBAL)).append("\n\nCommands:\n");
    for (Syntax command : COMMANDS) {
      text.append(
          "  %-44s  %s\n"
              .formatted(command.synopsis().getFirst().split(" ", 2)[1], command.summary()));
    }
    return text + "\n\"rale-pg COMMAND --help\" explains a command and its options.\n\n" + NOTES;
  }

  /** Returns picocli's model of the command line, for the manual page and completion. */
  public static CommandSpec definition() {
    CommandSpec program = Picocli.definition(GLOBAL, COMMANDS);
    program
        .usageMessage()
        .header("decide which PostgreSQL server is the primary")
        .footer(NOTES.split("\n"));
    return program;
  }
}
