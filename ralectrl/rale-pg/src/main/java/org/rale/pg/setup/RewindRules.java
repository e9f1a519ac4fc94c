package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.session.SqlSession;

/** Makes rules for pg_rewind's login, with the addresses and methods of those for replication. */
final class RewindRules {
  private static final String HEADER =
      "# For pg_rewind and the agent's checks of the other servers.\n";

  /** Unlike pg_hba.conf, pg_has_role takes a superuser for a member of every role. */
  private static final String ROLES =
      """
      with recursive own(id) as (select oid from pg_roles where rolname = %s
          union select roleid from pg_auth_members join own on member = id)
        select pg_get_userbyid(id) from own
      """;

  private RewindRules() {}

  static String of(Database database, String user) throws Failure {
    String file = database.postgres().read(Path.of(database.setting("hba_file")));
    if (database.isRunning()) {
      return of(file, user, database.rows(ROLES.formatted(SqlSession.literal(user))));
    }
    // An interrupted takeover has written them before it stopped the server.
    String adopted = database.postgres().readIfPresent(database.data().resolve("pg_hba.conf"));
    return adopted.startsWith(HEADER) && adopted.contains("\n\n")
        ? adopted.substring(0, adopted.indexOf("\n\n") + 1)
        : of(file, user, List.of());
  }

  /**
   * @param roles the user and the roles of which it is a member; empty if they are not known
   * @throws Failure if it matters whether a rejection applies to the user, and that is not known
   */
  static String of(String file, String user, List<String> roles) throws Failure {
    StringBuilder rules = new StringBuilder(HEADER);
    List<AccessRule> governing =
        AccessRule.in(file).stream()
            .map(rule -> roles.isEmpty() ? rule : rule.resolvedFor(user, roles))
            .filter(rule -> rule.governsReplicationBy(user))
            .toList();
    for (int index = 0; index < governing.size(); index++) {
      AccessRule rule = governing.get(index);
      // This login can read every file, so a network that may not replicate must stay barred.
      if (!rule.rejects() || governing.stream().skip(index).anyMatch(rule::conflictsWith)) {
        if (!rule.surelyMatches(user)) {
          throw PatroniTakeover.refusal(
              "it is not known whether the rule " + rule + " applies to " + user,
              "List the roles by name in that rule of pg_hba.conf, on every server. +ROLE works"
                  + " while PostgreSQL is running.");
        }
        rules.append(rule.textFor("postgres", user)).append('\n');
      }
    }
    return rules.toString();
  }
}
