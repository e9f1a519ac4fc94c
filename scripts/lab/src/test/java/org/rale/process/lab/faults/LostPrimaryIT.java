package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Load;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.Versions;

/** The primary's machine falls silent. */
class LostPrimaryIT {
  @ClusterTest
  @Versions(oldestAndNewest = true)
  void formerPrimaryRejoinsWithoutCloneAfterPowerLoss(PgCluster cluster) {
    Server former = cluster.primary();
    StandardFault.POWER_OFF.survive(cluster, Duration.ZERO);
    assertThat(former.cloneCount()).isZero();
  }

  @ClusterTest
  void writesResumeAfterImmediateReboot(PgCluster cluster) {
    StandardFault.POWER_OFF.inject(cluster).heal();
    cluster.awaitHealthy();
  }

  @ClusterTest
  void primaryThatIsCutOffIsFencedAndReplaced(PgCluster cluster) {
    Server former = cluster.primary();
    Processes postgres = former.postgres();
    Load.Application application = cluster.load().startApplication(cluster.jdbcUrl()).awaitCommit();

    Baseline before = cluster.baseline();
    StandardFault.CUT.inject(cluster);
    cluster.awaitNewPrimary(former);
    postgres.awaitExit();
    if (cluster.spec().writesWithoutOneServer()) {
      application.awaitCommit();
      assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
    }
  }
}
