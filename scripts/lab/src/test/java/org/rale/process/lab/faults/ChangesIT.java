package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.WithCluster;

/**
 * An administrator changes something, rightly or not, and then the primary is lost. The cluster
 * must become whole again, without help unless check has named the cause. The links lead to the
 * reports of other projects on which a change is modelled.
 */
@WithCluster(failover = "fast", limitSeconds = 900)
class ChangesIT {
  private static final String ROLE = Server.REPLICATION_USER;

  @ClusterTest
  void failoverSurvivesChangesToRolesAndDatabases(PgCluster cluster) {
    // github.com/patroni/patroni/issues/3685
    new Change(cluster)
        .sql("revoke execute on function pg_ls_dir(text, boolean, boolean) from " + ROLE)
        .survive();
    // github.com/patroni/patroni/issues/2581
    new Change(cluster)
        .sql("alter role " + ROLE + " nologin")
        .undoneBy("alter role " + ROLE + " login")
        .surviveWithRepair(ProblemCode.LOGIN_FAILED);
    new Change(cluster)
        .sql("alter role " + ROLE + " set statement_timeout = 1")
        .sql("alter role " + ROLE + " set idle_session_timeout = 1")
        .undoneBy("alter role " + ROLE + " reset all")
        .survive();
    new Change(cluster)
        .sql("alter role " + ROLE + " set default_transaction_read_only = on")
        .undoneBy("alter role " + ROLE + " reset all")
        .survive();
    new Change(cluster)
        .sql("create view public.pg_stat_archiver as select")
        .sql("alter database postgres set search_path = public, pg_catalog")
        .undoneBy("drop view public.pg_stat_archiver; alter database postgres reset all")
        .survive();
    new Change(cluster).sql("create database added").undoneBy("drop database added").survive();
  }

  @ClusterTest
  void failoverSurvivesChangesToFiles(PgCluster cluster) {
    // github.com/patroni/patroni/issues/781
    new Change(cluster).shellOnAll("mkfifo extra").surviveWithRepair(ProblemCode.FILE_UNREADABLE);
    // github.com/patroni/patroni/issues/1826
    new Change(cluster).shellOnAll("chmod 777 .").survive();
    new Change(cluster).shell("touch standby.signal").survive();
    new Change(cluster).shellOnAll("sed -i 's/$/\\r/' postgresql.conf pg_hba.conf").survive();
    new Change(cluster)
        .shell("install -m 000 /dev/null extra")
        .surviveWithRepair(ProblemCode.FILE_UNREADABLE);

    // github.com/patroni/patroni/issues/542
    Server former = cluster.awaitHealthy();
    long clones = former.cloneCount();
    former.shell("mv " + Server.DATA + "/base " + Server.VOLUME + "/removed");
    Fault crash = former.killAgentAndPostgres();
    // The guard may create standby.signal during the first attempt.
    Until.holds("the data are removed", () -> former.run("rm", "-r", Server.DATA).succeeded());
    cluster.awaitNewPrimary(former);
    crash.heal();
    cluster.awaitHealthy();
    assertThat(former.cloneCount()).isGreaterThan(clones);
  }

  @ClusterTest
  void failoverSurvivesChangesToReplication(PgCluster cluster) {
    // github.com/apecloud/kubeblocks-addons/issues/3171
    Change recycling =
        new Change(cluster).configure("wal_keep_size = 0").sql("select pg_reload_conf()");
    cluster.primary().awaitSql("show wal_keep_size", "0");
    cluster.primary().writeWalSegments(4);
    recycling.survive();

    // github.com/patroni/patroni/issues/2254
    Change backup = new Change(cluster);
    try (Session session = cluster.primary().connect("postgres")) {
      session.sql(
          cluster.primary().majorVersion() == 14
              ? "select pg_start_backup('b', true)"
              : "select pg_backup_start('b', true)");
      backup.survive();
    }

    // github.com/patroni/patroni/issues/1691
    new Change(cluster)
        .sqlOnStandby("select pg_wal_replay_pause()")
        .survive(ProblemCode.REPLAY_PAUSED);

    new Change(cluster)
        .sql("select pg_create_physical_replication_slot('forgotten', true)")
        .survive();

    Change dropping = new Change(cluster);
    cluster
        .standby()
        .awaitSql(
            "select count(pg_drop_replication_slot(slot_name)) > 0 from pg_replication_slots", "t");
    dropping.survive();

    new Change(cluster).sqlOnStandby("alter system reset all").survive();
  }

