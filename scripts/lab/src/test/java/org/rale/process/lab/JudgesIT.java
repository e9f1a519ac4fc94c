package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.process.Until;

/** The judges notice what they are there for. */
@WithCluster
@org.junit.jupiter.api.Timeout(900)
class JudgesIT {
  @Test
  void harnessDetectsKilledSessionDisconnectedStandbyAndLostCommit(ClusterSpec spec) {
    try (PgCluster cluster = new PgCluster(spec)) {
      cluster.start();
      Server primary = cluster.primary();
      primary.sql(
          "select pg_terminate_backend(pid) from pg_stat_activity where application_name ="
              + " 'lab-judge'");
      assertThatThrownBy(cluster::judge).hasMessageContaining("killed sessions");

      primary.sql("select pg_terminate_backend(pid) from pg_stat_replication");
      assertThatThrownBy(cluster::judge).hasMessageContaining("dropped standby");

      cluster.expectDisruption("a row is deleted");
      primary.sql("delete from load where id = " + cluster.load().history.commits().get(0).id());
      assertThatThrownBy(cluster::judge).hasMessageContaining("lost commits");
    }
  }

  @Test
  void harnessDetectsTwoWritableServersAfterManualPromotion(ClusterSpec spec) {
    try (PgCluster cluster = new PgCluster(spec)) {
      cluster.start();
      Server standby = cluster.standby();
      standby.agent().and(standby.guard()).suspend();
      standby.sql("select pg_promote()");
      Until.holds("the judges object", () -> cluster.violations().contains("two writable servers"));
      assertThatThrownBy(cluster::judge).hasMessageContaining("two writable servers");
    }
  }

  @Test
  void harnessDetectsStrayRowsAndStrayInitFork(ClusterSpec spec) {
    try (PgCluster cluster = new PgCluster(spec)) {
      cluster.start();
      Users users = new Users(cluster);
      Server primary = cluster.primary();
      Server standby = cluster.standby();
      primary.sql(
          "create table rows_2_at_1 as select generate_series(1, 2) id",
          "create table former as select generate_series(1, 500) id",
          "checkpoint");
      users.requireNoStrayFiles();

      String stray = Machine.SHARED + "/stray";
      primary.run("cp", fileOf("former", primary), stray).require();
      Fault absence = standby.stopAgent();
      // The first page stays, and the others keep their places, on which their checksums depend.
      standby.shell(
          "dd bs=8k skip=1 seek=1 if=%s of=%s; touch %s_init"
              .formatted(stray, fileOf("rows_2_at_1", primary), fileOf("former", primary)));
      absence.heal();
      cluster.awaitHealthy();
      assertThatThrownBy(users::requireNoStrayFiles)
          .hasMessageContainingAll(
              "on " + standby, "rows_2_at_1 has 276 rows", "former is logged, but has an init");
    }
  }

  @Test
  void harnessDetectsLoginThatSwitchoverChangesWithoutWarning(ClusterSpec spec) {
    Database database = Database.choose(0, "only,own-access-rule", spec.postgresql());
    try (PgCluster cluster = new PgCluster(spec.with(database))) {
      cluster.start(server -> server.configureAgent("accepted_warnings = access_rules_differ"));
      UnequalServers unequal = new UnequalServers(cluster);
      unequal.begin();
      assertThatThrownBy(() -> unequal.judge(Duration.ofSeconds(10)))
          .hasMessageContainingAll("although check said only", "guest is rejected");
    }
  }

  /** With fast failover, the short lease would still stop the primary. */
  @Test
  @WithCluster(failover = "lease")
  void harnessDetectsSplitBrainWhenFencingIsPatchedOut(ClusterSpec spec, @TempDir Path scratch)
      throws IOException {
    assertVerdictAfterCut(spec, ProductCanary.NO_FENCE, scratch, "two writable servers");
  }

  @Test
  void harnessDetectsLostCommitsWhenSynchronousWaitIsPatchedOut(
      ClusterSpec spec, @TempDir Path scratch) throws IOException {
    assumeTrue(spec.isSynchronous(), "mode off has no such wait");
    assertVerdictAfterCut(spec, ProductCanary.NO_SYNCHRONOUS_WAIT, scratch, "lost commits");
  }

  private static String fileOf(String table, Server server) {
    return Server.DATA + "/" + server.sql("select pg_relation_filepath('" + table + "')");
  }

  /** LostPrimaryIT and LeaseFailoverIT show that the unpatched product survives this fault. */
  private static void assertVerdictAfterCut(
      ClusterSpec spec, ProductCanary canary, Path scratch, String verdict) throws IOException {
    try (PgCluster cluster = new PgCluster(spec)) {
      canary.start(cluster, scratch);
      // A primary that happened to be frozen at the cut would commit nothing more.
      Server former = cluster.awaitWritesAfter(Duration.ofSeconds(3));
      Fault cut = StandardFault.CUT.inject(cluster);
      cluster.awaitNewPrimary(former);
      cut.healAfter(Duration.ofSeconds(2));
      assertThatThrownBy(cluster::judge).hasMessageContaining(verdict);
    }
  }
}
