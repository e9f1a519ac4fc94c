package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.Versions;

/** Planned changes of the primary. They lose nothing, even in mode off. */
@Versions(oldestAndNewest = true)
class SwitchoverIT {
  @ClusterTest
  void switchoverMovesPrimaryToAnyStandbyOrToNamedOne(PgCluster cluster) {
    Server first = cluster.primary();
    Baseline before = cluster.baseline();
    Server second = StandardFault.SWITCHOVER.survive(cluster, Duration.ZERO);
    assertThat(second).isNotSameAs(first);

    second.ralePg("switchover", "--to", first.name()).require();
    assertThat(cluster.awaitHealthy()).isSameAs(first);
    assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
    assertThat(cluster.load().missingOn(first)).isEmpty();
    assertThat(first.cloneCount() + second.cloneCount()).isZero();
  }
}
