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

  /** LostPrimaryIT shows that the unpatched product survives this fault. */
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
