package org.rale.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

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
}
