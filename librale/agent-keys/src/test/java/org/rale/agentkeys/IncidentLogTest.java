package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class IncidentLogTest {
  /** Version 1, as release 0.5 writes it. Never change this. */
  private static final String FIELDS =
      " kind=no_synchronous_standby at=1700000000000 ms=4200 server=pg1 tl=3"
          + " code=standby_unavailable cause=pg2~stopped~streaming";

  private static final Incident ALONE =
      new Incident(
          Incident.Kind.NO_SYNCHRONOUS_STANDBY,
          1_700_000_000_000L,
          4200,
          false,
          "pg1",
          3,
          new ChangeCause(ChangeCause.Code.STANDBY_UNAVAILABLE, "pg2 stopped streaming"));

  private static List<Incident> read(String... values) {
    return Incident.ordered(
        Stream.of(values).map(value -> new StoredValue(1, value)).toList(), null);
  }

  @Test
  void logWrapsAroundAfter100Incidents() {
    IncidentLog log = IncidentLog.of(States.healthy("incidents=version=1 count=100" + FIELDS));
    assertThat(log.end(Update.NONE, ALONE).changes())
        .extracting(change -> change.path() + ": " + change.value())
        .containsExactly("incidents: version=1 count=101", "incident/0: version=1" + FIELDS);
  }

  @Test
  void duplicateAndUnknownRecordsAreSkipped() {
    assertThat(
            read(
                "version=1" + FIELDS,
                "version=1" + FIELDS,
                "version=2 at=5" + FIELDS,
                "version=1 kind=later at=6" + FIELDS,
                "nonsense"))
        .containsExactly(ALONE);
  }

  @Test
  void unclosedNoSyncStandbyIncidentIsOngoingOnlyWhileStandbyIsMissing() {
    String open = "incidents=version=1 count=0" + FIELDS;
    assertThat(IncidentLog.unfinished(States.healthy(open, "sync=pg1 -")).ongoing()).isTrue();
    assertThat(IncidentLog.unfinished(States.healthy(open))).isEqualTo(ALONE.lasting(Text.UNKNOWN));
  }
}
