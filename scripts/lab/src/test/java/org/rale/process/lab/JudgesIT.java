package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.process.Until;

/** The judges notice what they are there for. */
@Tag("laboratory")
@org.junit.jupiter.api.Timeout(900)
class JudgesIT {
  @Test
  void harnessDetectsKilledSessionDisconnectedStandbyAndLostCommit() {
    try (PgCluster cluster = new PgCluster(ClusterSpec.fromProperties())) {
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
  void harnessDetectsTwoWritableServersAfterManualPromotion() {
    try (PgCluster cluster = new PgCluster(ClusterSpec.fromProperties())) {
      cluster.start();
      Server standby = cluster.standby();
      standby.agent().and(standby.guard()).suspend();
      standby.sql("select pg_promote()");
      Until.holds("the judges object", () -> cluster.violations().contains("two writable servers"));
      assertThatThrownBy(cluster::judge).hasMessageContaining("two writable servers");
    }
  }

  @Test
  void harnessDetectsSplitBrainWhenFencingIsPatchedOut(@TempDir Path scratch) throws IOException {
    assertVerdictAfterCut(ProductCanary.NO_FENCE, scratch, "two writable servers");
  }

  @Test
  void harnessDetectsLostCommitsWhenSynchronousWaitIsPatchedOut(@TempDir Path scratch)
      throws IOException {
    assumeTrue(ClusterSpec.fromProperties().isSynchronous(), "mode off has no such wait");
    assertVerdictAfterCut(ProductCanary.NO_SYNCHRONOUS_WAIT, scratch, "lost commits");
  }

  /** LostPrimaryIT shows that the unpatched product survives this fault. */
  private static void assertVerdictAfterCut(ProductCanary canary, Path scratch, String verdict)
      throws IOException {
    try (PgCluster cluster = new PgCluster(ClusterSpec.fromProperties())) {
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
