package org.rale.pg.server.session;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.rale.agentkeys.Problem;
import org.rale.pg.host.Host;
import org.rale.pg.host.LoginRole;

/** Says what to do about a login that has failed. */
final class LoginAdvice {
  /** libpq exports this text as PQnoPasswordSupplied, and never translates it. */
  static final String NO_PASSWORD = "fe_sendauth: no password supplied";

  /** libpq adds this line exactly if the SQLSTATE is 28P01, which psql does not show. */
  private static final String WRONG_PASSWORD = "password retrieved from file";

  /** In every language, libpq puts two blanks after the severity of a server's message. */
  private static final Pattern FROM_SERVER = Pattern.compile("failed: [^:]+:  ");

  private static final Pattern ABOUT_TLS =
      Pattern.compile("certificate|private key|SSL error|support SSL");

  private LoginAdvice() {}

  /** For the superuser's login to the local server. */
  static String forAgent(Host host, ServerError error) {
    String role = host.settings().superuser();
    Optional<Problem> missing = LoginRoles.missingRights(host, role);
    if (error.concernsPassword()) {
      return forPassword(host, role);
    } else if (missing.isPresent()) {
      return missing.get().hint();
    } else if (!error.rejectsRole()) {
      return "see the server log";
    } else if (error.routine().equals("InitializeSessionUserId")
        || error.state().equals(ServerError.INSUFFICIENT_PRIVILEGE)) {
      return "make sure that the role %s exists, with LOGIN and SUPERUSER".formatted(role);
    } else if (!error.state().startsWith("28")) {
      return "make sure that the database postgres exists, with ALLOW_CONNECTIONS";
    }
    return "let pg_hba.conf admit %s to the database postgres over the Unix socket, by peer or with a password from passfile"
        .formatted(role);
  }

  /**
   * For the replication role's login to another server.
   *
   * @param output of psql
   * @param replication whether it was a replication connection
   */
  static String forPeer(Host host, List<String> output, boolean replication) {
    String role = host.settings().replicationUser();
    String text = String.join("\n", output);
    boolean rejected = FROM_SERVER.matcher(text).find();
    Optional<Problem> missing = LoginRoles.missingRights(host, role);
    if (text.contains(NO_PASSWORD) || text.contains(WRONG_PASSWORD)) {
      return forPassword(host, role);
    } else if (rejected && missing.isPresent()) {
      return missing.get().text();
    } else if (ABOUT_TLS.matcher(text).find()) {
      return "check the replication_*_file settings here, and the ssl_*_file settings there";
    } else if (!rejected) {
      return "check that server and the network";
    } else if (output.getFirst().contains("pg_hba.conf")) {
      // A further line would be about libpq's second attempt, without TLS.
      return "add a line for %s to pg_hba.conf there, or remove an earlier one that rejects it"
          .formatted(
              replication
                  ? "host replication " + role
                  : "the database postgres, which pg_rewind needs,");
    }
    // The password may have come from a variable.
    return LoginRoles.expiry(host, role, Duration.ZERO)
        .map(Problem::text)
        .orElse("see that server's log");
  }

  /** Like {@link #forPeer}, for the login to a server of the other site. */
  static String forOtherSite(List<String> output) {
    String text = String.join("\n", output);
    if (text.contains(NO_PASSWORD) || text.contains(WRONG_PASSWORD)) {
      return "run rale-pg site add at the writing site, and the command that it prints at the"
          + " other";
    } else if (ABOUT_TLS.matcher(text).find()) {
      return "check the ssl_*_file settings there, since the sites need TLS";
    } else if (!FROM_SERVER.matcher(text).find()) {
      return "check that server and the network";
    }
    return text.contains("pg_hba.conf")
        ? "check that its site is still paired, and that no rule in its pg_hba.conf rejects this"
            + " role"
        : "see that server's log";
  }

  private static String forPassword(Host host, String role) {
    Optional<Problem> expired = LoginRoles.expiry(host, role, Duration.ZERO);
    if (expired.isPresent()) {
      return expired.get().text();
    }
    Optional<LoginRole> known = LoginRoles.find(host, role);
    String setPassword = "run \\password \"%s\" in psql on the primary".formatted(role);
    if (known.isEmpty() && !host.roles().isEmpty()) {
      return "the role %s does not exist: create it, and %s".formatted(role, setPassword);
    } else if (known.isPresent() && !known.get().hasPassword()) {
      return "the role %s has no password: %s, and put the same password in passfile"
          .formatted(role, setPassword);
    }
    Path passfile = host.settings().passfile();
    String advice =
        passfile == null
            ? "set passfile in " + host.settings().file() + " to a file with its password"
            : "correct its password in passfile, " + passfile + ", which must have mode 0600";
    // The stored secret may be one for MD5, under a rule for SCRAM.
    return known.isPresent()
        ? advice + "; if the password is right, " + setPassword
        : advice + "; if the password is right, it may have expired: see rolvaliduntil in pg_roles";
  }
}
