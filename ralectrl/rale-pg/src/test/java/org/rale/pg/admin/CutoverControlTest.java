package org.rale.pg.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoredValue;
import org.rale.client.output.Failure;

final class CutoverControlTest {
  private static final String STANDBY = States.STANDBY;
  private static final String CUTOVER = "cutover=version=1 node=pg1 kind=restore ";
  private static final ClusterState PLANNED = state();

  @ParameterizedTest
  @CsvSource({
    "RESTORE, BESIDE, " + CUTOVER + "id=b phase=finished, has been made",
    "RESTORE, BESIDE, " + CUTOVER + "id=b phase=stopping, stopped for another",
    "RESTORE, BESIDE, pause=1, maintenance",
    "RESTORE, BESIDE, restored=1, is changing",
    "RESTORE, BESIDE, switchover=pg2, is changing",
    "RESTORE, BESIDE, handover=pg2, is changing",
    "RESTORE, BESIDE, node/pg1, is not running",
    "RESTORE, BESIDE, last=pg2, have changed",
    "RESTORE, BESIDE, node/pg3=state=replica, have changed",
    "RESTORE, BESIDE, system=72, have changed",
    "RESTORE, BESIDE, timeline=4, have changed",
    "UPGRADE, BESIDE, node/pg2=state=replica, does not stream",
    "RESTORE, IN_PLACE_WITH_STANDBY, sync=pg1 -, since the plan",
    "RESTORE, IN_PLACE_WITH_STANDBY, primary, since the plan",
    "RESTORE, IN_PLACE_WITH_STANDBY, node/pg2=state=replica tl=2 lsn=50331648, since" + " the plan"
  })
  void databaseIsNotStoppedIfTheClusterHasChangedSinceThePlan(
      Cutover.Kind kind, Cutover.Method method, String change, String reason) throws Failure {
    var cutover =
        new Cutover("c", kind, Cutover.Phase.STOPPING, "pg1", "71", "", false, method, "");
    CutoverControl.requireAsPlanned(PLANNED, state(CUTOVER + "id=a phase=finished"), cutover, 3);
    CutoverControl.requireAsPlanned(PLANNED, state(CUTOVER + "id=b phase=canceled"), cutover, 3);

    assertThatThrownBy(() -> CutoverControl.requireAsPlanned(PLANNED, state(change), cutover, 3))
        .hasMessageContaining(reason);
  }

  @Test
  void nothingIsOverwrittenIfThePrimaryHasTakenTheLockAgain() {
    Map<String, StoredValue> keys =
        new HashMap<>(
            Map.of(
                "primary",
                new StoredValue(7, "pg1 i 3"),
                "last",
                new StoredValue(7, "pg1"),
                "node/pg1",
                new StoredValue(7, "state=primary")));
    ClusterState planned = new ClusterState(Map.copyOf(keys), null);
    keys.put("last", new StoredValue(8, "pg1"));
    var cutover =
        new Cutover(
            "c",
            Cutover.Kind.RESTORE,
            Cutover.Phase.STOPPING,
            "pg1",
            "",
            "",
            false,
            Cutover.Method.IN_PLACE,
            "");

    assertThatThrownBy(() ->
            CutoverControl.requireAsPlanned(planned, new ClusterState(keys, null), cutover, 0))
        .hasMessageContaining("since the plan");
  }

  @Test
  void onlyAStandbyThatCouldTakeOverIsAWayBack() throws Failure {
    assertThat(CutoverControl.termsInPlace(PLANNED, null).alone()).isFalse();
    for (String change : List.of("node/pg2", "sync=pg1 -", "primary")) {
      assertThat(CutoverControl.termsInPlace(state(change), null).alone()).as(change).isTrue();
    }
    ClusterState oneMayLead =
        state("sync=pg1 any1(pg2,pg3) term=1", STANDBY.replace("pg2", "pg3") + " lead=off");
    assertThat(CutoverControl.termsInPlace(oneMayLead, null).alone()).isTrue();
    assertThatThrownBy(() -> CutoverControl.termsInPlace(state("node/pg2=state=replica"), null))
        .hasMessageContaining("no standby streams");
  }

  private static ClusterState state(String... changes) {
    Stream<String> keys =
        Stream.of(
            "last=pg1",
            "system=71",
            "timeline=3",
            States.PRIMARY,
            STANDBY,
            CUTOVER + "id=a phase=committed");
    return States.healthy(Stream.concat(keys, Stream.of(changes)).toArray(String[]::new));
  }
}
