package org.rale.pg.server.session;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings that every session of rale-pg has, whatever the server, the database or the role has
 * set. UnusualSettingsJobIT changes all that pg_settings lists, to find one that is missing here.
 *
 * @param version the server's major version; a lower number only omits settings
 * @param superuser whether to include the settings that other roles may not change
 */
public record SessionSettings(int version, boolean superuser) {
  /** PostgreSQL knows this zone even without a time zone database. */
  static final String TIME_ZONE = "GMT";

  /**
   * Further options for a superuser. Most sessions keep the libraries, since a database may need
   * them.
   */
  public static final String NO_LIBRARIES =
      " -csession_preload_libraries= -clocal_preload_libraries=";

  /**
   * A subquery for the settings whose value for the session's role or database hides the server's.
   */
  public static final String SET_FOR_ROLE_OR_DATABASE =
      """
      (select lower(split_part(item, '=', 1))
        from pg_db_role_setting, unnest(setconfig) item, pg_stat_get_activity(pg_backend_pid()) own
        where setdatabase in (0, own.datid) and setrole in (0, own.usesysid))
      """;

  /**
   * A condition on pg_settings: one of the {@link #statements} has set it, and reset_val is the
   * server's value.
   */
  public static final String SET_OVER_SERVER_VALUE =
      "(source = 'session' and lower(name) not in " + SET_FOR_ROLE_OR_DATABASE + ")";

  private record Setting(String name, String value, int since, boolean privileged) {
    String option() {
      return "-c" + name + "=" + value.replace(" ", "\\ ");
    }
  }

  /**
   * These could spoil the login or the first statement. pg_settings then hides the server's values.
   */
  private static final List<Setting> AT_LOGIN =
      List.of(
          any("role", "none"),
          any("post_auth_delay", "0"),
          any("statement_timeout", "0"),
          new Setting("idle_session_timeout", "0", 14, false),
          new Setting("transaction_timeout", "0", 17, false),
          // A login trigger may fail, or wait for a standby that only the agent can name.
          new Setting("event_triggers", "off", 17, true),
          new Setting("lc_messages", "C", 0, true),
          // This means no conversion. pgjdbc overrides these three.
          any("client_encoding", "SQL_ASCII"),
          any("DateStyle", "ISO"),
          any("TimeZone", TIME_ZONE));

  private static final List<Setting> AFTER_LOGIN =
      List.of(
          // How statements are read, and values are written.
          any("search_path", "pg_catalog"),
          any("standard_conforming_strings", "on"),
          any("array_nulls", "on"),
          any("transform_null_equals", "off"),
          any("quote_all_identifiers", "off"),
          any("IntervalStyle", "postgres"),
          any("client_min_messages", "warning"),
          // The rehearsal of an upgrade creates tables, and has no tablespaces.
          any("default_tablespace", ""),
          // A hot standby refuses serializable transactions.
          any("default_transaction_isolation", "read committed"),
          any("default_transaction_read_only", "off"),
          // A commit must not wait for the standby that is being repaired.
          any("synchronous_commit", "local"),
          any("idle_in_transaction_session_timeout", "0"),
          any("lock_timeout", "0"),
          any("exit_on_error", "off"),
          // Compilation and workers would cost far more than the queries.
          new Setting("jit", "off", 11, false),
          any("max_parallel_workers_per_gather", "0"),
          // Temporary files may be forbidden, or the disk may be full.
          any("work_mem", "64MB"),
          new Setting("temp_file_limit", "-1", 0, true));

  public static SessionSettings ofSuperuser(int version) {
    return new SessionSettings(version, true);
  }

  public static SessionSettings ofAnyRole(int version) {
    return new SessionSettings(version, false);
  }

  /** Returns all settings, in the form of PGOPTIONS. */
  public String options() {
    return loginOptions() + " " + options(AFTER_LOGIN);
  }

  /** Like {@link #options}, for a session that continues with {@link #statements}. */
  public String loginOptions() {
    return options(AT_LOGIN);
  }

  /** Returns the remaining settings as SQL, which leaves the server's values in pg_settings. */
  public String statements() {
    return applicable(AFTER_LOGIN)
        .map(each -> "set " + each.name() + " = '" + each.value() + "';")
        .collect(Collectors.joining());
  }

  /**
   * Returns whether a login has failed over a setting that an earlier version lacks. psql shows no
   * code for a failed login, but the setting's name is the same in every language.
   */
  public boolean areTooNew(String error) {
    return applicable(AT_LOGIN).anyMatch(each -> each.since() > 0 && error.contains(each.name()));
  }

  /** Returns the settings that every version has. */
  public SessionSettings forAnyVersion() {
    return new SessionSettings(0, superuser);
  }

  /** Returns options as a parameter of a connection string. */
  public static String parameter(String options) {
    return "options='" + options.replace("\\", "\\\\") + "'";
  }

  private String options(List<Setting> settings) {
    return applicable(settings).map(Setting::option).collect(Collectors.joining(" "));
  }

  private Stream<Setting> applicable(List<Setting> settings) {
    return settings.stream()
        .filter(each -> each.since() <= version && (superuser || !each.privileged()));
  }

  private static Setting any(String name, String value) {
    return new Setting(name, value, 0, false);
  }
}
