package org.rale.pg.setup;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.rale.client.output.Failure;
import org.rale.pg.server.configuration.Secrets;
import org.rale.pg.server.session.SessionSettings;
import org.rale.text.Assignments;

/**
 * The settings that a server uses, from any source. Names are in lower case, and values in their
 * base units.
 *
 * @param chosen the names of those that a file or the command line has set
 */
record EffectiveSettings(Map<String, String> values, Set<String> chosen) {
  /** These lead to the same place or server under other names. */
  private static final String TRANSLATED =
      "data_directory|stats_temp_directory|(config|hba|ident|external_pid)_file|cluster_name"
          + "|primary_(conninfo|slot_name)|synchronous_standby_names";

  /** A value for the session's role or database hides the server's. */
  private static final String QUERY =
      """
      select lower(name), case source when 'session' then reset_val <> boot_val else source <> 'default' end,
          translate(reset_val, E'\\n\\r', '  ')
        from pg_settings where context <> 'internal'
          and (source in ('default', 'configuration file', 'command line') or name = 'port' or %s)
      """
          .formatted(SessionSettings.SET_OVER_SERVER_VALUE);

  private static final Pattern OPTION =
      Pattern.compile("\"(?:-c\" \"|-c|--)([\\w.-]+)=(.*?)\"(?= \"|$)");

  /** The short options of postgres that the agent's own replace. */
  private static final Map<String, String> SHORT_OPTIONS =
      Map.of(
          "\"-h(?:\" \")?", ListenAddresses.NAME,
          "\"-p(?:\" \")?", "port",
          "\"-k(?:\" \")?", "unix_socket_directories");

  record Change(String name, String before, String after) {
    @Override
    public String toString() {
      return Secrets.isSecret(name, before) || Secrets.isSecret(name, after)
          ? name + " gets another value"
          : "%s changes from '%s' to '%s'".formatted(name, before, after);
    }
  }

  /** Asks the server. For one that is stopped, its files and its last command line answer. */
  static EffectiveSettings of(Database database) throws Failure {
    EffectiveSettings settings = new EffectiveSettings(new TreeMap<>(), new TreeSet<>());
    if (database.isRunning()) {
      for (String line : database.rows(QUERY)) {
        String[] row = line.split("\\|", 3);
        settings.values.put(row[0], row[2].strip());
        if (row[1].equals("t")) {
          settings.chosen.add(row[0]);
        }
      }
    }
    Map<String, String> options = ofLastStart(database);
    Set<String> names = new TreeSet<>(options.keySet());
    names.addAll(database.files().settings().keySet());
    names.removeAll(settings.values.keySet());
    settings.values.putAll(atStart(database, names, options));
    settings.chosen.addAll(names);
    return settings;
  }

  /** Returns the settings on the server's last command line. */
  static Map<String, String> ofLastStart(Database database) throws Failure {
    return options(database.postgres().readIfPresent(database.data().resolve("postmaster.opts")));
  }

  /** Returns the settings in a postmaster.opts. */
  static Map<String, String> options(String commandLine) {
    String spelledOut = commandLine.replace(" \"-i\"", " \"-h*\"");
    for (Map.Entry<String, String> each : SHORT_OPTIONS.entrySet()) {
      spelledOut = spelledOut.replaceAll(" " + each.getKey(), " \"--" + each.getValue() + "=");
    }
    Map<String, String> options = new TreeMap<>();
    OPTION
        .matcher(spelledOut)
        .results()
        .forEach(option ->
            options.put(
                option.group(1).toLowerCase(Locale.ROOT).replace('-', '_'), option.group(2)));
    return options;
  }

  /** Returns a value, even if a stopped server has left it at its default. */
  String value(Database database, String name) throws Failure {
    String known = values.get(name);
    return known != null ? known : database.setting(name);
  }

  /** Returns what would change if the server were started from its files, with these NAME=VALUE. */
  List<Change> changesAtStart(Database database, List<String> overrides) throws Failure {
    Map<String, String> options = Assignments.lastWins(overrides);
    Set<String> inFiles = database.files().settings().keySet();
    Set<String> names = new TreeSet<>(chosen);
    names.addAll(inFiles);
    // Only a running server loads extensions, and computes the value that -1 stands for.
    names.removeIf(
        name -> inFiles.contains(name) && (name.contains(".") || name.equals("wal_buffers")));
    names.addAll(options.keySet());
    Map<String, String> before = new TreeMap<>(values);
    for (String name : options.keySet()) {
      before.put(name, value(database, name));
    }
    return new EffectiveSettings(before, chosen).changesTo(atStart(database, names, options));
  }

  List<Change> changesTo(Map<String, String> after) {
    List<Change> changes = new ArrayList<>();
    values.forEach((name, value) -> {
      String next = after.getOrDefault(name, value);
      boolean same =
          name.equals(ListenAddresses.NAME)
              ? ListenAddresses.of(next).equals(ListenAddresses.of(value))
              : next.equals(value);
      if (!same && !name.matches(TRANSLATED)) {
        changes.add(new Change(name, value, next));
      }
    });
    return changes;
  }

  private static Map<String, String> atStart(
      Database database, Set<String> names, Map<String, String> options) throws Failure {
    Map<String, String> values = new TreeMap<>();
    Set<String> inFiles = database.files().settings().keySet();
    for (String name : names) {
      if (options.containsKey(name)) {
        String given = options.get(name);
        // The command line of a copy names the original's files.
        values.put(
            name,
            name.matches(TRANSLATED) ? given : database.setting(name, "-c", name + "=" + given));
      } else {
        // Without its library, an extension's setting exists only if it has a value.
        values.put(
            name, name.contains(".") && !inFiles.contains(name) ? "" : database.setting(name));
      }
    }
    return values;
  }
}
