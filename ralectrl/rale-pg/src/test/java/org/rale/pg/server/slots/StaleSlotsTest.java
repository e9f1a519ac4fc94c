package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.StoredValue;

final class StaleSlotsTest {
  @ParameterizedTest
  @CsvSource({
    "pg2, pg2, 10, 3, true",
    "pg2, pg2, 10, 2, false",
    "pg1, pg1, 10, 3, false",
    "pg2, pg1, 10, 3, false",
    "pg2, pg2, 30, 3, false"
  })
  void withoutAStreamOnlyATimelineThatAnotherPrimaryHasReportedCounts(
      String reporter, String holder, long lockedAt, long timeline, boolean follows) {
    ClusterState cluster =
        new ClusterState(
            new TreeMap<>(
                Map.of(
                    "last",
                    new StoredValue(lockedAt, holder),
                    "position",
                    new StoredValue(20, "3 9000"),
                    ClusterState.SERVER + reporter,
                    new StoredValue(20, "conn=db:5432"))),
            null);

    assertThat(StaleSlots.isSuccessorsTimeline(timeline, "pg1", cluster)).isEqualTo(follows);
  }
}
