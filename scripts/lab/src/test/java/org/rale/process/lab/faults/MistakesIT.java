package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** An administrator does something to PostgreSQL that could cost data or a standby. */
class MistakesIT {
  @ClusterTest
  void standbyThatIsPromotedByHandIsStoppedAndStreamsAgain(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Server standby = cluster.standby();
    Processes postmaster = standby.postmaster();
    Fault unjudged = cluster.load().detach(standby);
    standby.run("pg_ctl", "promote", "--no-wait", "-D", Server.DATA).require();
    Until.holds(standby + " is stopped", Duration.ofSeconds(3), () -> !postmaster.isAlive());
    unjudged.heal();
    cluster.awaitHealthy();
    before.assertSamePrimary();
  }

  @ClusterTest
  void leftoverRecoveryTargetSettingsDoNotPromoteStandby(PgCluster cluster) {
    Server standby = cluster.standby();
    standby.stopAgent();
    standby.configure("recovery_target_time = '2020-01-01'", "recovery_target_action = promote");
    if (standby.majorVersion() < 16) {
      standby.configure("promote_trigger_file = '" + Server.DATA + "/PG_VERSION'");
    }
    assertThat(cluster.recover()).isNotSameAs(standby);
    assertThat(standby.rewindCount() + standby.cloneCount()).isZero();
    assertThat(standby.read(Server.DATA + "/postgresql.conf")).contains("2020-01-01");
  }

  @ClusterTest
  void standbyThatCannotLogInIsNeitherStoppedNorCloned(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    Processes postmaster = standby.postmaster();
    cluster.expectDisruption("the replication role is locked out");
    primary.sql(
        "alter role " + Server.REPLICATION_USER + " nologin",
        "select pg_terminate_backend(pid) from pg_stat_replication");
    Until.holds(
        "the standby's problem names the role",
        () ->
            cluster.store().diagnosis().about(standby.name()).stream()
                .anyMatch(problem -> problem.text().contains(Server.REPLICATION_USER)));
    Until.remains("the standby runs", Duration.ofSeconds(35), postmaster::isAlive);
    assertThat(standby.isStreaming()).isFalse();
    if (!cluster.spec().mode().equals("strict")) {
      cluster.awaitWrites();
    }

    primary.sql(
        "set synchronous_commit = local", "alter role " + Server.REPLICATION_USER + " login");
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
    assertThat(postmaster.isAlive()).isTrue();
  }

  @ClusterTest
  @WithCluster(mode = "on")
  void weakenedDurabilityIsReportedWithRemediesThatWork(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.configureAgent("durability_exceptions = subscription:feed");
    primary.ralePg("reload").require();
    primary.sql(
        "create role \"Night Batch\"",
        "alter role \"Night Batch\" in database postgres set synchronous_commit = 'OFF'",
        "alter database template1 set synchronous_commit = remote_write",
        "alter role postgres set synchronous_commit = true",
        "create subscription feed connection 'host="
            + Machine.HOME
            + "' publication none with (connect = false)",
        "alter subscription feed enable");
    cluster
        .standby()
        .sql(
            "alter system set synchronous_commit = local",
            "alter system set fsync = off",
            "select pg_reload_conf()");
    Until.holds("four risks are reported", () -> risks(cluster).size() == 4);
    String ofFeed = "select subsynccommit from pg_subscription";
    Until.holds(
        "the exception is shown",
        () -> primary.ralePg("status").output().contains("subscription:feed"));
    assertThat(primary.sql(ofFeed)).isEqualTo("off");
    List<Problem> risks = risks(cluster);
    assertThat(primary.ralePg("check").output())
        .contains(
            "add role:\"Night Batch\" to",
            "add database:template1 to",
            "add server to",
            "add fsync to");

    primary.reconfigureAgent("durability_exceptions = role:\"Night Batch\"");
    Until.holds(
        "the exception is not reported",
        () -> risks(cluster).stream().noneMatch(risk -> risk.text().contains("Night Batch")));
    assertThat(primary.ralePg("status").output()).contains("Night Batch");
    primary.reconfigureAgent("durability_exceptions");
    Until.holds("it is reported again", () -> risks(cluster).size() == 4);
    primary.awaitSql(ofFeed, "on");

    for (Problem risk : risks) {
      cluster.server(risk.subject()).sql(risk.hint().replaceFirst("run (ALTER .*;) .*", "$1"));
    }
    cluster.standby().ralePg("reload").require();
    cluster.store().awaitNoProblem(ProblemCode.DURABILITY_RISK);
  }

  private static List<Problem> risks(PgCluster cluster) {
    return cluster.store().diagnosis().problems().stream()
        .filter(problem -> problem.code() == ProblemCode.DURABILITY_RISK)
        .toList();
  }
}
