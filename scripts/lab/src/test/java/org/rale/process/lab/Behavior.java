package org.rale.process.lab;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * What applications get from a primary: its settings, those of its agent, and the results of the
 * {@link Logins}. It is observed without rale-pg's reports and lists, so that it shares no mistake
 * with them.
 *
 * @param values each by the name of the setting, or of the file that decides the login
 */
record Behavior(Map<String, String> values) {
  /** An application's own setting, which pg_settings does not show. */
  static final String CUSTOM_SETTING = "app.region";

  private static final String SETTINGS =
      """
      select name, setting from pg_settings
      union all select '%1$s', current_setting('%1$s', true)
      """
          .formatted(CUSTOM_SETTING);

  /**
   * A server's name, addresses, paths and own certificate, and what the agent derives for its role.
   */
  private static final Pattern RIGHTLY_DIFFERENT =
      Pattern.compile(
          "node|host|cluster_name|listen_addresses|rale|hba_file|(ssl|rale|replication)_cert_file"
              + "|primary_conninfo|primary_slot_name|synchronous_standby_names|restore_command"
              + "|max_slot_wal_keep_size");

  static Behavior of(Server primary) {
    Map<String, String> values = Logins.attempt(primary);
    primary.sql(SETTINGS).lines().forEach(row -> put(values, row.split("\\|", 2)));
    primary
        .read(Server.AGENT_CONF)
        .lines()
        .filter(line -> line.matches("\\w+ *=.*"))
        .forEach(line -> put(values, line.split(" *= *", 2)));
    return new Behavior(values);
  }

  /** PostgreSQL and the agent have some names in common. */
  private static void put(Map<String, String> values, String[] setting) {
    if (!RIGHTLY_DIFFERENT.matcher(setting[0]).matches()) {
      values.merge(setting[0], setting[1], (own, agents) -> own + " and " + agents);
    }
  }

  /** Returns both values of each name that has changed. */
  Map<String, String> changesTo(Behavior later) {
    Set<String> names = new TreeSet<>(values.keySet());
    names.addAll(later.values.keySet());
    Map<String, String> changes = new TreeMap<>();
    for (String name : names) {
      String before = values.getOrDefault(name, "");
      String after = later.values.getOrDefault(name, "");
      if (!before.equals(after)) {
        changes.put(name, "\"%s\" became \"%s\"".formatted(before, after));
      }
    }
    return changes;
  }
}
