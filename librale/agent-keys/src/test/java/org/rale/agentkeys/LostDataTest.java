package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.diagnosis.Causes;
import org.rale.agentkeys.diagnosis.Diagnosis;

class LostDataTest {
  private static final Problem NO_SOURCE = Problem.of(ProblemCode.NO_CLONE_SOURCE, "no source");

  /** The last primary, pg1, and pg2 are both empty, and the cluster has backups. */
  private static ClusterState lost(String... changes) {
    Stream<String> keys =
        Stream.of(
            "system=7",
            "last=pg1",
            "last-backup=1800000000",
            "server/pg1=",
            "server/pg2=",
            "node/pg1=state=empty",
            "node/pg2=state=empty",
            States.says("pg2", NO_SOURCE));
    return States.of(Stream.concat(keys, Stream.of(changes)).toArray(String[]::new));
  }

  private static String remedies(ClusterState state) {
    return Causes.of(state, Diagnosis.of(state).problems(), StoreNodes.UNKNOWN).stream()
        .map(Cause::remedyText)
        .collect(Collectors.joining("\n"));
  }

  @Test
  void restoreIsNamedIfNoServerHasData() {
    assertThat(LostData.hint(lost(), "pg1"))
        .contains("mounts")
        .endsWith("run rale-pg restore --to latest");
  }

  @ParameterizedTest
  @ValueSource(strings = {"last-backup", "last-backup=0"})
  void noRestoreIsNamedWithoutBackups(String change) {
    assertThat(LostData.hint(lost(change), "pg1") + remedies(lost(change, "node/pg1")))
        .contains("Beginning afresh")
        .doesNotContainIgnoringCase("restore");
  }

  @Test
  void noRestoreIsNamedWhileARunningServerMayHaveData() {
    ClusterState state = lost("node/pg2=state=dead", "detail/node/pg2");

    assertThat(LostData.hint(state, "pg1")).contains("pg2").doesNotContain("restore");
    assertThat(LostData.withoutMissing(state)).isEmpty();
  }

  @Test
  void spoiledDataIsNoneUnlessItOnlyWaitsForAClone() {
    Problem pending = Problem.of(ProblemCode.REINIT_PENDING, "pending");
    String waits = Details.encode(new AgentStatus("any", NO_SOURCE, List.of(pending)));

    assertThat(LostData.hint(lost("node/pg2=state=dead"), "pg1")).contains("restore");
    assertThat(LostData.hint(lost("node/pg2=state=dead", "detail/node/pg2=" + waits), "pg1"))
        .doesNotContain("restore");
  }

  @Test
  void ownReportIsNotWaitedFor() {
    assertThat(LostData.hint(lost("node/pg1=state=dead"), "pg1")).startsWith("no server has");
    assertThat(LostData.hint(lost("node/pg2"), "pg2")).startsWith("no server has");
  }

  @Test
  void missingServerComesFirstAndMustBeForgottenBeforeARestore() {
    assertThat(LostData.hint(lost("node/pg2"), "pg1"))
        .startsWith("start pg2")
        .endsWith("run rale-pg forget --node pg2, then rale-pg restore --to latest");
  }

  @ParameterizedTest
  @ValueSource(strings = {"node/pg1", "restored=1"})
  void clusterThatWouldRefuseARestoreBeginsAfresh(String change) {
    assertThat(LostData.hint(lost(change), "pg2"))
        .contains("Beginning afresh", "bare machines")
        .doesNotContain("rale-pg restore");
  }

  @Test
  void configurationThatHasNoDatabaseToGoIntoNeedsNoRemedyOfItsOwn() {
    Problem unapplied = Problem.of(ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED, "no", "roll back");
    String details = Details.encode(new AgentStatus("any", NO_SOURCE, List.of(unapplied)));

    assertThat(remedies(lost("detail/node/pg2=" + details))).doesNotContain("roll back");
  }

  @Test
  void remedyForTheLostPrimaryGoesOnToTheBackups() {
    assertThat(remedies(lost("node/pg1"))).contains("Start the agent on pg1", "bare machines");
    assertThat(remedies(lost("node/pg1", "node/pg2"))).doesNotContain("bare machines");
  }
}
