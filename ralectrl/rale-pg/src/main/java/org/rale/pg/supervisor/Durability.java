package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.DurabilityExceptions;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SessionSettings;
import org.rale.pg.server.session.SqlSession;

/**
 * The settings of PostgreSQL under which an acknowledged commit can be lost.
 *
 * @param risks at most 1,000
 * @param awaitsReplay whether synchronous_commit is remote_apply for the server, a role or a
 *     database
 */
record Durability(List<Risk> risks, boolean awaitsReplay) {

  private static final int MAX_REPORTED = 4;

  /** The values of synchronous_commit that wait for the standby's disk. */
  static final Set<String> SAFE = Set.of("on", "remote_apply", "true", "yes", "1");

  /** A value for the agent's own role or database hides that of the server. */
  private static final String OF_SERVER =
      """
      select current_setting('fsync') as fsync,
          case when %s then reset_val
            else coalesce((select f.setting from pg_file_settings f
              where lower(f.name) = s.name order by seqno desc limit 1), boot_val) end
            as synchronous_commit,
        exists (select from pg_db_role_setting, unnest(setconfig) item
          where lower(item) = 'synchronous_commit=remote_apply') as any_remote_apply
      from pg_settings s where name = 'synchronous_commit'
      """
          .formatted(SessionSettings.SET_OVER_SERVER_VALUE);

  private static final String OF_OBJECTS =
      """
      select value, datname, quote_ident(datname) as quoted_database,
          rolname, quote_ident(rolname) as quoted_role,
          subname, quote_ident(subname) as quoted_subscription
        from (select setdatabase, setrole, null::name as subname, split_part(item, '=', 2) as value
              from pg_db_role_setting, unnest(setconfig) item
              where split_part(item, '=', 1) = 'synchronous_commit'
            union all
            select subdbid, 0, subname, subsynccommit from pg_subscription where subenabled) s
          left join pg_database d on d.oid = setdatabase
          left join pg_roles r on r.oid = setrole
        where lower(value) not in ('%s') order by subname, rolname, datname limit 998
      """
          .formatted(String.join("', '", SAFE));

  private record ObjectSetting(
      String value,
      String datname,
      String quotedDatabase,
      String rolname,
      String quotedRole,
      String subname,
      String quotedSubscription) {}

  /**
   * @param entry what declares it as intended in durability_exceptions
   * @param remedy the statement that corrects it
   */
  record Risk(String entry, String description, String remedy) {}

  /**
   * @param primary whether to include the settings in the catalogs, which all servers share
   */
  static Durability read(SqlSession session, Policy.Mode mode, boolean primary)
      throws SQLException {
    List<Risk> risks = new ArrayList<>();
    ResultRow server = session.row(OF_SERVER);
    if (server.text("fsync").equals("off")) {
      risks.add(
          new Risk(
              "fsync",
              "fsync is off, so a power failure can corrupt the database",
              alterSystem("fsync")));
    }
    // Mode off promises no second copy.
    if (mode != Policy.Mode.OFF) {
      if (!SAFE.contains(server.text("synchronous_commit").toLowerCase(Locale.ROOT))) {
        risks.add(
            commitRisk(
                "server",
                server.text("synchronous_commit"),
                "this server",
                alterSystem("synchronous_commit")));
      }
      if (primary) {
        session.query(OF_OBJECTS, ObjectSetting.class).forEach(row -> risks.add(riskOf(row)));
      }
    }
    return new Durability(
        List.copyOf(risks),
        server.isTrue("any_remote_apply")
            || server.text("synchronous_commit").equalsIgnoreCase("remote_apply"));
  }

  private static Risk riskOf(ObjectSetting row) {
    String value = row.value();
    String database = row.quotedDatabase();
    String role = row.quotedRole();
    String subscription = row.quotedSubscription();
    String reset = " RESET synchronous_commit;";
    if (!subscription.isEmpty()) {
      return commitRisk(
          DurabilityExceptions.entry("subscription", row.subname()),
          value,
          "subscription " + subscription + " in database " + database,
          "ALTER SUBSCRIPTION " + subscription + " SET (synchronous_commit = on);");
    } else if (!role.isEmpty()) {
      return commitRisk(
          DurabilityExceptions.entry("role", row.rolname()),
          value,
          "role " + role,
          "ALTER ROLE " + role + (database.isEmpty() ? "" : " IN DATABASE " + database) + reset);
    } else if (!database.isEmpty()) {
      return commitRisk(
          DurabilityExceptions.entry("database", row.datname()),
          value,
          "database " + database,
          "ALTER DATABASE " + database + reset);
    }
    return commitRisk("server", value, "all roles", "ALTER ROLE ALL" + reset);
  }

  private static Risk commitRisk(String entry, String value, String scope, String remedy) {
    return new Risk(
        entry,
        "synchronous_commit is %s for %s, so a failover can lose acknowledged commits"
            .formatted(value, scope),
        remedy);
  }

  private static String alterSystem(String name) {
    return "ALTER SYSTEM SET " + name + " = on; there, followed by rale-pg reload,";
  }

  /** Returns a short list of all risks, including the intended ones; empty if there are none. */
  String summary() {
    List<String> entries = risks.stream().map(Risk::entry).distinct().toList();
    return entries.size() <= MAX_REPORTED
        ? String.join(", ", entries)
        : String.join(", ", entries.subList(0, MAX_REPORTED))
            + " and "
            + (entries.size() - MAX_REPORTED)
            + " more";
  }

  /**
   * Returns warnings for the first few risks that are not declared as intended.
   *
   * @param passing the entries of the risks that the agent is removing
   */
  List<Problem> warnings(Settings settings, List<String> passing) {
    return risks.stream()
        .filter(risk -> !passing.contains(risk.entry()))
        .filter(risk -> !settings.durabilityExceptions().entries().contains(risk.entry()))
        .limit(MAX_REPORTED)
        .map(risk ->
            Problem.of(
                ProblemCode.DURABILITY_RISK,
                risk.description(),
                "run %s or, if that is intended, add %s to the agents' setting %s"
                    .formatted(risk.remedy(), risk.entry(), DurabilityExceptions.KEY)))
        .toList();
  }
}
