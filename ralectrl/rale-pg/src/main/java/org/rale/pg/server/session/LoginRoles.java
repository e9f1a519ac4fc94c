package org.rale.pg.server.session;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.host.LoginRole;

/**
 * Looks up what keeps the agent's roles from logging in. PostgreSQL does not tell a client that its
 * password has expired, so the persistent session reads the roles in advance.
 */
public final class LoginRoles {
  /** How long before a password expires the agent warns. */
  static final Duration NOTICE = Duration.ofDays(14);

  private static final String ROLES =
      """
      select rolname, rolcanlogin, rolsuper, rolreplication, rolconnlimit <> 0 as may_connect,
          case when rolvaliduntil < 'infinity'
            then floor(extract(epoch from greatest(rolvaliduntil, 'epoch')))::bigint end as valid_until,
          rolpassword is not null as has_password
        from %s where rolname in (%s, %s) order by rolname
      """;

  /** LDAP and PAM ignore the expiry. A group or a pattern may include the role. */
  private static final String HAS_PASSWORD_RULE =
      """
      select exists (select from pg_hba_file_rules, unnest(user_name) name
        where auth_method in ('scram-sha-256', 'md5', 'password')
          and (name in ('all', %s) or name ~ '^[+/]'))
      """;

  /** Creates a role that standbys connect as, with the privileges that pg_rewind needs. */
  private static final String PROVIDE =
      """
      do $$ declare what text; begin
        if not exists (select from pg_roles where rolname = '%1$s') then
          %2$s create role "%1$s" with login replication;
        end if;
        if not has_database_privilege('%1$s', 'postgres', 'connect') then
          %2$s grant connect on database postgres to "%1$s";
        end if;
        foreach what in array array['pg_ls_dir(text, boolean, boolean)',
            'pg_stat_file(text, boolean)', 'pg_read_binary_file(text)',
            'pg_read_binary_file(text, bigint, bigint, boolean)'] loop
          if not has_function_privilege('%1$s', 'pg_catalog.' || what, 'execute') then
            %2$s execute 'grant execute on function pg_catalog.' || what || ' to "%1$s"';
          end if;
        end loop;
      end $$
      """;

  private LoginRoles() {}

  /** Creates a role for replication on the primary, or restores its privileges. */
  public static void provide(SqlSession session, String role) throws SQLException {
    session.query(PROVIDE.formatted(role, SqlSession.AUDITED));
  }

  /** Updates {@link Host#roles}. */
  public static void read(Host host, SqlSession session) throws SQLException {
    try {
      host.setRoles(query(host, session, /* privileged= */ true));
    } catch (SQLException e) {
      if (!ServerError.INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
        throw e;
      }
      host.setRoles(query(host, session, /* privileged= */ false));
    }
  }

  private static List<LoginRole> query(Host host, SqlSession session, boolean privileged)
      throws SQLException {
    List<LoginRole> roles = new ArrayList<>();
    for (ResultRow row :
        session.query(
            ROLES.formatted(
                privileged ? "pg_authid" : "pg_roles",
                SqlSession.literal(host.settings().superuser()),
                SqlSession.literal(host.settings().replicationUser())))) {
      String name = row.text("rolname");
      boolean expires =
          !row.text("valid_until").isEmpty()
              && privileged
              && session.row(HAS_PASSWORD_RULE.formatted(SqlSession.literal(name))).isTrue();
      roles.add(
          new LoginRole(
              name,
              row.isTrue("rolcanlogin"),
              row.isTrue("rolsuper"),
              row.isTrue("rolreplication"),
              row.isTrue("may_connect"),
              row.isTrue("has_password"),
              expires ? Instant.ofEpochSecond(row.number("valid_until")) : null));
    }
    return roles;
  }

  /**
   * Returns the attributes that one of the agent's roles lacks, with the statement that grants
   * them.
   */
  static Optional<Problem> missingRights(Host host, String name) {
    LoginRole role = find(host, name).orElse(null);
    if (role == null) {
      return Optional.empty();
    }
    boolean needsSuperuser = name.equals(host.settings().superuser());
    List<String> missing = new ArrayList<>();
    if (!role.mayLogIn()) {
      missing.add("LOGIN");
    }
    if (!role.superuser() && needsSuperuser) {
      missing.add("SUPERUSER");
    } else if (!role.superuser()) {
      if (!role.replication()) {
        missing.add("REPLICATION");
      }
      if (!role.mayConnect()) {
        missing.add("CONNECTION LIMIT -1");
      }
    }
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            problem(
                "the role %s has lost a right that its next login needs".formatted(name),
                name,
                String.join(" ", missing)));
  }

  /** Returns the expiry of a role's password, if that is past or comes within this time. */
  static Optional<Problem> expiry(Host host, String name, Duration within) {
    Instant now = Instant.now();
    return find(host, name)
        .filter(role -> role.expiresBefore(now.plus(within)))
        .map(role ->
            problem(
                "the password of the role %s %s at %s"
                    .formatted(
                        name,
                        role.expiresBefore(now) ? "expired" : "expires",
                        BadPages.TIME.format(Objects.requireNonNull(role.validUntil()))),
                name,
                "VALID UNTIL 'infinity'"))
        .map(found -> found.withHint(found.hint() + ", or with a later time"));
  }

  static Optional<LoginRole> find(Host host, String name) {
    return host.roles().stream().filter(role -> role.name().equals(name)).findFirst();
  }

  /** The commit must not wait for a standby that can't log in. */
  private static Problem problem(String message, String role, String attributes) {
    return Problem.of(
        ProblemCode.LOGIN_AT_RISK,
        message,
        "as a superuser on the primary, run SET synchronous_commit = local; ALTER ROLE \"%s\" %s"
            .formatted(role.replace("\"", "\"\""), attributes));
  }
}
