package org.rale.pg.supervisor;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/** Finds an unusual value for everything that a server's pg_settings offers to a session. */
final class UnusualSettings {
  private static final String ALL =
      """
      select name, vartype, boot_val, min_val, array_to_string(enumvals, ',') as choices
        from pg_settings where context in ('user', 'superuser', 'backend', 'superuser-backend')
      """;

  private static final String LEFT_ALONE =
      String.join(
          "|",
          // They have no meaning outside a transaction.
          "transaction_(isolation|read_only|deferrable)",
          // They only fill the log or the disk, which would take minutes.
          "debug_print_.*|log_.*_stats|backtrace_functions|wal_consistency_checking",
          // It makes every statement scan the catalogs. An administrator needs it if their indexes
          // are damaged.
          "ignore_system_indexes",
          // With other values, the server itself can't load its libraries. See LoginsJobIT.
          "local_preload_libraries|output_plugin_libraries|extension_(control_path|destdir)");

  /**
   * Strings have no range, and the least value of the others would stop the server or be harmless.
   */
  private static final Map<String, String> CHOSEN =
      Map.ofEntries(
          entry("application_name", "pg2"),
          entry("client_encoding", "LATIN1"),
          entry("createrole_self_grant", "set"),
          entry("DateStyle", "German, DMY"),
          entry("default_table_access_method", "columnar"),
          entry("default_tablespace", "pg_global"),
          entry("default_text_search_config", "pg_catalog.finnish"),
          entry("default_transaction_isolation", "serializable"),
          entry("dynamic_library_path", "/nowhere:$libdir"),
          entry("lc_messages", "POSIX"),
          entry("lc_monetary", "POSIX"),
          entry("lc_numeric", "POSIX"),
          entry("lc_time", "POSIX"),
          entry("log_connections", "on"),
          entry("log_min_messages", "error"),
          entry("post_auth_delay", "3"),
          entry("restrict_nonsystem_relation_kind", "view"),
          entry("search_path", "traps, pg_catalog"),
          entry("session_preload_libraries", "plpgsql"),
          entry("synchronous_commit", "remote_apply"),
          entry("tcp_user_timeout", "30000"),
          entry("temp_tablespaces", "nowhere"),
          entry("TimeZone", "<+1245>-12:45"),
          entry("timezone_abbreviations", "India"),
          entry("timing_clock_source", "system"),
          entry("vacuum_cost_limit", "10000"));

  private UnusualSettings() {}

  /**
   * Returns the values that the server accepts, by name.
   *
   * @param lastChoice whether an enumeration gets the last of its other values, instead of the
   *     first
   */
  static Map<String, String> of(TestServer server, boolean lastChoice) throws SQLException {
    Map<String, String> values = new TreeMap<>();
    List<String> refused = new ArrayList<>();
    try (SqlSession session = server.session()) {
      for (ResultRow row : session.query(ALL)) {
        String name = row.text("name");
        if (!name.matches(LEFT_ALONE)) {
          String value = CHOSEN.containsKey(name) ? CHOSEN.get(name) : value(row, lastChoice);
          if (CHOSEN.containsKey(name) || accepts(session, name, value)) {
            values.put(name, value);
          } else {
            refused.add(name);
          }
        }
      }
    }
    assertThat(refused).as("the settings that this build can't change").hasSizeLessThan(5);
    return values;
  }

  private static String value(ResultRow row, boolean lastChoice) {
    String usual = row.text("boot_val");
    return switch (row.text("vartype")) {
      case "bool" -> usual.equals("on") ? "off" : "on";
      case "enum" -> {
        List<String> others = new ArrayList<>(List.of(row.text("choices").split(",")));
        others.remove(usual);
        yield others.isEmpty() ? usual : others.get(lastChoice ? others.size() - 1 : 0);
      }
      // A timeout becomes 1 ms, and a limit 0.
      case "integer", "real" ->
          usual.equals(row.text("min_val"))
              ? Long.toString((long) Double.parseDouble(usual) + 1)
              : row.text("min_val");
      default -> throw new AssertionError("choose an unusual value for " + row.text("name"));
    };
  }

  private static boolean accepts(SqlSession session, String name, String value)
      throws SQLException {
    try {
      session.query("begin; alter role all set %s = '%s'".formatted(name, value));
      return true;
    } catch (SQLException e) {
      // This code means that only a file can set it.
      return "55P02".equals(e.getSQLState());
    } finally {
      session.query("rollback");
    }
  }

  static void setForServer(TestServer server, Map<String, String> values) throws Exception {
    for (var each : values.entrySet()) {
      server.configure("%s = '%s'".formatted(each.getKey(), each.getValue()));
    }
    // PostgreSQL's own WAL receiver must get through its first commands.
    server.configure("idle_session_timeout = 200");
    // The server's value also limits every login, before the client's options apply.
    if (values.containsKey("transaction_timeout")) {
      server.configure("transaction_timeout = 6s");
    }
    server.stop();
    server.resume();
  }

  /**
   * Sets them for the agent's database and for both of its roles, which also become another role.
   */
  static void setInCatalogs(TestServer server, Map<String, String> values) throws SQLException {
    List<String> fixed = server.sql("select name from pg_settings where context ~ 'backend'");
    StringBuilder sql = new StringBuilder("create role app; grant app to replicator;");
    for (String object : List.of("database postgres", "role postgres", "role replicator")) {
      values.forEach((name, value) -> {
        if (!fixed.contains(name)) {
          String written = name.equals("search_path") ? value : "'" + value + "'";
          sql.append("alter %s set %s = %s;".formatted(object, name, written));
        }
      });
      sql.append("alter %s set role = app;".formatted(object));
    }
    server.sql(sql.toString());
  }
}
