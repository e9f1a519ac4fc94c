package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.session.Passfile;

/**
 * Tests the cluster's own logins on a restored database, whose passwords are those of the target.
 * It avoids the mode of pg_upgrade, in which 17.0 to 17.5 reject max_slot_wal_keep_size.
 */
final class RestoredLogins {
  /** The SQLSTATE invalid_password. psql does not show that of a failed login, but the log does. */
  private static final String WRONG_PASSWORD = "28P01 ";

  private RestoredLogins() {}

  /**
   * Fails unless the staged database starts and admits the agent, and warns if it rejects the
   * standbys' password.
   *
   * @param configured the directory with its postgresql.conf
   */
  static void test(OrderContext run, Path configured) throws IOException, OperationException {
    testAgent(run, configured);
    String password = Passfile.forReplication(run.host().settings());
    if (!password.isEmpty()) {
      testStandbys(run, configured, password);
    }
  }

  private static void testAgent(OrderContext run, Path configured)
      throws IOException, OperationException {
    Runner.Output login;
    try (PrivateServer server =
        start(run, configured, PrivateServer.ownAccess(run.host(), configured))) {
      server.awaitReady(segment -> {});
      login = run.tools().run(run.tools().process(server.psql("--command=select 1")));
      server.stop();
    }
    String superuser = run.host().settings().superuser();
    if (!login.succeeded()) {
      throw hasRejectedPassword(run.host())
          ? new OperationException(
              "the restored database rejects the agent, because the role %s has the password that it had at the target"
                  .formatted(superuser),
              "set that former password again, in the passfile too, or admit the role by peer"
                  + " authentication in pg_hba.conf; then repeat the restore, and change the"
                  + " password afterwards")
          : new OperationException(
              "the restored database does not admit the agent (" + login.error() + ")",
              "its roles and passwords are those of the target, so adapt the passfile or"
                  + " pg_hba.conf to them, or choose another time");
    }
  }

  private static void testStandbys(OrderContext run, Path configured, String password)
      throws IOException, OperationException {
    String role = run.host().settings().replicationUser();
    Path rules = PrivateServer.sockets(run.host()).resolve("password.conf");
    // This method accepts a SCRAM secret too.
    Disk.replace(rules, "local all all md5\n");
    try (PrivateServer server = start(run, configured, List.of("hba_file=" + rules))) {
      server.awaitReady(segment -> {});
      ProcessBuilder psql =
          run.tools().process(server.psql("--username=" + role, "--command=select 1"));
      psql.environment().put("PGPASSWORD", password);
      var _ = run.tools().run(psql);
      server.stop();
    }
    if (hasRejectedPassword(run.host())) {
      run.warn(
          "at the target, the role %1$s did not have the password in the passfile; if the standbys need that, run SET synchronous_commit = local and \\password %1$s in psql on the restored primary"
              .formatted(role));
    }
  }

  private static PrivateServer start(OrderContext run, Path configured, List<String> access)
      throws IOException {
    List<String> settings = new ArrayList<>(access);
    // Without archive_mode, a checkpoint would remove WAL that has yet to be archived.
    settings.addAll(List.of("archive_mode=on", "log_line_prefix=%e ", "log_min_messages=warning"));
    return PrivateServer.start(run.tools(), run.staging().database(), configured, settings);
  }

  private static boolean hasRejectedPassword(Host host) {
    return Disk.read(PrivateServer.logFile(host))
        .lines()
        .anyMatch(line -> line.startsWith(WRONG_PASSWORD));
  }
}
