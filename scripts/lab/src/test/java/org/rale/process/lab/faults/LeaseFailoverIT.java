package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.rale.process.Until;
import org.rale.process.lab.Alone;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.WithCluster;

/** The faults whose outcome depends most on the lock's deadline, with {@code failover = lease}. */
@WithCluster(failover = "lease")
class LeaseFailoverIT {
  @ClusterTest
  void primaryThatIsCutOffIsFencedAndReplaced(PgCluster cluster) {
    new LostPrimaryIT().primaryThatIsCutOffIsFencedAndReplaced(cluster);
  }

  @ClusterTest
  void guardFencesPrimaryWhoseAgentHangs(PgCluster cluster) {
    new SuspensionIT().guardFencesPrimaryWhoseAgentHangs(cluster);
  }

  @ClusterTest
  @Alone
  void agentFencesInTimeWhileStoreAndGuardHang(PgCluster cluster) {
    new SuspensionIT().agentFencesInTimeWhileStoreAndGuardHang(cluster);
  }

  @ClusterTest
  void primaryIsRestartedInPlaceUnlessItKeepsCrashing(PgCluster cluster) {
    Server primary = cluster.primary();
    assertThat(StandardFault.KILL_POSTGRES.survive(cluster, Duration.ZERO)).isSameAs(primary);
    new FailingPrimaryIT().primaryThatKeepsCrashingIsReplaced(cluster);
  }

  @ClusterTest
  @WithCluster(failover = "lease", mode = "on", servers = 3)
  void secondStandbyReplacesKilledSynchronousStandbyAndIsPromotedOnFailover(PgCluster cluster) {
    Server primary = cluster.primary();
    Server other = cluster.standbys().get(1);
    StandardFault.KILL_STANDBY.inject(cluster);
    Until.holds(
        other + " is synchronous", () -> cluster.synchronousStandbys().equals(List.of(other)));
    primary.killAgentAndPostgres();
    assertThat(cluster.awaitNewPrimary(primary)).isSameAs(other);
  }
}
