package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Server.DATA;

import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** Mistakes that would otherwise show only at the next start or failover. */
class ReadinessIT {
  private static final String REJECTED = DATA + ".rejected";
  private static final String RULES = DATA + "/pg_hba.conf";

  /** An unknown name makes PostgreSQL ignore every reload, including those of a failover. */
  @ClusterTest
  void misspelledSettingOnAllServersDoesNotPreventFailover(PgCluster cluster) {
    Server former = cluster.primary();
    cluster.servers().forEach(server -> server.configure("shared_bufers = 1GB"));
    cluster.servers().forEach(server -> awaitWarning(server, ProblemCode.CONFIGURATION_INVALID));
    assertThat(former.ralePg("restart", "--all").requireExit(1)).contains("shared_bufers");
    Fault crash = former.killAgentAndPostgres();
    cluster.awaitNewPrimary(former);
    crash.heal();
    cluster.awaitHealthy();
    for (Server server : cluster.servers()) {
      assertReverted(server, "postgresql.conf", "shared_bufers");
      discardRejectedEdits(server);
    }
  }

  /** A reload skips an invalid value and applies the rest, so the value is in nobody's way. */
  @ClusterTest
  @WithCluster(mode = "on")
  void invalidValueIsRevertedOnlyAtStartupAndOtherSettingsAreKept(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.configure("work_mem = '64mb'");
    primary.sql("alter system set checkpoint_timeout = '7min'", "select pg_reload_conf()");
    awaitWarning(primary, ProblemCode.CONFIGURATION_INVALID);
    String edited = primary.read(DATA + "/postgresql.conf");

    Fault stop = cluster.standby().stopAgent();
    cluster.awaitAlone();
    stop.heal();
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
    assertThat(primary.read(DATA + "/postgresql.conf")).isEqualTo(edited);
    assertThat(primary.path(REJECTED)).doesNotExist();
    assertThat(primary.sql("show checkpoint_timeout")).isEqualTo("7min");

    primary.killAgentAndPostgres().heal();
    cluster.awaitHealthy();
    assertReverted(primary, "postgresql.conf", "64mb");
    assertThat(primary.sql("show checkpoint_timeout")).isEqualTo("7min");
    discardRejectedEdits(primary);
  }

  @ClusterTest
  @WithCluster(servers = 2)
  void reloadFindsARemovedLibraryAndTheAgentNoticesItsReturn(PgCluster cluster) {
    Server primary = cluster.primary();
    String libdir = primary.sql("select setting from pg_config where name = 'PKGLIBDIR'");
    String library = DATA + "/own.so";
    String install = "cp " + libdir + "/auto_explain.so " + library;
    primary.shell(install);
    primary.configure("shared_preload_libraries = '" + library + "'");
    primary.ralePg("reload").require();

    primary.shell("rm " + library);
    assertThat(primary.ralePg("reload").requireExit(1)).contains("own.so");
    awaitWarning(primary, ProblemCode.CONFIGURATION_INVALID);

    primary.shell(install);
    primary.awaitNoProblem(ProblemCode.CONFIGURATION_INVALID);
  }

  @ClusterTest
  void reloadFailsIfAgentOrStandbyCouldNotLogIn(PgCluster cluster) {
    Server primary = cluster.primary();
    String role = Server.REPLICATION_USER;
    primary.shell("sed -i '1i local all postgres scram-sha-256' " + RULES);
    assertThat(primary.ralePg("reload").requireExit(1)).contains("could not open a new session");
    awaitWarning(primary, ProblemCode.CONFIGURATION_INVALID);

    primary.shell("sed -i '1c host replication " + role + " all reject' " + RULES);
    assertThat(primary.ralePg("reload", "--all").requireExit(1))
        .contains("could not follow or rewind from " + primary);

    primary.shell("sed -i 1d " + RULES);
    primary.ralePg("reload", "--all").require();
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "on")
  void reloadRefusesSettingsOfAgentThatWouldStopWrites(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    assertRefused(
        standby, primary, "would lose raled", "rale = unix:/run/none.sock", "rale_members_file");
    assertRefused(
        primary, standby, "could not follow", "replication_cert_file", "replication_key_file");

    Fault stop = standby.stopAgent();
    cluster.awaitAlone();
    assertRefused(primary, primary, "every commit would wait", "synchronous_mode = strict");
    cluster.awaitWrites();
    stop.heal();
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
  }

  /** The command reads rale-pg.conf too, so it may have to run elsewhere. */
  private static void assertRefused(
      Server caller, Server server, String reason, String... settings) {
    String before = server.read(Server.AGENT_CONF);
    server.configureAgent(settings);
    assertThat(caller.ralePg("reload", "--node", server.name()).requireExit(1))
        .contains("is refused", reason);
    server.write(Server.AGENT_CONF, before);
  }

