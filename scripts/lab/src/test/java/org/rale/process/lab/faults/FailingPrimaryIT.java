package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;

/** PostgreSQL fails on a machine whose agent is well. */
class FailingPrimaryIT {
  @ClusterTest
  void primaryThatKeepsCrashingIsReplaced(PgCluster cluster) {
    Server former = cluster.primary();
    List<Server> standbys = cluster.standbys();
    Until.holds(
        "a standby has taken over",
        Duration.ofSeconds(90),
        () -> {
          // The WAL writer runs only after recovery has ended.
          Processes writer = former.processes("^postgres: .*walwriter");
          if (writer.isAlive()) {
            writer.trySignal("KILL");
          }
          return standbys.contains(cluster.primary());
        });
    assertThat(cluster.awaitHealthy()).isNotSameAs(former);
  }

  @ClusterTest
  void primaryWithFullDiskIsReplacedAndRejoinsAsStandbyOnceSpaceIsFreed(PgCluster cluster) {
    Server former = cluster.primary();
    Processes postgres = former.postgres();
    Fault full = former.disk().fill();
    assertThatThrownBy(() -> former.writeWal(128)).isInstanceOf(IllegalStateException.class);
    postgres.awaitExit();
    cluster.awaitNewPrimary(former);
    full.healAfter(PgCluster.TTL);
    assertThat(cluster.awaitHealthy()).isNotSameAs(former);
  }

  @ClusterTest
  void crashDuringMaintenanceIsNotRepairedUntilResume(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.ralePg("pause").require();
    StandardFault.KILL_POSTGRES.inject(cluster);

    Until.remains(
        "the primary is stopped and has the lock",
        PgCluster.TTL.plusSeconds(5),
        () -> !primary.postgres().isAlive() && cluster.primary() == primary);
    Result status = primary.ralePg("status");
    assertThat(status.output()).containsPattern("primary " + primary + ", .*maintenance");
    assertThat(status.exitCode()).isEqualTo(3);

    primary.ralePg("resume").require();
    cluster.awaitWrites();
  }
}
