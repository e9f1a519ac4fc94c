package org.rale.pg.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.ralectrl.output.Failure;

/**
 * A valid command line.
 *
 * @param verb the command, or {@code --help} or {@code --version}
 * @param to the value of --to; empty if it is not given, as is {@code node}
 * @param setup the values of the options that only setup has, by option
 */
public record Arguments(
    String verb,
    Path config,
    String to,
    String node,
    boolean all,
    boolean json,
    boolean force,
    boolean yes,
    Map<String, String> setup) {

  /** The text of --help, from which the manual page and the completions are made. */
  public static final String USAGE =
      """
      Usage: rale-pg [--config FILE] COMMAND

        setup [--yes] [--adopt DIRECTORY] [--output json]
                                 makes this machine a database server, after ralectrl INIT or JOIN. The
                                 first server creates or adopts the database, and the others clone it.
                                 It can be repeated. It asks before it stops a PostgreSQL, unless --yes
                                 is given
        run                      starts and supervises this node's PostgreSQL. SIGTERM stops both, SIGHUP
                                 reloads, and SIGUSR1 ends only the agent, for a restart
        status [--output json]   shows the primary, the lag of each standby, and any problems
        check [--output json]    for monitoring: prints OK, WARNING or CRITICAL, and the problems
        history [--output json]  lists the changes of primary, with time, cause and duration
        switchover [--to NODE] [--force]
                                 makes NODE the primary, or else the most advanced standby, and loses
                                 nothing. With --force it does not wait for the WAL archive
        failover --to NODE [--yes]
                                 when there is no primary: promotes NODE even if it lacks commits. It
                                 shows what would be lost, and asks unless --yes is given
        restart [--node NODE | --all]
                                 restarts PostgreSQL, the standbys first; the primary keeps its role
        reload [--node NODE | --all]
                                 reloads the configuration of PostgreSQL and rale-pg; fails on errors
        pause                    begins maintenance: no server is promoted, restarted, rewound or cloned
        resume                   ends maintenance
        reinit                   replaces this standby's data with a new clone (its agent must run)
        adopt [--yes]            after pg_upgrade: makes this server's data the cluster's database
        forget --node NODE       stops reporting a server as missing after it was removed

        --config FILE            the settings, key = value. The default is RALE_PG_CONFIG in the
                                 environment, or else /etc/rale/rale-pg.conf
        --raled-config FILE      for setup: the configuration of this machine's raled
        --cluster NAME           for setup: the database cluster (main)
        --node NODE              for setup: this server's name (that of its raled)
        --host ADDRESS           for setup: where the others reach this server (at its raled's address)
        --port NUMBER            for setup: PostgreSQL's port (5432)
        --directory DIRECTORY    for setup: the place for keys and data (/var/lib/postgresql/rale)
        --bin-directory DIRECTORY
                                 for setup: PostgreSQL's programs (the cluster's version, or the newest)
        --certificates DIRECTORY
                                 for setup: certificates to use if raled lacks its authority's key
        --passfile FILE          for setup: replication uses the password in this file, in libpq's
                                 format, and not certificates
        --replace                for setup --adopt: that database replaces the one that the cluster has
        --ignore-local           for setup: stops a local database that has data, and uses its port for
                                 the cluster's. Its files are kept
        --version                prints the version

      docs/POSTGRESQL.md describes the guarantees and each setting. The exit code is 0 on success, 1 on
      failure, and 2 for bad usage or an invalid setting. For status it is 0 if a primary answers, 3 if
      none does, and 1 if no raled answers. For check it is 0 for OK, 1 for WARNING and 2 for CRITICAL.
      """;

  /** The package's rale-pg.conf. */
  public static final String DEFAULT_CONFIG = "/etc/rale/rale-pg.conf";

  private static final List<String> VERBS =
      List.of(
          "setup",
          "run",
          "status",
          "check",
          "history",
          "switchover",
          "failover",
          "restart",
          "reload",
          "pause",
          "resume",
          "reinit",
          "adopt",
          "forget");

  /** The commands that accept each option. */
  private static final Map<String, List<String>> OPTIONS =
      Map.of(
          "--to", List.of("switchover", "failover"),
          "--node", List.of("restart", "reload", "forget", "setup"),
          "--all", List.of("restart", "reload"),
          "--output", List.of("status", "check", "history", "setup"),
          "--force", List.of("switchover"),
          "--yes", List.of("failover", "adopt", "setup"));

  private static final Set<String> SETUP_OPTIONS =
      Set.of(
          "--adopt",
          "--replace",
          "--ignore-local",
          "--raled-config",
          "--cluster",
          "--host",
          "--port",
          "--directory",
          "--bin-directory",
          "--certificates",
          "--passfile");

  private static final Set<String> FLAGS =
      Set.of("--all", "--force", "--yes", "--replace", "--ignore-local");

  /**
   * Parses the words after the program's name. A verb that begins with {@code _} is an internal
   * call of a shell agent, and may have arguments.
   *
   * @param defaultConfig the value of RALE_PG_CONFIG
   * @throws Failure with exit code 2, and with the usage as its hint
   */
  public static Arguments parse(List<String> words, @Nullable String defaultConfig) throws Failure {
    Map<String, String> given = new LinkedHashMap<>();
    String verb = "";
    for (int index = 0; index < words.size() && !verb.startsWith("_"); index++) {
      String word = words.get(index);
      if (word.equals("-h") || word.equals("--help") || word.equals("--version")) {
        String request = word.equals("-h") ? "--help" : word;
        return new Arguments(request, Path.of(""), "", "", false, false, false, false, Map.of());
      } else if (FLAGS.contains(word)) {
        given.put(word, word);
      } else if (word.equals("--config")
          || OPTIONS.containsKey(word)
          || SETUP_OPTIONS.contains(word)) {
        if (++index == words.size()) {
          throw wrong(word + " needs a value");
        }
        given.put(word, words.get(index));
      } else if (word.startsWith("-")) {
        throw wrong("unknown option \"" + word + "\"");
      } else if (!verb.isEmpty()) {
        throw wrong(verb + " takes no argument \"" + word + "\"");
      } else {
        verb = word;
      }
    }
    String config = given.remove("--config");
    given.remove("--output", "text");
    given.remove("--to", "");
    given.remove("--node", "");
    check(verb, given);
    Map<String, String> setup = new HashMap<>(given);
    setup
        .entrySet()
        .removeIf(each -> !SETUP_OPTIONS.contains(each.getKey()) || each.getValue().isEmpty());
    return new Arguments(
        verb,
        config(config != null ? config : defaultConfig, verb),
        given.getOrDefault("--to", ""),
        given.getOrDefault("--node", ""),
        given.containsKey("--all"),
        given.containsKey("--output"),
        given.containsKey("--force"),
        given.containsKey("--yes"),
        Map.copyOf(setup));
  }

  private static void check(String verb, Map<String, String> given) throws Failure {
    if (!VERBS.contains(verb) && !verb.startsWith("_")) {
      throw wrong(verb.isEmpty() ? "which command?" : "there is no command \"" + verb + "\"");
    }
    for (String option : given.keySet()) {
      List<String> verbs = OPTIONS.getOrDefault(option, List.of("setup"));
      if (!verbs.contains(verb)) {
        throw wrong(option + " is for " + String.join(", ", verbs));
      }
    }
    if (given.containsKey("--node") && given.containsKey("--all")) {
      throw wrong("--node NODE or --all, not both");
    }
    if (!given.getOrDefault("--output", "json").equals("json")) {
      throw wrong("--output is text or json, not \"" + given.get("--output") + "\"");
    }
    if (given.containsKey("--replace") && given.getOrDefault("--adopt", "").isEmpty()) {
      throw wrong("--replace needs --adopt DIRECTORY");
    }
    if (verb.equals("failover") && !given.containsKey("--to")) {
      throw wrong("failover needs --to NODE");
    }
    if (verb.equals("forget") && !given.containsKey("--node")) {
      throw wrong("forget needs --node NODE");
    }
  }

  private static Path config(@Nullable String name, String verb) throws Failure {
    if (name != null && !name.isEmpty()) {
      return Path.of(name);
    }
    if (!verb.equals("setup") && Files.notExists(Path.of(DEFAULT_CONFIG))) {
      throw wrong(
          "--config FILE is missing, RALE_PG_CONFIG is not set, and there is no " + DEFAULT_CONFIG);
    }
    return Path.of(DEFAULT_CONFIG);
  }

  private static Failure wrong(String message) {
    return Failure.usage(message, USAGE);
  }
}
