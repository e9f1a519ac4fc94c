package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Locale;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Job;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;

/** Other programs receive WAL, and must not be taken for standbys. */
class ForeignReceiverIT {
  @ClusterTest
  void pgReceivewalStaysAsynchronousAndDoesNotPreventSwitchover(PgCluster cluster) {
    Server primary = cluster.primary();
    receiveWal(primary, "pg_receivewal");
    receiveWal(primary, "two * words");
    if (cluster.spec().isSynchronous()) {
      cluster.standbys().forEach(Server::killAgentAndPostgres);
      cluster.awaitAlone();
      assertThat(
              primary.sql(
                  "select sync_state from pg_stat_replication where application_name in"
                      + " ('pg_receivewal', 'two * words')"))
          .isEqualTo("async\nasync");
      cluster.recover();
    }
    assertThat(StandardFault.SWITCHOVER.survive(cluster, Duration.ZERO)).isNotSameAs(primary);
  }

  @ClusterTest
  void unmanagedCopyOfStandbyIsAsynchronousAndIsDisconnectedIfItUsesItsName(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    assertThat(standby.read(Server.DATA + "/postmaster.opts"))
        .as("the options that a snapshot would have")
        .doesNotContain("cluster_name");
    String genuine = primary.sql(sender("pid", standby.name()));
    standby.shell(
        """
        pg_basebackup -N -D copy -c fast
        echo "primary_slot_name = ''" >>copy/postgresql.auto.conf
        pg_ctl start -D copy -l $LOGS_DIRECTORY/copy.log -o "-h '' -k $HOME/copy"
        """);
    primary.awaitSql(sender("sync_state", "walreceiver"), "async");

    cluster.expectDisruption("the copy takes the standby's name");
    String alias = standby.name().toUpperCase(Locale.ROOT);
    standby.append(
        Machine.HOME + "/copy/postgresql.auto.conf",
        "primary_conninfo = '%s application_name=%s'"
            .formatted(standby.replicationConninfo(primary), alias));
    standby.shell("pg_ctl reload -D copy");
    assertThat(primary.awaitProblem(ProblemCode.UNKNOWN_WAL_RECEIVER).text())
        .contains("under the name " + standby);
    primary.awaitSql(sender("pid", alias), "");
    Until.holds(
        "the key sync omits the name", () -> !cluster.synchronousStandbys().contains(standby));
    assertThat(primary.sql(sender("pid", standby.name()))).isEqualTo(genuine);
    standby.shell("pg_ctl stop -D copy -m immediate");
  }

  /** Starts a pg_receivewal that confirms all WAL at once, and waits until it streams. */
  static Job receiveWal(Server primary, String name) {
    Job receiver =
        primary.start(
            "pg_receivewal",
            "--synchronous",
            "--no-loop",
            "-D",
            primary.shell("mktemp -d"),
            "-d",
            primary.replicationConninfo(primary) + " application_name='" + name + "'");
    primary.awaitSql(sender("state", name), "streaming");
    return receiver;
  }

  private static String sender(String column, String name) {
    return "select %s from pg_stat_replication where application_name = '%s'"
        .formatted(column, name);
  }
}
