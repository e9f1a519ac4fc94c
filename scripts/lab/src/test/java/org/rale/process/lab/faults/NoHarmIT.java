package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Log;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/**
 * Something harmless resembles the evidence for one of the "Actions that can hurt" in
 * operate/FAILOVER.md, and the agent refrains. Other classes have the rest of that table:
 *
 * <ul>
 *   <li>freeze: {@link ShortLeaseIT#writesContinueWithoutStore}
 *   <li>kill: {@link ConnectionLimitIT#primaryWithoutFreeConnectionIsNotTakenForHung}, {@link
 *       AgentRestartIT#agentRestartsWhileCatalogLockBlocksLoginsNeitherCauseNorPreventFailover}
 *   <li>restart: {@link
 *       SessionHealthIT#blockedCommitFailingLoginsAndConnectionLimitAreReportedWithoutFailover}
 *   <li>drop a standby: {@link
 *       PauseToleranceIT#stallsWithinPauseToleranceCauseNoFailoverButCutOffPrimaryIsReplaced}
 *   <li>drop a slot: {@link WalRetentionIT#standbyCatchesUpAfterBulkLoadOverSlowLink}
 *   <li>clone: {@link MistakesIT#standbyThatCannotLogInIsNeitherStoppedNorCloned}
 * </ul>
 */
class NoHarmIT {
  /** Longer than the agent takes to act on the real thing. */
  private static final Duration OBSERVATION = Duration.ofSeconds(6);

  @ClusterTest
  void fullTablespaceIsReportedButCausesNoFailover(PgCluster cluster) {
    Server primary = cluster.primary();
    for (Server server : cluster.servers()) {
      server.shellAsRoot(
          "mount -t tmpfs -o X-mount.mkdir,size=%s,uid=postgres,mode=700 space /run/space"
              .formatted(server == primary ? "16m" : "64m"));
    }
    primary.sql("create tablespace space location '/run/space'");
    primary.sql("create table kept (i int) tablespace space");
    try (Session analyst = primary.connect("postgres")) {
      analyst.sql("create temporary table big (v text) tablespace space");
      assertThatThrownBy(() ->
              analyst.sql("insert into big select repeat('x', 1900) from generate_series(1, 2e4)"))
          .hasMessageContaining("No space left");
      primary.awaitProblem(ProblemCode.TABLESPACE_FULL);
      cluster.awaitWritesAfter(OBSERVATION);

      // A tablespace that has only temporary tables may be full by design.
      primary.sql("drop table kept", "checkpoint");
      primary.awaitNoProblem(ProblemCode.TABLESPACE_FULL);
      cluster.awaitWritesAfter(OBSERVATION);
    }
  }

  @ClusterTest
  @WithCluster(settings = "max_connections = 300")
  void manyIdleSessionsDoNotGetPostgresProcessesReniced(PgCluster cluster) {
    Server primary = cluster.primary();
    int count = Math.min(250, 40 * Runtime.getRuntime().availableProcessors());
    List<Session> idle = Stream.generate(() -> primary.connect("postgres")).limit(count).toList();
    cluster.awaitWritesAfter(OBSERVATION);
    assertThat(primary.shell("ps -o nice= -C postgres").lines().map(String::strip))
        .hasSizeGreaterThan(count)
        .containsOnly(primary.shell("nice"));
    idle.forEach(Session::close);
  }

  @ClusterTest
  void walReceiverOfStandbyWithSuspendedAgentIsNotDisconnected(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    String query =
        "select pid from pg_stat_replication where state = 'streaming' and application_name = '%s'"
            .formatted(standby);
    String former = primary.sql(query);
    Fault overload = standby.agent().suspend();
    standby.walReceiver().signal("TERM");
    Until.holds("it reconnects", () -> !List.of("", former).contains(primary.sql(query)));
    String sender = primary.sql(query);
    Until.remains("it streams", OBSERVATION, () -> primary.sql(query).equals(sender));
    assertThat(cluster.synchronousStandbys()).doesNotContain(standby);

    overload.heal();
    cluster.awaitHealthy();
    assertThat(primary.sql(query)).isEqualTo(sender);
    assertThat(primary.agentLog().count("was disconnected")).isZero();
  }

