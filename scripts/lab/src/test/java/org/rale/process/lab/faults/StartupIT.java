package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Machine.SHARED;
import static org.rale.process.lab.Server.DATA;

import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;

/** What an agent may find in its data directory when it starts. */
class StartupIT {
  private static final String MAY_REWIND =
      "select has_function_privilege('%s', 'pg_read_binary_file(text)', 'execute')"
          .formatted(Server.REPLICATION_USER);

  @ClusterTest
  void reusedProcessIdInLockFilesDoesNotPreventStart(PgCluster cluster) {
    Server former = cluster.primary();
    Processes postgres = former.postgres();
    Fault crash = former.killAgentAndPostgres();
    postgres.awaitExit();
    Job unrelated = former.start("sleep", "infinity");
    former.shell(
        "sed -i '1s/.*/%d/' %s/postmaster.pid /run/postgresql/.s.PGSQL.*.lock"
            .formatted(unrelated.pid(), DATA));
    crash.heal();
    cluster.awaitHealthy();
    assertThat(unrelated.isRunning()).isTrue();
    assertThat(former.cloneCount()).isZero();
  }

  @ClusterTest
  void agentRefusesServerStartedByHandOrByDebian(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Server standby = cluster.standby();
    standby.stopAgent();
    standby.run("pg_ctl", "-D", DATA, "-l", standby.logs() + "/by-hand.log", "start").require();
    assertThat(standby.ralePg("run").requireExit(1))
        .contains("pg_ctl -D " + DATA + " -m fast stop");
    // This fails if the agent has stopped the server.
    standby.run("pg_ctl", "-D", DATA, "-m", "fast", "stop").require();

    String debian = "/etc/postgresql/" + standby.majorVersion() + "/main";
    // The mount keeps these files from the other machines.
    standby.shellAsRoot(
        """
        mount -t tmpfs -o mode=755 lab /etc/postgresql
        mkdir -p %1$s
        echo "data_directory = '%2$s'" >%1$s/postgresql.conf
        echo auto >%1$s/start.conf
        """
            .formatted(debian, DATA));
    String remedy = "echo disabled >" + debian + "/start.conf";
    assertThat(standby.ralePg("run").requireExit(1)).contains(remedy);
    standby.shellAsRoot(remedy);
    cluster.recover();
    before.assertPrimaryKeptWriting();
  }

  /** The agents begin with an empty store, as if they had been configured by hand. */
  @ClusterTest
  void withEmptyStoreExistingDatabaseBecomesPrimaryDespiteRecoveryTargetAndIsCloned(
      PgCluster cluster) {
    assertThat(cluster.primary().sql("show server_encoding")).isEqualTo("UTF8");
    assertThat(cluster.primary().sql(MAY_REWIND)).isEqualTo("t");
    Server owner = cluster.standby();
    exportAndErase(cluster);
    owner.shell(
        """
        initdb -k -D %1$s
        cp %2$s/pg_hba.conf %1$s
        postgres --single -c exit_on_error=on -D %1$s postgres <<END
        create role root superuser login
        create role %3$s replication login
        create table load (id bigint primary key)
        copy load from '%2$s/rows'
        create table earlier as select 42 as answer
        END
        """
            .formatted(DATA, SHARED, Server.REPLICATION_USER));
    // A restore may leave these settings, which would promote a server without the lock.
    owner.configure("recovery_target_time = '2020-01-01'", "recovery_target_action = promote");
    if (owner.majorVersion() < 16) {
      owner.configure("promote_trigger_file = '" + SHARED + "/rows'");
    }

    owner.startAgent();
    cluster.servers().forEach(Server::startAgent);
    assertThat(cluster.awaitHealthy()).isSameAs(owner);
    assertThat(cluster.servers())
        .allMatch(server -> server.yields("select answer from earlier", "42"));
    owner.awaitSql(MAY_REWIND, "t");

    Fault crash = owner.killAgentAndPostgres();
    cluster.awaitNewPrimary(owner);
    crash.heal();
  }

  /** Leaves only the access rules, and the rows that the verdict will look for. */
  private static void exportAndErase(PgCluster cluster) {
    Server primary = cluster.primary();
    cluster.standbys().forEach(Server::stopAgent);
    primary.stopAgent();
    primary.shell(
        """
        cp %1$s/pg_hba.conf %2$s
        rm -f %1$s/standby.signal
        postgres --single -c exit_on_error=on -D %1$s postgres <<<"copy load to '%2$s/rows'"
        """
            .formatted(DATA, SHARED));
    for (Server server : cluster.servers()) {
      server.shell("rm -rf %1$s %1$s.* %2$s/*".formatted(DATA, Server.STATE));
    }
    cluster.store().deleteAll();
    assertThat(cluster.store().get("system")).isEmpty();
  }
}
