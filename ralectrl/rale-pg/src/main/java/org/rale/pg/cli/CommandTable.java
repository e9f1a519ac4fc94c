package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.pg.config.Settings;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.Picocli;
import org.rale.ralectrl.syntax.ProgramSyntax;
import org.rale.ralectrl.syntax.Syntax;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The commands and options of rale-pg, for the parser, the help, the manual page and completion.
 */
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
  static final Option OUTPUT =
      Option.text("text|json", "The format of the result (text).", "-o", "--output");
  static final Option TO = Option.text("NODE", "The new primary.", "--to");
  static final Option NODE = Option.text("NODE", "The name of the server.", "--node");
  static final Option ALL = Option.flag("All servers of the cluster.", "--all");
  static final Option FORCE =
      Option.flag(
          "Go on despite a failing archive or pooler, an unready target, or servers that differ.",
          "--force");
  static final Option YES = Option.flag("Do not ask for confirmation.", "--yes");
  static final Option ADOPT =
      Option.text("DIRECTORY", "The data directory of an existing database.", "--adopt");
  static final Option SUPERUSER =
      Option.text("ROLE", "With --adopt: that database's superuser (postgres).", "--superuser");
  static final Option REPLACE =
      Option.flag("With --adopt: replace the cluster's database with that one.", "--replace");

  static final Option SWITCHOVER =
      Option.flag(
          "With --all or --restart: switch over instead of restarting the primary.",
          "--switchover");
  static final Option RESTART =
      Option.flag("Restart the servers one by one if a setting needs that.", "--restart");
  static final Option DRY_RUN =
      Option.flag("Show and check what would be done, but change nothing.", "--dry-run");
  static final Option FROM_PATRONI =
      Option.text("FILE", "Take over from the Patroni with this configuration.", "--from-patroni");
  static final Option RALED_CONFIG =
      Option.text("FILE", "The configuration of this machine's raled.", "--raled-config");

  static final Option DATABASE =
      Option.text("NAME", "For libpq and jdbc: the database (postgres).", "--database");
  static final Option VIA =
      Option.text(
          "HOST:PORT",
          "The proxy or virtual IP address to connect to. For pgbouncer: HAProxy (127.0.0.1:5000).",
          "--via");
  static final Option CA_FILE =
      Option.text("FILE", "Where the client has the authority's certificate.", "--ca-file");
  static final Option LISTEN =
      Option.text(
          "[HOST:]PORT",
          "Where haproxy (5000) or pgbouncer (6432) listens; by default on all addresses.",
          "--listen");

  private static final Syntax GLOBAL =
      new Syntax("rale-pg", "", List.of(SYNOPSIS), List.of(), null, List.of(CONFIG, HELP, VERSION));

  static final List<Syntax> COMMANDS =
      List.of(
          command(
              "setup [--yes] [--adopt DIRECTORY] [OPTIONS]",
              "make this machine a database server",
              "Run it after ralectrl INIT or JOIN. The first server creates or adopts the database,"
                  + " and the others clone it. It asks before it stops a PostgreSQL server, and can"
                  + " be repeated.",
              YES,
              ADOPT,
              REPLACE,
              OUTPUT,
              Option.flag(
                  "Stop a local database that has data, and use its port. Its files are kept.",
                  "--ignore-local"),
              Option.flag(
                  "Set up the first server even if another cluster of raled claims this machine.",
                  "--ignore-other-cluster"),
              FROM_PATRONI,
              DRY_RUN,
              Option.flag(
                  "Adopt a database even if its commits become less safe.",
                  "--allow-weaker-durability"),
              RALED_CONFIG,
              Option.text("NAME", "The database cluster (main).", "--cluster"),
              Option.text("NODE", "This server's name (that of its raled).", "--node"),
              Option.text(
                  "ADDRESS", "Where the others reach this server (its raled's address).", "--host"),
              Option.text("NUMBER", "PostgreSQL's port (5432).", "--port"),
              SUPERUSER,
              Option.text(
                  "DIRECTORY",
                  "Where to keep keys and data (/var/lib/postgresql/rale).",
                  "--directory"),
              Option.text(
                  "DIRECTORY",
                  "PostgreSQL's programs (the cluster's version, or the newest).",
                  "--bin-directory"),
              Option.text(
                  "DIRECTORY",
                  "The certificates to use if raled lacks its authority's key.",
                  "--certificates"),
              Option.text(
                  "FILE",
                  "Replicate with the password in this libpq file, not with certificates.",
                  "--passfile")),
          command(
              "run",
              "start and supervise this server's PostgreSQL",
              "SIGTERM stops the agent and PostgreSQL, SIGHUP reloads both, and SIGUSR1 ends only"
                  + " the agent, for a restart."),
          command(
              "status [--output json]",
              "show the primary, the standbys and any problems",
              "Exits with 0 if a primary answers, 3 if none does, and 1 if no raled answers.",
              OUTPUT),
          command(
              "check [--output json]",
              "print a verdict for monitoring",
              "Exits with 0 for OK, 1 for WARNING and 2 for CRITICAL.",
              OUTPUT),
          command(
              "history [--output json]",
              "list the changes of primary",
              "Each has its time, cause and duration.",
              OUTPUT),
          command(
              "switchover [--to NODE] [--force]",
              "change the primary without losing a commit",
              "By default, the agent chooses by zone, health and priority.",
              TO,
              FORCE),
          command(
              "failover --to NODE [--yes]",
              "promote a standby even if it lacks commits",
              "Use it when there is no primary. It shows what would be lost, and asks first.",
              TO,
              YES),
          command(
              "restart [--node NODE | --all] [--switchover]",
              "restart PostgreSQL",
              "Standbys restart first, and the primary keeps its role unless you add --switchover.",
              NODE,
              ALL,
              SWITCHOVER),
          new Syntax(
              "config",
              "show or change the shared settings and rules",
              List.of("rale-pg config ACTION [OPTIONS]"),
              List.of(
                  "Show or change the PostgreSQL settings and access rules that all servers share."
                      + " A change is shown first, and made only if every running server could"
                      + " start with it. It needs an administrator: run it as root on a node."),
              new Syntax.Positions(
                  "ACTION",
                  "show [VERSION], set NAME=VALUE..., reset NAME..., edit, apply FILE|-, import,"
                      + " history, or rollback [VERSION]."),
              List.of(YES, DRY_RUN, RESTART, SWITCHOVER, FORCE, OUTPUT, RALED_CONFIG)),
          OperationSyntax.backup(),
          OperationSyntax.restore(),
          OperationSyntax.upgrade(),
          new Syntax(
              "client-config",
              "print the configuration of a driver or proxy",
              List.of("rale-pg client-config CLIENT [OPTIONS]"),
              List.of(
                  "Print a file with this cluster's hosts, ports and TLS. Run it on a database"
                      + " server. Comments that begin with $ are commands for you to run. It is"
                      + " best to run HAProxy on each application's machine, and to connect --via"
                      + " 127.0.0.1:5000; see APPLICATIONS.md."),
              new Syntax.Positions("CLIENT", "libpq, jdbc, haproxy, pgbouncer or prometheus."),
              List.of(DATABASE, VIA, CA_FILE, LISTEN)),
          new Syntax(
              "shared-names",
              "show or set the names in all servers' certificates",
              List.of("rale-pg shared-names [set NAME... | reset]"),
              List.of(
                  "Show or replace the host names and addresses that the certificate of every"
                      + " server has beside its own, such as a proxy's. A change waits until each"
                      + " running server presents them. It needs an administrator: run it as root"
                      + " on a database server."),
              new Syntax.Positions("ACTION", "show, set NAME..., or reset."),
              List.of(RALED_CONFIG)),
          command(
              "reload [--node NODE | --all]",
              "reload the settings of PostgreSQL and rale-pg",
              "Fails if either has an error.",
              NODE,
              ALL),
          command(
              "pause",
              "begin maintenance",
              "No server is promoted, restarted, rewound or cloned until rale-pg resume. The"
                  + " command waits for every running agent."),
          command(
              "resume",
              "end maintenance",
              "The agents manage their servers again. The command waits for every running agent."),
          command(
              "reinit",
              "replace this standby's data with a new clone",
              "Its agent must be running."),
          command(
              "adopt [--yes]",
              "make this server's data the cluster's database",
              "Use it after pg_upgrade.",
              YES),
          command(
              "release [--yes]",
              "leave rale-pg, and keep plain replication",
              "Run it on each standby, and then on the primary. It restarts PostgreSQL without the"
                  + " agent.",
              YES),
          command(
              "forget --node NODE",
              "stop reporting a removed server as missing",
              "Stop its agent first.",
              NODE));

  /** Any option may precede its command, so the parser takes them all as global. */
  static final ProgramSyntax PROGRAM =
      new ProgramSyntax(
          GLOBAL.name(), SYNOPSIS, allOptions(), "rale-pg%s --help", /* allowsRepeats= */ true);

  private static final String NOTES =
      """
      docs/POSTGRESQL.md describes the guarantees and each setting. The exit code is 0 on success,
      1 on failure, and 2 for bad usage or an invalid setting. For status it is 0 if a primary
      answers, 3 if none does, and 1 if no raled answers. For check it is 0 for OK, 1 for WARNING
      and 2 for CRITICAL.
      """;

  private CommandTable() {}

  private static Syntax command(
      String synopsis, String summary, String details, Option... options) {
    String description =
        Character.toUpperCase(summary.charAt(0)) + summary.substring(1) + ". " + details;
    return new Syntax(
        synopsis.split(" ", 2)[0],
        summary,
        List.of("rale-pg " + synopsis),
        List.of(description),
        null,
        List.of(options));
  }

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
  static @Nullable Syntax find(String name) {
    for (Syntax command : COMMANDS) {
      if (command.name().equalsIgnoreCase(name)) {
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
    Syntax named = find(name);
    if (named != null) {
      return Picocli.help(named) + "\n\nFor --config and exit codes, see \"rale-pg --help\".\n";
    }
    StringBuilder text = new StringBuilder(Picocli.help(GLOBAL)).append("\n\nCommands:\n");
    for (Syntax command : COMMANDS) {
      text.append(
          "  %-44s  %s\n".formatted(command.synopsis().get(0).split(" ", 2)[1], command.summary()));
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