  @ClusterTest
  @WithCluster(failover = "fast", servers = 2)
  void standbyWithClosedPortDoesNotFreezeThePrimary(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    Fault moved = standby.link().closePort(Server.PORT);
    primary.awaitProblem(ProblemCode.FAST_FAILOVER_UNREACHABLE);
    Until.holds(
        "it is synchronous without fast failover",
        () -> cluster.store().state().term() == 0 && !cluster.synchronousStandbys().isEmpty());

    Log log = primary.agentLog().fromNow();
    Fault overload = primary.agent().suspend();
    cluster.awaitWritesAfter(Duration.ofSeconds(1));
    overload.heal();
    assertThat(log.count("frozen")).isZero();

    moved.heal();
    Until.holds("failover is fast again", () -> cluster.store().state().term() != 0);
  }

  @ClusterTest
  void standbyThatFailsToStartAfterSettingsChangeIsNotClonedAgain(PgCluster cluster) {
    Server standby = cluster.standby();
    cluster
        .primary()
        .sql(
            "select pg_replication_origin_create(i::text) from generate_series(1, 6) i",
            "select pg_replication_origin_advance(roname, '0/1') from pg_replication_origin");
    standby.awaitSql("select count(*) from pg_replication_origin_status", "6");
    String file = Server.DATA + "/postgresql.conf";
    String settings = standby.read(file);
    // Recovery fails on these origins, but a scratch cluster has none.
    standby.configure(
        standby.majorVersion() < 18
            ? "max_replication_slots = 5"
            : "max_active_replication_origins = 5");
    standby.postgres().kill().awaitExit();
    standby.awaitProblem(ProblemCode.START_FAILED);
    Until.remains("it keeps its data", OBSERVATION, () -> standby.cloneCount() == 0);
    assertThat(standby.awaitProblem(ProblemCode.TASK_FAILED).text()).contains("have changed");

    standby.write(file, settings);
    cluster.awaitHealthy();
    assertThat(standby.cloneCount()).isZero();
  }

  @ClusterTest
  void invalidConfigurationOnRunningStandbyIsReportedButNotReverted(PgCluster cluster) {
    Server standby = cluster.standby();
    String file = Server.DATA + "/postgresql.conf";
    String settings = standby.read(file);
    standby.configure("shared_preload_libraries = 'misspelled'");
    standby.awaitProblem(ProblemCode.CONFIGURATION_INVALID);
    Until.remains("the edit stays", OBSERVATION, () -> standby.read(file).contains("misspelled"));
    standby.write(file, settings);
  }

  @ClusterTest
  void queryThatBlocksReplayIsNotTerminatedWhileThePrimaryWorks(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    primary.sql("create table report (i int)");
    standby.awaitSql("select to_regclass('report') is not null", "t");
    Baseline before = cluster.baseline();
    try (Session reader = standby.connect("postgres")) {
      reader.sql("begin", "select * from report");
      primary.sql("truncate report");
      standby.awaitSql(
          "select wait_event_type from pg_stat_activity where backend_type = 'startup'", "Lock");
      cluster.awaitWritesAfter(OBSERVATION);
      assertThat(reader.sql("select 1")).isEqualTo("1");
    }
    before.assertUndisturbed();
  }

  @ClusterTest
  @Versions(oldestAndNewest = true)
  void formerPrimaryThatHasNotDivergedIsNotRewound(PgCluster cluster) {
    Server former = cluster.primary();
    Fault stop = former.stopAgent();
    cluster.awaitNewPrimary(former).writeWalSegments(2);
    stop.heal();
    cluster.awaitHealthy();
    assertThat(former.rewindCount() + former.cloneCount()).isZero();
  }
}
