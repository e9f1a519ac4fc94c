package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.diagnosis.SampleStore.OFFLINE;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.Cause;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.Finding;
import org.rale.diagnosis.SampleStore;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.members.NodeReport;
import org.rale.replica.ClusterView;
import org.rale.wire.Identity;

class StoreFindingsTest {
  private static final String NO_LEADER = "state=no_leader,leader_id=-1";

  /** Passes the answers through {@link RaleCluster}, as the page of that node does. */
  private static Cluster seenBy(int id, Cluster cluster, Integer... late) {
    Map<Integer, NodeReport> reports = new HashMap<>();
    cluster.nodes().stream()
        .filter(ExaminedNode::answers)
        .forEach(node -> reports.put(node.id(), new NodeReport(node.status(), node.members())));
    List.of(late).forEach(reports::remove);
    List<Member> members =
        cluster.nodes().stream()
            .map(ExaminedNode::member)
            .map(each -> new Member(each.id(), each.name(), each.host(), 7400, 7401, 1, true))
            .toList();
    ClusterView view =
        new ClusterView(new Identity(7, id, id), new Membership(members), List.of(), -1, 1);
    return RaleCluster.of(view, reports.remove(id), reports, other -> Optional.empty(), index -> 0)
        .examined();
  }

  private static List<Finding> findings(String... nodes) {
    return StoreFindings.of(seenBy(1, SampleStore.of(nodes)), true, Set.of());
  }

  @ParameterizedTest
  @MethodSource("org.rale.diagnosis.SampleStore#all")
  void remedyIsTheSameAsDoctors(SampleStore sample) {
    List<Finding> findings = StoreFindings.of(seenBy(1, sample.cluster()), true, Set.of(""));
    assertThat(findings)
        .extracting(each -> each.level() + ": " + each.headline())
        .containsExactly(sample.page());
    Cause shown =
        new Cause(Cause.Kind.STORE_NODE, "", List.of(), findings.get(0).remedy(), List.of(), "");
    assertThat(shown.remedyText()).isEqualTo(sample.remedy());
  }

  @Test
  void healthyClusterHasNoFindingsEvenIfAnAnswerIsLate() {
    assertThat(findings("", "", "")).isEmpty();
    assertThat(StoreFindings.of(seenBy(2, SampleStore.of("", "", ""), 1), true, Set.of()))
        .isEmpty();
  }

  @Test
  void offlineNodesAreReportedTogetherWithTheRemainingFaultTolerance() {
    assertThat(findings("", "", OFFLINE).get(0).message()).contains("stop if one more node fails");
    assertThat(findings("", "", "", "", OFFLINE).get(0).message()).contains("survive one more");
    Finding both = findings("", OFFLINE, OFFLINE).get(0);
    assertThat(both.headline()).isEqualTo("n2 and n3 are offline");
    assertThat(both.message()).startsWith("The remaining nodes are not a majority.");
  }

  @Test
  void offlineDatabaseServerIsLeftToTheFindingOnPostgres() {
    assertThat(StoreFindings.of(SampleStore.of("", "", OFFLINE), true, Set.of("n3"))).isEmpty();
  }

  @Test
  void primaryIsNotSaidToBeGoneWithoutAMajority() {
    Cluster cluster = seenBy(2, SampleStore.of(NO_LEADER, NO_LEADER, OFFLINE, OFFLINE, OFFLINE));
    Finding finding = StoreFindings.of(cluster, true, Set.of()).get(0);
    assertThat(finding.headline()).isEqualTo("No leader: n2 reaches only 1 of the 4 other nodes");
    assertThat(finding.message())
        .contains("no PostgreSQL server can be promoted", "keeps running")
        .doesNotContain("no primary");
    assertThat(StoreFindings.of(cluster, false, Set.of()).get(0).message())
        .isEqualTo("If they are down, nothing can be written.");
  }

  @Test
  void problemOfAnotherNodeIsShownAsASentence() {
    Finding finding = findings("", "state=disk_full,problem=the reason", "").get(0);
    assertThat(finding.headline()).isEqualTo("n2 can't write to its disk");
    assertThat(finding.remedy()).containsExactly(Cause.Step.of("The reason."));
  }

  @Test
  void nodeThatIsOutOfServiceDoesNotJudgeTheOthers() {
    assertThat(findings("state=superseded", "", OFFLINE))
        .extracting(Finding::headline)
        .containsExactly("This machine has a superseded copy of n1");
  }
}
