package org.rale.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the premises of the advice to remove a member or to found a cluster. */
class MembershipAdviceTest {
  @Test
  void fourthVoterIsOfferedForRemovalOnlyIfAllAreOnline() {
    assertThat(new StoreDiagnosis(SampleStore.of("", "", "", "")).voters().toString())
        .contains("REMOVE one");
    assertThat(
            new StoreDiagnosis(SampleStore.of("", "", "", SampleStore.OFFLINE)).voters().toString())
        .contains("Add a node")
        .doesNotContain("REMOVE");
  }

  @Test
  void nodeThatAClusterHasCalledIsNotToldToFoundOne() {
    Cluster called = SampleStore.of("state=no_cluster,called_by=2,problem=Rejoin.");
    assertThat(new StoreDiagnosis(called).nodes().toString())
        .contains("Rejoin.")
        .doesNotContain("new cluster");
  }

  private static final String NO_LEADER = "state=no_leader,leader_id=-1";

  private static List<Finding> findings(String... nodes) {
    return new StoreDiagnosis(SampleStore.of(nodes)).nodes();
  }

  @Test
  void nodesThatARestoreHasLeftBehindAreToldToFollowAndNotToReviveTheirCluster() {
    assertThat(findings(SampleStore.OFFLINE, SampleStore.LEFT, NO_LEADER).toString())
        .contains(
            "n2 runs in another cluster: it is in c2",
            "If cluster c2, in which n2 runs, was restored or forced on purpose, run on n1, n3:",
            "run on n1:",
            "run on n3:",
            "raled --rejoin --replace --server 10.0.0.2:7401 --exit-when-done")
        .doesNotContain("Start n", "cut off", "n2 does not answer");
  }

  @Test
  void onlyANodeThatRunsIsToldToStopBeforeItFollows() {
    String told = findings(SampleStore.OFFLINE, SampleStore.LEFT, NO_LEADER).toString();
    assertThat(told)
        .contains("run on n1:, commands=[raled --rejoin", "run on n3:, commands=[systemctl stop");
  }

  @Test
  void clusterThatHasAMajorityIsNotGivenUpForTheOneOfAMemberThatHasLeft() {
    for (String others : List.of("", NO_LEADER)) {
      assertThat(findings(others, SampleStore.LEFT, others).toString())
          .contains("n2 runs in another cluster", "Choose one of the clusters")
          .doesNotContain("--replace", "Start n2", "REMOVE");
    }
  }
}