  @ClusterTest
  void replicationRoleWithoutSelectOnPgTablespaceIsReported(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.sql("revoke select on pg_tablespace from public");
    primary.ralePg("reload").require();
    assertThat(primary.awaitProblem(ProblemCode.LOGIN_FAILED).message()).contains("pg_tablespace");
    primary.sql("grant select on pg_tablespace to " + Server.REPLICATION_USER);
    cluster.store().awaitNoProblem(ProblemCode.LOGIN_FAILED);
  }

  @ClusterTest
  void standbyThatCannotStartRevertsToLastWorkingConfiguration(PgCluster cluster) {
    Server standby = cluster.standby();
    standby.sql("alter system set shared_preload_libraries = 'misspelled'");
    assertThat(standby.ralePg("reload").requireExit(1)).contains("misspelled");
    assertThat(standby.ralePg("restart").requireExit(1)).contains("misspelled");
    standby.append(RULES, "host all all 10.0.0.0/8 unknown-method");
    standby.postgres().kill().awaitExit();
    cluster.awaitHealthy();
    assertReverted(standby, "pg_hba.conf", "unknown-method");
    assertReverted(standby, "postgresql.auto.conf", "misspelled");
    discardRejectedEdits(standby);

    // A trial beside the running server can't find this mistake.
    standby.configure("huge_pages = on", "shared_buffers = 500GB");
    standby.sql("alter system set max_files_per_process = 900");
    Server primary = cluster.primary();
    String started = primary.startTime();
    assertThat(standby.ralePg("restart", "--all").requireExit(1))
        .contains("the restart failed on " + standby);
    cluster.awaitHealthy();
    assertThat(primary.startTime()).isEqualTo(started);
    assertThat(standby.sql("show max_files_per_process")).isEqualTo("900");
    assertReverted(standby, "postgresql.conf", "500GB");
    discardRejectedEdits(standby);
  }

  @ClusterTest
  void revokedRightIsRestoredAndUnreadableFileAndRejectedLoginAreReported(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    String role = Server.REPLICATION_USER;
    primary.sql("revoke connect on database postgres from public, " + role);
    primary.awaitSql("select has_database_privilege('" + role + "', 'postgres', 'connect')", "t");

    standby.shellAsRoot("install -m 600 /dev/null " + DATA + "/postgresql.conf.bak");
    awaitWarning(standby, ProblemCode.FILE_UNREADABLE);
    standby.shell("rm -f " + DATA + "/postgresql.conf.bak");
    standby.awaitNoProblem(ProblemCode.FILE_UNREADABLE);

    standby.shell("sed -i '1i host postgres " + role + " all reject' " + RULES);
    assertThat(primary.ralePg("reload", "--all").requireExit(1))
        .contains("could not follow or rewind from " + standby);
    awaitWarning(standby, ProblemCode.ACCESS_RULES_DIFFER);
    awaitWarning(primary, ProblemCode.LOGIN_FAILED);
    standby.shell("sed -i 1d " + RULES);
    primary.ralePg("reload", "--all").require();
    standby.awaitNoProblem(ProblemCode.ACCESS_RULES_DIFFER);
    primary.awaitNoProblem(ProblemCode.LOGIN_FAILED);
  }

  /** Neither the database's name nor its default role may keep the rehearsal out. */
  @ClusterTest
  void missingLibraryOfCFunctionIsReportedOnStandby(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    primary.shell(
        """
        psql -Xq -v ON_ERROR_STOP=1 <<'END'
        create database "shop?";
        \\connect "shop?"
        alter database "shop?" set role = pg_signal_backend;
        create function needs_library() returns language_handler
          as '$libdir/plpgsql', 'plpgsql_call_handler' language c;
        update pg_proc set probin = '$libdir/uninstalled' where proname = 'needs_library';
        END
        """);
    primary.ralePg("reload", "--all").require();
    awaitWarning(standby, ProblemCode.LIBRARY_MISSING);
    primary.sql("drop database \"shop?\"");
    standby.awaitNoProblem(ProblemCode.LIBRARY_MISSING);
  }

  private static void awaitWarning(Server server, ProblemCode code) {
    server.awaitProblem(code);
    assertThat(server.ralePg("check", "--output", "json").json().get("diagnosis"))
        .map(problem ->
            Stream.of("code", "severity", "subject")
                .map(name -> problem.get(name).asString())
                .toList())
        .contains(List.of(code.word(), "warning", server.name()));
  }

  private static void assertReverted(Server server, String file, String edit) {
    assertThat(server.read(DATA + "/" + file)).doesNotContain(edit);
    assertThat(server.shell("cat " + REJECTED + "/*/" + file)).contains(edit);
  }

  private static void discardRejectedEdits(Server server) {
    awaitWarning(server, ProblemCode.CONFIGURATION_REVERTED);
    server.shell("rm -r " + REJECTED);
    server.awaitNoProblem(ProblemCode.CONFIGURATION_REVERTED);
  }
}
