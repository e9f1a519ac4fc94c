package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.agentkeys.ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED;
import static org.rale.process.lab.Server.DATA;

import org.rale.agentkeys.ConfigurationReport;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** The command rale-pg config. */
class SharedConfigurationIT {
  @ClusterTest
  @WithCluster(agentSettings = "shared_configuration = off")
  void faultyChangesAreRefusedAndDryRunChangesNothing(PgCluster cluster) {
    Server primary = cluster.primary();
    assertThat(config(primary, "set work_mem=8MB --yes").requireExit(1)).contains("not enabled on");
    cluster.servers().forEach(server -> server.configureAgent("shared_configuration = on"));
    primary.ralePg("reload", "--all").require();
    config(primary, "import --yes --force").require();

    assertThat(error(primary, "set wrok_mem=8MB", 1)).contains("wrok_mem");
    assertThat(error(primary, "set shared_preload_libraries=misspelled", 1)).contains("misspelled");
    assertThat(error(primary, "apply - <<<$'[pg_hba.conf]\\nlocal all all reject'", 1))
        .contains("could not log in");
    assertThat(error(primary, "apply - <<<$'[pg_hba.conf]\\nlocal all all scram-sha-256'", 1))
        .contains("could not log in");
    assertThat(error(primary, "set max_wal_senders=1", 1))
        .contains("max_wal_senders = " + cluster.servers().size());
    assertThat(error(primary, "set max_replication_slots=0", 1)).contains("replication slots");
    assertThat(error(primary, "set port=1", 2)).contains("can't be shared");
    config(primary, "set work_mem=9MB --dry-run").require();
    assertEverywhere(cluster, "work_mem", "4MB");
  }

  @ClusterTest
  void configSetReportsOverridesByAlterSystemRoleOrDatabase(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    // Only the lines below an existing block override it.
    config(primary, "set work_mem=5MB --yes").require();
    standby.sql("alter system set work_mem = '6MB'");
    standby.configure("temp_buffers = 9MB", "app.secret = hunter2");
    assertThat(
            config(primary, "set work_mem=8MB temp_buffers=7MB app.secret=other --yes").require())
        .contains(
            "work_mem is overridden on " + standby + ", where '6MB' from ALTER SYSTEM is in force",
            "'9MB' from its own configuration",
            "app.secret is overridden");
    assertThat(cluster.store().get(ConfigurationReport.path(standby.name())))
        .doesNotContain("hunter2");
    assertThat(primary.sql("show work_mem")).isEqualTo("8MB");
    assertThat(standby.sql("show work_mem")).isEqualTo("6MB");

    primary.sql("alter role all set jit = on", "alter database template1 set geqo = on");
    assertThat(config(primary, "set geqo=off --yes").require())
        .contains("geqo (for database template1)");
    assertThat(config(primary, "set jit=off ssl=true --yes").require())
        .contains("'on' from ALTER ROLE ALL")
        .doesNotContain("ssl is overridden");
    assertThat(error(primary, "set jit=off ssl=off", 1)).contains(primary + ": ssl");
    config(primary, "set ssl=off --yes --force").require();
  }

  @ClusterTest
  @WithCluster(servers = 2)
  void readOnlyClusterWithFewSendersRestartsAndSwitchesOver(PgCluster cluster) {
    Server primary = cluster.primary();
    String readOnly = "default_transaction_read_only";
    cluster.expectDisruption("the cluster is read-only");
    assertThat(
            config(
                    primary,
                    "set " + readOnly + "=on max_wal_senders=2 --yes --restart --switchover")
                .require())
        .contains("the cluster is read-only", "warning: with max_wal_senders = 2");
    assertEverywhere(cluster, readOnly, "on");
    assertEverywhere(cluster, "max_wal_senders", "2");
    primary.ralePg("reload", "--all").require();

    config(primary, "reset " + readOnly + " --yes").require();
    assertThat(cluster.awaitWrites()).isNotSameAs(primary);
  }

  @ClusterTest
  void maxLocksPerTransactionIsRaisedByRestartAndLoweredWithSwitchover(PgCluster cluster) {
    Server primary = cluster.primary();
    String name = "max_locks_per_transaction";
    String byDefault = primary.sql("show " + name);
    assertThat(config(primary, "set " + name + "=180 --yes").require())
        .contains(cluster.standby() + ": a restart is pending");
    assertEverywhere(cluster, name, byDefault);

    cluster.expectDisruption("restarts");
    config(primary, "set " + name + "=190 --yes --restart").require();
    assertEverywhere(cluster, name, "190");
    config(primary, "reset " + name + " --yes --restart --switchover").require();
    assertEverywhere(cluster, name, byDefault);
    assertThat(cluster.awaitHealthy()).isNotSameAs(primary);
  }