  @ClusterTest
  void failoverSurvivesChangesToSettings(PgCluster cluster) {
    // github.com/patroni/patroni/issues/2569
    new Change(cluster)
        .configure("recovery_target = 'immediate'", "recovery_target_action = pause")
        .survive();

    // github.com/patroni/patroni/issues/1747
    new Change(cluster).configure("restore_command = 'sleep 2; false'").survive();
    new Change(cluster).configure("synchronous_standby_names = '*'").survive();
    new Change(cluster)
        .configure("port = 1", "listen_addresses = ''", "hot_standby = off", "wal_log_hints = off")
        .survive();

    Change connections =
        new Change(cluster).shell("echo 'max_connections = 120' >>postgresql.conf");
    cluster.primary().ralePg("restart").require();
    cluster.servers().forEach(server -> server.awaitSql("show max_connections", "120"));
    connections.survive();

    new Change(cluster).configure("logging_collector = on", "log_destination = 'csvlog'").survive();
  }

  @ClusterTest
  void failoverSurvivesInvalidConfigurationThatCheckReports(PgCluster cluster) {
    ProblemCode invalid = ProblemCode.CONFIGURATION_INVALID;
    // The agent overrides the names of the other files for TLS.
    new Change(cluster).configure("ssl_crl_file = 'missing.crl'").survive(invalid);
    new Change(cluster).configure("wal_level = minimal", "max_wal_senders = 0").survive(invalid);
    new Change(cluster).configure("include 'missing.conf'").survive(invalid);
    new Change(cluster).shell(": >pg_hba.conf").survive(invalid);
  }

  /** One change to a healthy cluster. It is made on the primary unless a method says otherwise. */
  private static final class Change {
    private final PgCluster cluster;
    private final Server primary;
    private String undo = "select";

    Change(PgCluster cluster) {
      this.cluster = cluster;
      primary = cluster.awaitHealthy();
      shellOnAll("cp postgresql.conf pg_hba.conf /dev/shm");
    }

    Change sql(String statement) {
      cluster.note(statement);
      primary.sql(statement);
      return this;
    }

    Change sqlOnStandby(String statement) {
      cluster.note(statement);
      cluster.standby().sql(statement);
      return this;
    }

    Change undoneBy(String statement) {
      undo = statement;
      return this;
    }

    Change shell(String script) {
      primary.shell("cd " + Server.DATA + "; " + script);
      return this;
    }

    Change shellOnAll(String script) {
      cluster.servers().forEach(server -> server.shell("cd " + Server.DATA + "; " + script));
      return this;
    }

    /** Appends to postgresql.conf of every server. */
    Change configure(String... lines) {
      cluster.servers().forEach(server -> server.configure(lines));
      return this;
    }

    /** The change alone must leave the cluster healthy. */
    void survive() {
      for (Server server : cluster.servers()) {
        String loaded = server.sql("select pg_conf_load_time()");
        server.agent().signal("HUP");
        server.awaitSql("select pg_conf_load_time() > '" + loaded + "'", "t");
      }
      assertThat(cluster.awaitHealthy()).isSameAs(primary);
      failOver().heal();
      undo(cluster.awaitHealthy());
    }

    void survive(ProblemCode reported) {
      reload();
      cluster.store().awaitProblem(reported);
      failOver().heal();
      undo(cluster.awaitHealthy());
      cluster.store().awaitNoProblem(reported);
    }

    /** The former primary need not return until the reported cause is removed. */
    void surviveWithRepair(ProblemCode reported) {
      reload();
      cluster.store().awaitProblem(reported);
      Fault crash = failOver();
      undo(cluster.primary());
      crash.heal();
      cluster.awaitHealthy();
      cluster.store().awaitNoProblem(reported);
    }

    /** Skips an agent that is down. */
    private void reload() {
      cluster.servers().forEach(server -> server.agent().trySignal("HUP"));
    }

    private Fault failOver() {
      Fault crash = primary.killAgentAndPostgres();
      cluster.awaitNewPrimary(primary);
      return crash;
    }

    private void undo(Server successor) {
      shellOnAll(
          "cp /dev/shm/{postgresql,pg_hba}.conf .; rm -rf extra ../data.rejected; chmod 700 .");
      // In mode strict, there may be no standby to wait for yet.
      successor.sql("set synchronous_commit = local", undo);
      reload();
    }
  }
}
