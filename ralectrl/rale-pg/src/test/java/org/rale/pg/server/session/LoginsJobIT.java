package org.rale.pg.server.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Problem;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Server;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** Logins that fail, or soon will. Each printed remedy is followed. */
@JobTests
final class LoginsJobIT {
  private static final String END_OTHERS =
      "select pg_terminate_backend(pid, 60000) from pg_stat_activity where backend_type = 'client"
          + " backend' and pid <> pg_backend_pid()";

  private TestCluster cluster;
  private TestServer primary;

  private void start(TestCluster cluster) throws Exception {
    this.cluster = cluster;
    primary = cluster.primary(Layout.PLAIN);
  }

  @Test
  void serverThatRejectsTheAgentHasAnswered(TestCluster cluster) throws Exception {
    start(cluster);
    try (SqlSession admin = primary.session()) {
      admin.query("create role boss superuser; set role boss");
      for (List<String> change :
          List.of(
              List.of(
                  "pg_authid set rolsuper = %s where oid = 10",
                  "false", "true", "permission denied"),
              List.of(
                  "pg_authid set rolcanlogin = %s where oid = 10",
                  "false", "true", "not permitted"),
              List.of("pg_database set datctype = '%s'", "xx_XX", "C", "locale"),
              List.of("pg_database set datallowconn = %s", "false", "true", "ALLOW_CONNECTIONS"))) {
        admin.query("update " + change.get(0).formatted(change.get(1)));
        admin.query(END_OTHERS);
        awaitUnavailable(Server.Cause.REFUSING, change.get(3));
        admin.query("update " + change.get(0).formatted(change.get(2)));
        primary.await("it answers", () -> primary.poll().server().answers());
      }
    }
  }

  @Test
  void serverThatCannotReadItsFilesHasNotAnswered(TestCluster cluster) throws Exception {
    start(cluster);
    try (SqlSession admin = primary.session()) {
      String oid = admin.row("select oid from pg_database where datname = 'postgres'").text();
      Path map = primary.data().file("base/" + oid + "/pg_filenode.map");
      admin.query(END_OTHERS);

      Path base = primary.data().file("base");
      var permissions = Files.getPosixFilePermissions(base);
      Files.setPosixFilePermissions(base, Set.of());
      awaitUnavailable(Server.Cause.SILENT, "could not access directory");
      Files.setPosixFilePermissions(base, permissions);
      // A read-only disk has the same code.
      Files.setPosixFilePermissions(map, Set.of());
      awaitUnavailable(Server.Cause.SILENT, "Permission denied");
      Files.delete(map);
      awaitUnavailable(Server.Cause.SILENT, "No such file");
      Files.write(map, new byte[1024]);
      awaitUnavailable(Server.Cause.SILENT, "invalid data");
      primary.await(
          "a warning quotes the error",
          () -> primary.poll().notes().warnings().toString().contains("invalid data"));
    }
  }

  @Test
  void missingLibraryKeepsApplicationsOutButNotTheAgent(TestCluster cluster) throws Exception {
    start(cluster);
    try (SqlSession admin = primary.session()) {
      for (String setting : List.of("session_preload_libraries", "local_preload_libraries")) {
        admin.query("alter role all reset all; alter role all set " + setting + " = missing");
        admin.query(END_OTHERS);

        primary.await("it answers", () -> primary.poll().server().answers());
        assertThatThrownBy(() -> LocalLogin.of(primary.host()).probe("postgres"))
            .hasMessageContaining("missing");
      }
    }
  }