  @ClusterTest
  void stoppedStandbyGetsConfigEditOnReturnAndRollbackUndoesItEverywhere(PgCluster cluster) {
    Server primary = cluster.primary();
    Server absent = cluster.standby();
    String guestRules = "select count(*) from pg_hba_file_rules where user_name = '{guest}'";
    config(primary, "import --yes --force").require();
    Fault stop = absent.stopAgent();
    primary.write("edit.sed", "1a work_mem = 8MB\n/^.pg_hba/a host all guest 10.0.0.0/8 reject\n");
    assertThat(primary.shell("EDITOR='sed -i -f edit.sed' " + command(primary, "edit --yes")))
        .contains(absent + ": gets it");
    stop.heal();
    absent.awaitSql("show work_mem", "8MB");
    assertThat(absent.sql(guestRules)).isEqualTo("1");

    absent.configure("work_mem = 6MB");
    Until.holds(
        "the override is reported",
        () -> cluster.store().get(ConfigurationReport.path(absent.name())).contains("work_mem"));
    assertThat(absent.ralePg("status").require())
        .containsPattern(absent + ": local overrides.*work_mem");
    absent.shell("sed -i '$d' " + DATA + "/postgresql.conf");

    assertThat(config(primary, "rollback --yes --output json").require())
        .contains("\"changed\":true");
    assertEverywhere(cluster, "work_mem", "4MB");
    assertThat(absent.sql(guestRules)).isEqualTo("0");
    assertThat(config(primary, "history").require()).contains("\n  - work_mem = '8MB'");

    config(primary, "rollback 0 --yes").require();
    cluster.servers().forEach(server -> server.configureAgent("shared_configuration = off"));
    primary.ralePg("reload", "--all").require();
    cluster.load().startApplication(cluster.jdbcUrl()).awaitCommit();
  }

  @ClusterTest
  @WithCluster(servers = 2)
  void rulesAreSharedFromTheStartAndAnEditedBlockWaitsForItsAdministrator(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    String file = DATA + "/pg_hba.conf";
    String guest = "'hostssl app guest 10.0.0.0/24 md5'";
    config(primary, "add-rule --yes " + guest).require();
    assertThat(config(primary, "add-rule --yes " + guest).require())
        .contains("nothing was changed");
    primary.append(DATA + "/pg_ident.conf", "jobs root app");
    assertThat(error(primary, "add-rule 'local app app peer map=jobs'", 1))
        .contains(standby + ": ", "pg_ident.conf");
    primary.shell("sed -i '$d' " + DATA + "/pg_ident.conf");

    standby.shell("sed -i -e '/^#/d' -e s/guest/visitor/ " + file);
    String edited = standby.read(file);
    assertThat(standby.awaitProblem(SHARED_CONFIGURATION_NOT_APPLIED).hint())
        .contains("config import-rules", "config discard-edits " + standby, "config unshare-rules");
    assertThat(error(primary, "remove-rule " + guest, 1)).contains(standby + ": ");
    standby.stopAgent().heal();
    cluster.awaitHealthy();
    config(primary, "set work_mem=5MB --yes").require();
    assertThat(standby.read(file)).isEqualTo(edited);

    config(standby, "import-rules --yes").require();
    assertThat(primary.read(file)).contains("visitor").doesNotContain("guest");
    standby.write(file, "local all all peer\n");
    config(primary, "discard-edits --yes " + standby).require();
    assertThat(standby.read(file)).contains("visitor", "replication " + Server.REPLICATION_USER);
    cluster.store().awaitNoProblem(SHARED_CONFIGURATION_NOT_APPLIED);
  }

  @ClusterTest
  @WithCluster(servers = 2)
  void administratorNeedsNoTlsWhileTheLocalRaledAnswers(PgCluster cluster) {
    Server standby = cluster.standby();
    standby.shell(
        """
        mkdir -p .config/rale; ln -s %s .config/rale/raled.conf
        echo none >broken.crt
        sed "s|^rale_ca_file.*|rale_ca_file = $PWD/broken.crt|" %s >broken.conf
        """
            .formatted(Machine.RALED_CONF, Server.AGENT_CONF));
    String program = "'" + standby.release().script("postgresql/rale-pg") + "' --config ";
    standby.shell(program + "broken.conf config set work_mem=7MB --yes");
    assertEverywhere(cluster, "work_mem", "7MB");

    Fault pause = standby.raled().suspend();
    assertThat(standby.shell(program + Server.AGENT_CONF + " config show")).contains("7MB");
    pause.heal();
  }

  private static String command(Server server, String arguments) {
    return "'%s' --config %s config --raled-config %s %s"
        .formatted(
            server.release().script("postgresql/rale-pg"),
            Server.AGENT_CONF,
            Machine.RALED_CONF,
            arguments);
  }

  /** The arguments are read by a shell. */
  private static Result config(Server server, String arguments) {
    return server.run("bash", "-c", command(server, arguments));
  }

  /** Returns only the reason for a refusal, because the other output repeats the change. */
  private static String error(Server server, String arguments, int exitCode) {
    Result result = config(server, arguments + " --yes --output json 2>/dev/null");
    result.requireExit(exitCode);
    return result.json().get("error").asString();
  }

  private static void assertEverywhere(PgCluster cluster, String name, String value) {
    for (Server server : cluster.servers()) {
      assertThat(server.sql("show " + name)).as(name + " on " + server).isEqualTo(value);
    }
  }
}
