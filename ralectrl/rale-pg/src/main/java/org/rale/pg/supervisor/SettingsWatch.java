package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Finds the settings under which one run of PostgreSQL refuses or loses the writes of applications.
 * It reads them only after a change, because pg_settings is expensive.
 */
final class SettingsWatch {
  private static final String READ_ONLY = "default_transaction_read_only";

  /** There is no row if a value for the agent's role or database hides that of the server. */
  private static final String LOADED =
      """
      set local %1$s to default;
      select setting, sourcefile from pg_settings
        where name = '%1$s' and source in ('default', 'configuration file')
      """
          .formatted(READ_ONLY);

  /** There is no row if a mistake in the files has made PostgreSQL keep its earlier value. */
  private static final String IN_FILES =
      """
      with files as materialized (table pg_file_settings)
      select setting, sourcefile
        from (select bool_or(applied) as loadable from files) a
          left join (select * from files where lower(name) = '%s' order by seqno desc limit 1) f
            on true
        where loadable and error is null
      """
          .formatted(READ_ONLY);

  /**
   * One read-only database or role among several says nothing about the server. Applications rarely
   * use the database postgres if there is another.
   */
  private static final String IN_CATALOG =
      """
      with defaults as (select setdatabase, split_part(item, '=', 2)::boolean as read_only
        from pg_db_role_setting, unnest(setconfig) item
        where setrole = 0 and split_part(item, '=', 1) = '%s' offset 0)
      select (select read_only from defaults where setdatabase = 0) as all_roles,
        (select bool_and(read_only is true) from pg_database left join defaults on setdatabase = oid
          where datallowconn and not datistemplate and datconnlimit <> -2
          group by datname = 'postgres' order by datname = 'postgres' limit 1) as all_databases
      """
          .formatted(READ_ONLY);

  private final Host host;
  private final Subscriptions subscriptions;
  private List<Object> circumstances = List.of();
  private String filesLoadedAt = "";

  /** The file that makes the server read-only. */
  private Optional<String> readOnlyFile = Optional.empty();

  private Optional<Problem> readOnly = Optional.empty();
  private Durability durability = new Durability(List.of(), /* awaitsReplay= */ true);

  SettingsWatch(Host host, Subscriptions subscriptions) {
    this.host = host;
    this.subscriptions = subscriptions;
  }

  Durability durability() {
    return durability;
  }

  /** Has the {@link Subscriptions} corrected, and returns the warnings, by topic. */
  Map<String, Problem> check(
      SqlSession session, SharedCatalogs catalogs, String loadedAt, boolean primary)
      throws SQLException {
    Policy policy = host.settings().policy();
    // An edit has no effect until the next reload.
    if (!loadedAt.equals(filesLoadedAt)) {
      List<ResultRow> loaded = session.query(LOADED);
      for (ResultRow line : loaded.isEmpty() ? session.query(IN_FILES) : loaded) {
        boolean on = ServerConfiguration.isOn(line.text("setting"));
        readOnlyFile = on ? Optional.of(line.text("sourcefile")) : Optional.empty();
      }
      filesLoadedAt = loadedAt;
    }
    List<Object> now =
        List.of(catalogs.databases(), catalogs.settings(), loadedAt, primary, policy.mode());
    if (!now.equals(circumstances)) {
      durability = Durability.read(session, policy.mode(), primary);
      readOnly = findReadOnly(session.row(IN_CATALOG), primary);
      circumstances = now;
    }
    Map<String, Problem> warnings = new TreeMap<>();
    List<String> passing = primary ? subscriptions.correct(session) : List.of();
    durability.warnings(host.settings(), passing).forEach(each -> warnings.put(each.text(), each));
    if (primary || policy.mayLead()) {
      readOnly.ifPresent(each -> warnings.put(each.text(), each));
    }
    return warnings;
  }

  /** The catalog overrides the files. All servers share it, so only the primary reports on it. */
  private Optional<Problem> findReadOnly(ResultRow catalog, boolean primary) {
    String inCatalog = "run BEGIN READ WRITE; ALTER %s RESET " + READ_ONLY + "; COMMIT";
    if (primary && catalog.isTrue("all_databases")) {
      return Optional.of(
          warning("for every application database", inCatalog.formatted("DATABASE name"), primary));
    } else if (primary && catalog.isTrue("all_roles")) {
      return Optional.of(warning("for all roles", inCatalog.formatted("ROLE ALL"), primary));
    } else if (!catalog.text("all_roles").isEmpty()) {
      return Optional.empty();
    }
    return readOnlyFile.map(file -> warning("in " + file, remedyFor(file), primary));
  }

  private static String remedyFor(String file) {
    return file.endsWith("/postgresql.auto.conf")
        ? "run ALTER SYSTEM RESET " + READ_ONLY + ", followed by rale-pg reload"
        : "remove that line and run rale-pg reload or, if the setting is shared, run rale-pg config"
            + " reset "
            + READ_ONLY;
  }

  private static Problem warning(String place, String remedy, boolean primary) {
    return Problem.of(
        ProblemCode.READ_ONLY_BY_DEFAULT,
        "%s is on %s, so %s"
            .formatted(
                READ_ONLY,
                place,
                primary
                    ? "sessions are read-only unless they override it"
                    : "this server would stay read-only after a promotion"),
        "%s; if this is intended, add %s to accepted_warnings in rale-pg.conf"
            .formatted(remedy, ProblemCode.READ_ONLY_BY_DEFAULT.word()));
  }
}
