package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.rale.raled.members.NodeReport;
import org.rale.raled.page.Finding.Level;
import org.rale.raled.page.RaleCluster.Member;

class RaleDiagnosisTest {
  private static final String ADD = "ralectrl ADD 1 node1 10.0.0.1 7400 7401";

  private static Member member(int id, String state) {
    boolean present = !state.isEmpty();
    String problem = state.equals("ok") ? "" : "the reason";
    return new Member(
        id, "node" + id, "10.0.0." + id, true, present, state, problem, 0, -1, -1, "");
  }

  /**
   * @param states of the nodes from 1 on; empty for an offline node
   */
  private static List<Finding> findings(int leader, long leaderKnownMs, String... states) {
    List<Member> members =
        IntStream.range(0, states.length).mapToObj(at -> member(at + 1, states[at])).toList();
    return RaleDiagnosis.of(
        new RaleCluster(leader, leaderKnownMs, 0, 0, 0, members),
        new NodeReport(
            Map.of("node_name", "node1", "state", states[0], "problem", "no quorum: a reason"),
            List.of()),
        true,
        ADD,
        /* founding= */ "",
        Set.of());
  }

  @Test
  void healthyClusterHasNoFindings() {
    assertThat(findings(1, 9_000, "ok", "ok", "ok")).isEmpty();
  }

  @Test
  void offlineNodeIsReportedWithTheRemainingFaultTolerance() {
    Finding three = findings(1, 9_000, "ok", "ok", "").get(0);
    assertThat(three.level()).isEqualTo(Level.WARNING);
    assertThat(three.what()).isEqualTo("node3 is offline");
    assertThat(three.advice()).contains("will stop if one more node fails", "(10.0.0.3)");
    assertThat(findings(1, 9_000, "ok", "ok", "ok", "ok", "").get(0).advice())
        .contains("can survive one more failure");
  }

  @Test
  void lossOfMajorityIsReportedAsBlockingWrites() {
    assertThat(findings(1, 9_000, "ok", "", "").get(0).advice())
        .startsWith(
            "The remaining nodes are not a majority. Unless that changes, nothing can be written.");
  }

  @Test
  void isolatedNodeReportsThatItsPeersAreDownOrItIsCutOff() {
    Finding finding = findings(-1, 9_000, "no_leader", "", "").get(0);
    assertThat(finding.level()).isEqualTo(Level.BROKEN);
    assertThat(finding.what()).isEqualTo("No leader: node1 reaches none of the other nodes");
    assertThat(finding.advice())
        .contains(
            "If they are down, nothing can be written", "If they are running, node1 is cut off")
        .contains("node2 (10.0.0.2) or node3 (10.0.0.3)");
    assertThat(findings(-1, 9_000, "no_leader", "no_leader", "", "", "").get(0).what())
        .isEqualTo("No leader: node1 reaches only 1 of the 4 other nodes");
  }

  @Test
  void missingLeaderIsWarningAtFirstAndBrokenIfItLasts() {
    assertThat(findings(-1, 300, "no_leader", "no_leader", "").get(0).level())
        .isEqualTo(Level.WARNING);
    Finding lasts = findings(-1, 9_000, "no_leader", "no_leader", "").get(0);
    assertThat(lasts.level()).isEqualTo(Level.BROKEN);
    assertThat(lasts.advice()).startsWith("No quorum: a reason.");
  }

  @Test
  void nodeWithoutClusterShowsTheAddCommand() {
    assertThat(findings(-1, 9_000, "no_cluster").get(0).steps().get(0).commands())
        .containsExactly(ADD);
  }

  @Test
  void unknownNodeStateIsReported() {
    assertThat(findings(1, 9_000, "ok", "out_of_paper", "ok").get(0).what())
        .isEqualTo("node2 is out of paper");
  }

  @Test
  void highMemoryUseIsAWarningAndAlmostExhaustedMemoryIsBroken() {
    assertThat(withMemory(850_000).level()).isEqualTo(Level.WARNING);
    assertThat(withMemory(850_000).advice()).isEqualTo("Give node 2 more heap.");
    assertThat(withMemory(999_000).level()).isEqualTo(Level.BROKEN);
  }

  private static Finding withMemory(long bytes) {
    Map<String, String> status =
        Map.of(
            "state",
            "ok",
            "memory_bytes",
            Long.toString(bytes),
            "memory_limit_bytes",
            "1000000",
            "memory_warning",
            "give node 2 more heap");
    RaleCluster cluster = new RaleCluster(1, 9_000, 0, 0, 0, List.of(member(1, "ok")));
    return RaleDiagnosis.of(
            cluster, new NodeReport(status, List.of()), true, ADD, /* founding= */ "", Set.of())
        .get(0);
  }

  @Test
  void secondClusterIsReportedByItsFounderAndByTheOriginalCluster() {
    assertThat(findings(-1, 300, "contested"))
        .extracting(Finding::what)
        .containsExactly("node1 is in a second cluster");
    RaleCluster cluster = new RaleCluster(1, 9_000, 0, 0, 0, List.of(member(1, "ok")));
    NodeReport own = new NodeReport(Map.of("state", "ok", "cluster_warning", "choose"), List.of());
    assertThat(RaleDiagnosis.of(cluster, own, true, ADD, /* founding= */ "", Set.of()).get(0))
        .isEqualTo(new Finding(Level.BROKEN, "Two clusters claim the same node", "Choose."));
  }

  @Test
  void problemOfAnotherNodeIsShownWithItsReason() {
    Finding finding = findings(1, 9_000, "ok", "disk_full", "ok").get(0);
    assertThat(finding.what()).isEqualTo("node2 can't write to its disk");
    assertThat(finding.advice()).isEqualTo("The reason.");
  }
}
