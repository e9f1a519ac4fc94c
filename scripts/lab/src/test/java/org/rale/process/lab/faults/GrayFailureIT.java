package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.History;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.WithCluster;

/**
 * Disks and links fail while all processes run, or faults coincide: "Stalls" in
 * operate/FAILOVER.md.
 */
@WithCluster(failover = "fast", mode = "on")
class GrayFailureIT {
  /** A needless failover takes time to show. */
  private static final Duration OBSERVATION = Duration.ofSeconds(5);

  @ClusterTest
  void primaryWithHungDiskHandsOver(PgCluster cluster) {
    assertReplacesPrimary(cluster, StandardFault.DISK_HUNG);
  }

  @ClusterTest
  void primaryWithFullDiskHandsOver(PgCluster cluster) {
    assertReplacesPrimary(cluster, StandardFault.DISK_FULL);
  }

  @ClusterTest
  void primaryWithSlowDiskHandsOver(PgCluster cluster) {
    assertReplacesPrimary(cluster, StandardFault.DISK_SLOW);
  }

  @ClusterTest
  void primaryWithClosedPortHandsOver(PgCluster cluster) {
    assertReplacesPrimary(cluster, StandardFault.PORT_CLOSED);
  }

  @ClusterTest
  void failoverCompletesWhenStandbyCrashesJustAfterPrimaryIsLost(PgCluster cluster) {
    assertReplacesPrimary(cluster, StandardFault.LOST_THEN_KILLED);
  }

  @ClusterTest
  void primaryGoesOnWithoutLostStandby(PgCluster cluster) {
    assertDropsStandby(cluster, StandardFault.STANDBY_LOST);
  }

  @ClusterTest
  void primaryGoesOnWithoutStandbyThatIsCutOff(PgCluster cluster) {
    assertDropsStandby(cluster, StandardFault.STANDBY_CUT);
  }

  @ClusterTest
  @WithCluster(failover = "fast", mode = "on", servers = 2)
  void primaryGoesOnWithoutStandbyWithSlowDisk(PgCluster cluster) {
    assertDropsStandby(cluster, StandardFault.STANDBY_DISK_SLOW);
  }

  @ClusterTest
  void writesResumeWhileLinkBetweenServersIsCut(PgCluster cluster) {
    String sync = cluster.store().get("sync");
    Baseline before = cluster.baseline();
    StandardFault.LINK_CUT.inject(cluster);
    Until.holds("the synchronous standbys change", () -> !cluster.store().get("sync").equals(sync));
    cluster.awaitWritesAfter(OBSERVATION);
    assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
  }

  @ClusterTest
  void primaryKeepsItsSessionsThroughShortNetworkOutage(PgCluster cluster) {
    Baseline before = cluster.baseline();
    try (Session session = cluster.primary().connect("postgres")) {
      StandardFault.NETWORK_OUT.survive(cluster, OBSERVATION);
      before.assertSamePrimary();
      assertThat(session.sql("select 1")).isEqualTo("1");
    }
    assertThat(before.longestGap()).isGreaterThan(Duration.ofSeconds(2));
  }

  @ClusterTest
  void clusterReturnsAfterAllMachinesLosePower(PgCluster cluster) {
    List<String> starts = cluster.servers().stream().map(Server::startTime).toList();
    StandardFault.POWER_CUT.survive(cluster, Duration.ZERO);
    assertThat(cluster.servers()).map(Server::startTime).doesNotContainAnyElementsOf(starts);
  }

  private static void assertReplacesPrimary(PgCluster cluster, StandardFault fault) {
    Server former = cluster.primary();
    Baseline before = cluster.baseline();
    fault.inject(cluster);
    Server successor = cluster.awaitNewPrimary(former);
    assertThat(cluster.awaitWrites()).isSameAs(successor);
    assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
  }

  private static void assertDropsStandby(PgCluster cluster, StandardFault fault) {
    Server standby = cluster.standby();
    Baseline before = cluster.baseline();
    fault.inject(cluster);
    Until.holds(
        standby + " is no longer synchronous",
        () -> !cluster.synchronousStandbys().contains(standby));
    cluster.awaitWritesAfter(OBSERVATION);
    Until.holds("commits are fast again", () -> History.isBrisk(cluster.load().commits()));
    before.assertSamePrimary();
    assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
  }
}
