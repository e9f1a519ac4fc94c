package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.lab.Alone;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** What must not disturb a primary with fast failover. */
@WithCluster(failover = "fast")
@Alone
class ShortLeaseIT {
  @ClusterTest
  void writesContinueWithoutStore(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Fault outage =
        Fault.all(cluster.machines().stream().map(each -> each.raled().suspend()).toList());
    cluster.awaitWritesAfter(PgCluster.TTL.multipliedBy(2));
    outage.heal();
    cluster.awaitWritesAfter(Duration.ofSeconds(3));
    assertWritesContinued(before);
  }

  @ClusterTest
  void writesContinueWhileEachAgentPausesAndEachRaledRestarts(PgCluster cluster) {
    Baseline before = cluster.baseline();
    for (Server server : cluster.servers()) {
      Fault pause = server.agent().suspend();
      cluster.awaitWritesAfter(Duration.ofSeconds(3));
      pause.heal();
      cluster.awaitWritesAfter(Duration.ofSeconds(1));
    }
    for (Machine machine : cluster.machines()) {
      machine.killRaled();
      cluster.recover();
    }
    assertWritesContinued(before);
  }

  @ClusterTest
  @WithCluster(failover = "fast", servers = 3)
  void writesContinueWhileOneOfTwoStandbysIsCutOff(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Server standby = cluster.standby();
    standby.link().cut();
    cluster.awaitWritesAfter(PgCluster.TTL.plusSeconds(3));
    assertThat(cluster.load().missingOn(standby)).isNotEmpty();
    assertWritesContinued(before);
  }

  private static void assertWritesContinued(Baseline since) {
    since.assertSamePrimary();
    assertThat(since.longestGap()).isLessThan(Duration.ofMillis(2500));
  }
}
