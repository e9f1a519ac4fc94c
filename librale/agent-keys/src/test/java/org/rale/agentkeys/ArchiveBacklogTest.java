package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ArchiveBacklogTest {
  private static ArchiveBacklog read(String value) {
    return ArchiveBacklog.of(
        new ClusterState(
            Map.of("archive-backlog", StoredValue.read("archive-backlog", 1, value)), null));
  }

  @Test
  void version1RoundTripsAndNewerVersionIsIgnored() {
    String stored = "version=1 tl=3 begin=64 keep=32 lacks=16-48,80-";
    ArchiveBacklog backlog =
        new ArchiveBacklog(3, 64, 32, LsnRanges.ALL.minus(0, 16).minus(48, 80));

    assertThat(read(stored)).isEqualTo(backlog);
    assertThat(backlog.encode()).isEqualTo(stored);
    assertThat(read(stored.replace("version=1", "version=2"))).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "-", "1-2", "8-4,9-", "4-8,6-", "1-,2-", "$(id)-"})
  void malformedRangesCountAsNoBacklog(String ranges) {
    assertThat(read("version=1 tl=3 begin=0 keep=0 lacks=" + ranges)).isNull();
  }

  @Test
  void unarchivedWalRangesBeyondLimitAreMergedNotDropped() {
    LsnRanges lacking = LsnRanges.ALL;
    for (int hole = 1; hole < 1000; hole += 2) {
      lacking = lacking.minus(hole, hole + 1);
    }
    LsnRanges stored = read(new ArchiveBacklog(1, 0, 0, lacking).encode()).lacking();

    assertThat(stored.ranges()).hasSize(100);
    assertThat(lacking.minus(stored)).isEqualTo(LsnRanges.NONE);
  }
}