  @Test
  void expiryIsReportedOnlyIfItIsNearAndALoginNeedsThePassword(TestCluster cluster)
      throws Exception {
    start(cluster);
    Files.writeString(primary.host().settings().passfile(), "*:*:*:*:secret\n");
    TestServer standby = cluster.standbyOf(primary);
    try (SqlSession admin = primary.session()) {
      admin.query("alter role postgres password 'secret'; alter role replicator password 'secret'");
      setExpiry(admin, Duration.ofDays(1));
      Path rules = primary.data().file("pg_hba.conf");
      Files.writeString(rules, Files.readString(rules) + "host all all all scram-sha-256\n");
      assertThat(risks(admin)).isEmpty();

      for (TestServer server : List.of(standby, primary)) {
        Path file = server.data().file("pg_hba.conf");
        server.await(
            "it has the passwords",
            () -> server.sql("select 1 from pg_authid where rolpassword is not null").size() == 2);
        Files.writeString(server.host().settings().passfile(), "*:*:*:*:secret\n");
        Files.writeString(file, Files.readString(file).replace("trust", "scram-sha-256"));
        server.sql("select pg_reload_conf()");
      }
      primary.await("it warns of both roles", () -> risks(admin).size() == 2);
      assertThat(risks(admin)).allMatch(each -> each.message().contains("expires at"));
      setExpiry(admin, LoginRoles.NOTICE.plusDays(1));
      assertThat(risks(admin)).isEmpty();

      setExpiry(admin, Duration.ofDays(-1));
      List<Problem> expired = risks(admin);
      primary.await("both logins fail", () -> failures().size() == 2);
      assertThat(failures())
          .allMatch(text -> text.contains("expired at") && !text.contains("passfile"));
      for (Problem each : expired) {
        follow(admin, each);
      }
      assertThat(risks(admin)).isEmpty();
      primary.await("both logins work", () -> failures().isEmpty());

      Files.writeString(primary.host().settings().passfile(), "*:*:*:*:wrong\n");
      assertThat(failures())
          .hasSize(2)
          .allMatch(text -> text.contains("correct its password") && !text.contains("expired"));

      admin.query("alter role postgres password null; alter role replicator rename to other");
      LoginRoles.read(primary.host(), admin);
      assertThat(failures().toString())
          .contains("postgres has no password", "replicator does not exist");
    }
  }

  @Test
  void lostAttributeIsNamedWithTheStatementThatRestoresIt(TestCluster cluster) throws Exception {
    start(cluster);
    cluster.standbyOf(primary);
    try (SqlSession admin = primary.session()) {
      for (String change :
          List.of(
              "replicator nologin",
              "replicator noreplication",
              "replicator connection limit 0",
              "postgres nologin")) {
        admin.query("alter role " + change);
        List<Problem> risks = risks(admin);
        assertThat(risks).as(change).hasSize(1);
        primary.await(
            "the login fails with the same remedy",
            () -> failures().get(0).contains(risks.get(0).hint()));

        follow(admin, risks.get(0));
        assertThat(risks(admin)).isEmpty();
        primary.await("the login works", () -> failures().isEmpty());
      }
    }
  }

  @Test
  void serverOfAnEarlierVersionIsRecognizedAlthoughItLacksSomeSettings(TestCluster cluster)
      throws Exception {
    TestServer older = cluster.primary(Installation.OLDER, Layout.PLAIN);
    TestServer server = cluster.add(Installation.CURRENT);

    Source source = new Source(server.host(), new Runner(server.host()), older.address());

    assertThat(source.inspect().version()).isEqualTo(older.host().version());
  }

  private void awaitUnavailable(Server.Cause cause, String detail) {
    primary.await(
        cause + " with " + detail,
        () ->
            primary.poll().server() instanceof Server.Unavailable state
                && state.cause() == cause
                && state.detail().contains(detail));
  }

  private List<Problem> risks(SqlSession admin) throws Exception {
    LoginRoles.read(primary.host(), admin);
    return Logins.risks(primary.host(), cluster.state());
  }

  private List<String> failures() {
    return Logins.toAll(primary.host(), cluster.state()).values().stream()
        .map(Problem::text)
        .toList();
  }

  private static void setExpiry(SqlSession admin, Duration fromNow) throws SQLException {
    admin.query(
        "alter role postgres valid until '%1$s'; alter role replicator valid until '%1$s'"
            .formatted(Instant.now().plus(fromNow)));
  }

  private static void follow(SqlSession admin, Problem problem) throws SQLException {
    admin.query(problem.hint().replaceFirst(".* run ([^,]*).*", "$1"));
  }
}
