package org.rale.pg.server.configuration;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.rale.agentkeys.ConfigurationReport.LocalValue;
import org.rale.agentkeys.ConfigurationReport.Source;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Host;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.SqlSession;
import org.rale.text.Assignments;

/**
 * What the running server has made of the shared settings.
 *
 * @param rejected the settings whose value a reload does not apply, and a restart would not either
 * @param overrides the settings that ALTER ROLE ALL overrides. On a primary, it also has those that
 *     are overridden for one database or role, which is named after the setting
 * @param forAllRoles the values of ALTER ROLE ALL, by name
 */
record SharedEffect(
    List<String> pendingRestart,
    List<String> rejected,
    List<String> overrides,
    Map<String, String> forAllRoles) {
  static final SharedEffect UNKNOWN = new SharedEffect(List.of(), List.of(), List.of(), Map.of());

  /** An extension may reject a value that a start only warns of. */
  private static final String REJECTED =
      """
      select distinct lower(name) from pg_file_settings
        where lower(name) = any (%s)
          and (%s or not (select bool_or(applied) from pg_file_settings))
          and lower(name) not in (select lower(name) from pg_settings where context = 'postmaster')
      """;

  private static final String OVERRIDES =
      """
      select distinct on (name, scope = '') name || case scope when '' then '' else ' (for ' || scope || ')' end
        from (select lower(split_part(item, '=', 1)) as name,
              concat_ws(' in ', 'role ' || rolname, 'database ' || datname) as scope
            from pg_db_role_setting left join pg_database d on d.oid = setdatabase
              left join pg_roles r on r.oid = setrole, unnest(setconfig) item) s
        where name = any (%s) and (scope = '' or not pg_is_in_recovery())
        order by name, scope = '', scope
      """;

  private static final String FOR_ALL_ROLES =
      "select unnest(setconfig) from pg_db_role_setting where setdatabase = 0 and setrole = 0";

  /**
   * @param names those of the shared settings
   */
  static SharedEffect read(SqlSession session, Collection<String> names) throws SQLException {
    String array =
        names.stream()
            .map(SqlSession::literal)
            .collect(Collectors.joining(",", "array[", "]::text[]"));
    return new SharedEffect(
        Configuration.read(session).pendingRestart(),
        column(session, REJECTED.formatted(array, Configuration.HAS_ERROR)),
        column(session, OVERRIDES.formatted(array)),
        byName(column(session, FOR_ALL_ROLES)));
  }

  /**
   * Returns what takes the place of shared values here. The sources are tried in the order of their
   * precedence in PostgreSQL.
   */
  List<LocalValue> localValues(Host host, ServerConfiguration files, SharedConfiguration shared)
      throws IOException {
    AutoConf altered = host.data().autoConf();
    Map<String, String> commandLine = byName(host.settings().serverOptions(host.version()));
    List<LocalValue> found = new ArrayList<>();
    shared
        .settings()
        .forEach((name, wanted) -> {
          String value = forAllRoles.get(name);
          Source source = Source.ALTER_ROLE_ALL;
          if (value == null) {
            value = commandLine.get(name);
            source = Source.AGENT;
          }
          if (value == null) {
            // The agent withdraws a value of its own as soon as it has seen the user's.
            value = altered.isManaged(name) ? wanted : files.unescaped(name);
            source = altered.get(name) == null ? Source.FILES : Source.ALTER_SYSTEM;
          }
          boolean same =
              ArchiveCommand.shared(value).equals(ArchiveCommand.shared(wanted))
                  || (value.equals("on") && ServerConfiguration.isOn(wanted));
          if (!same || source == Source.ALTER_ROLE_ALL) {
            found.add(new LocalValue(name, Secrets.isSecret(name, value) ? "" : value, source));
          }
        });
    return found;
  }

  /** Splits settings of the form {@code name=value}. */
  static Map<String, String> byName(List<String> assignments) {
    Map<String, String> values = new HashMap<>();
    Assignments.forEach(
        assignments, (name, value) -> values.put(name.toLowerCase(Locale.ROOT), value));
    return values;
  }

  private static List<String> column(SqlSession session, String query) throws SQLException {
    return session.query(query).stream().map(row -> row.text()).toList();
  }
}
