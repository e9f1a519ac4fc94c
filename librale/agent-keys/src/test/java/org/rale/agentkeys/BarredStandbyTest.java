package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.Successors;

class BarredStandbyTest {
  /** As release 0.8 writes it. Never change this. */
  private static final String RECORD_OF_08 = "conn=db1:5432 tl=2 acknowledged=50331648 zone=east";

  @Test
  void recordOfRelease08IsReadWholeAndSaysNothingOfTheSorting() {
    KnownServer server = KnownServer.parse("pg1", RECORD_OF_08);

    assertThat(server)
        .isEqualTo(
            new KnownServer(
                "pg1",
                new Address("db1", 5432),
                "east",
                new Position(2, 50331648),
                Sorting.UNKNOWN));
    assertThat(server.encode()).isEqualTo(RECORD_OF_08);
    assertThat(KnownServer.parse("pg1", RECORD_OF_08 + " sorting=different").sorting())
        .isEqualTo(Sorting.DIFFERENT);
  }

  @Test
  void barredStandbyIsNamedAsTheReasonWhyThereIsNoFailover() {
    ClusterState state = States.healthy(States.STANDBY + " barred=1");

    assertThat(Successors.ready(state)).isEmpty();
    assertThat(Successors.canReplace(state, "pg1")).isFalse();
    assertThat(Diagnosis.of(state).problems())
        .extracting(Problem::message)
        .containsExactly("no standby could take over; pg2 sorts text differently from the primary");
  }

  @Test
  void barredStandbyIsNoProblemOfTheClusterWhileAnotherCanTakeOver() {
    ClusterState state =
        States.healthy(States.STANDBY.replace("pg2", "pg3").replace("db2", "db3") + " barred=1");

    assertThat(Successors.ready(state)).containsExactly("pg2");
    assertThat(Diagnosis.of(state).problems()).isEmpty();
  }
}
