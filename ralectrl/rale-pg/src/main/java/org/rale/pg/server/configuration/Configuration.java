package org.rale.pg.server.configuration;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.host.DrillOptions;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SessionSettings;
import org.rale.pg.server.session.SqlSession;

/**
 * What the agent needs to know of the configuration that PostgreSQL has loaded.
 *
 * @param loadedAt the value of {@link #LOADED_AT}
 * @param pendingRestart includes the limits that the agent had to raise for replay
 * @param archives whether completed segments are archived
 * @param hidden the settings that the agent's login overrides, with the server's values unless
 *     those are the defaults
 */
public record Configuration(
    String loadedAt,
    List<String> pendingRestart,
    boolean archives,
    boolean cleansArchive,
    String restoreCommand,
    Map<String, String> hidden) {
  /** An expression that changes with each reload. */
  public static final String LOADED_AT = "extract(epoch from pg_conf_load_time())";

  /**
   * A condition on pg_file_settings: the line has an error. Two settings name an object that only
   * the application's database needs to have, so the agent's session can't judge them.
   */
  public static final String HAS_ERROR =
      "(error is not null and not "
          + DrillOptions.OVERRIDES
          + " and lower(concat(name)) not in ('default_table_access_method',"
          + " 'default_text_search_config'))";

  private static final String FACTS =
      """
      select %s as loaded_at,
        (select string_agg(name, ',') from pg_settings
          where case when source <> 'command line' then pending_restart else name ~ '^max_' end
            and not %s)
            as pending_restart,
        current_setting('archive_mode') <> 'off' and concat(current_setting('archive_command'),
          current_setting('archive_library', true)) <> ''
            as archives,
        current_setting('archive_cleanup_command') <> '' as cleans_archive
      """
          .formatted(LOADED_AT, DrillOptions.OVERRIDES);

  /**
   * set_config returns the spelling that reset_val has, and its effect ends with the statement. An
   * encoding or a timeout would apply to the statement itself.
   */
  private static final String FROM_FILES =
      """
      select name, boot_val, unit = 'ms' as is_timeout,
          case when name in ('DateStyle', 'extra_float_digits') then set_config(name, setting, true)
            when name = 'client_encoding' then pg_encoding_to_char(pg_char_to_encoding(setting))::text
            else setting end as value
        from (select distinct on (s.name) s.name, f.setting, s.boot_val, s.unit
          from pg_file_settings f join pg_settings s on lower(s.name) = lower(f.name)
          where f.error is null and (s.name in
              ('restore_command', 'TimeZone', 'DateStyle', 'client_encoding', 'extra_float_digits')
            or s.name in ('statement_timeout', 'idle_session_timeout', 'transaction_timeout')
              and s.name not in %s)
          order by s.name, f.seqno desc) s
      """
          .formatted(SessionSettings.SET_FOR_ROLE_OR_DATABASE);

  private static final Pattern TIMEOUT = Pattern.compile("\\s*(\\d+(?:\\.\\d*)?)\\s*([a-z]*)\\s*");

  private static final Map<String, Double> MILLISECONDS =
      Map.of("us", 1e-3, "s", 1e3, "min", 60e3, "h", 3600e3, "d", 86_400e3);

  /**
   * Commands look up single settings in this summary. BESIDE-0.9: its agents must produce the same
   * text, because they are compared by it. Both forms of the {@link ArchiveCommand} count as equal.
   */
  private static final String REPORT =
      """
      select string_agg(name || '=' || case when value ~ '^[A-Za-z0-9_.:/+-]{0,40}$'
            and (lower(name) !~ '%s' or value ~* '^%s?$')
            and not (name ~ '[.]' and value ~ '://') then value
          else '#' || (hashtextextended(value, 0) & 1048575) end, ' ' order by name)
        from (select name, case when reset_val !~ '^[1-9][0-9]*$' then replace(reset_val, %s, %s)
              when unit = '8kB' then reset_val::bigint * 8 || 'kB'
              else reset_val || coalesce(unit, '') end as value
            from pg_settings
            where (source in ('configuration file', 'command line')
                or %s and name <> 'search_path'
                or name in ('lock_timeout', 'pgaudit.log')
                  and name in (select lower(name) from pg_file_settings))
              and reset_val is distinct from boot_val
              and name !~ ('^(listen_addresses|port|cluster_name|hot_standby|unix_socket_.*'
                || '|.*_file|.*_directory|primary_.*|synchronous_standby_names|recovery_.*'
                || '|restore_command|log_.*|logging_.*|syslog_.*|lc_messages'
                || '|update_process_title|wal_(sender|receiver)_timeout)$')
              and coalesce(current_setting('rale.' || name, true), '') = ''
              and name not in ('TimeZone', 'DateStyle', 'client_encoding', 'extra_float_digits')
          union all select 'pg_hba.conf', string_agg((to_jsonb(r)
              - array['line_number', 'rule_number', 'file_name'])::text, '' order by line_number)
            from pg_hba_file_rules r
          %s) s
      """;

  public static Configuration read(SqlSession session) throws SQLException {
    ResultRow facts = session.row(FACTS);
    Map<String, String> hidden = new TreeMap<>();
    for (ResultRow row : session.query(FROM_FILES)) {
      String value =
          row.isTrue("is_timeout") ? inMilliseconds(row.text("value")) : row.text("value");
      if (!value.equals(row.text("boot_val"))) {
        hidden.put(row.text("name"), value);
      }
    }
    String restoreCommand = Objects.requireNonNullElse(hidden.remove("restore_command"), "");
    return new Configuration(
        facts.text("loaded_at"),
        facts.text("pending_restart").isEmpty()
            ? List.of()
            : List.of(facts.text("pending_restart").split(",")),
        facts.isTrue("archives"),
        facts.isTrue("cleans_archive"),
        restoreCommand,
        hidden);
  }

  /** Spells a timeout as {@link #REPORT} does. */
  private static String inMilliseconds(String timeout) {
    Matcher parts = TIMEOUT.matcher(timeout);
    if (!parts.matches()) {
      return timeout;
    }
    long ms =
        Math.round(
            Double.parseDouble(parts.group(1)) * MILLISECONDS.getOrDefault(parts.group(2), 1.0));
    return ms == 0 ? "0" : ms + "ms";
  }

  /**
   * Returns the settings that should be equal on all servers and are not the defaults, and the
   * rules of pg_hba.conf. A value that is long or may be secret is replaced by a hash, which needs
   * a key before it is stored.
   */
  public String report(SqlSession session) throws SQLException {
    StringBuilder more = new StringBuilder();
    hidden.forEach((name, value) ->
        more.append(" union all select '" + name + "', " + SqlSession.literal(value)));
    return session
        .row(
            REPORT.formatted(
                Secrets.NAMES,
                Secrets.HARMLESS,
                SqlSession.literal(ArchiveCommand.AGENTS_DIRECTORY),
                SqlSession.literal(ArchiveCommand.ANY_DIRECTORY),
                SessionSettings.SET_OVER_SERVER_VALUE,
                more))
        .text();
  }
}
