package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.clusterdb.Samples.CLUSTER;
import static org.rale.clusterdb.Samples.NODE;

import java.io.IOException;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.dstore.DStore;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.wire.Identity;

final class RevisionGapTest {
  private static final long NOW = Instant.parse("2027-01-01T00:00:00Z").toEpochMilli();
  private static final Member SELF = new Member(NODE, "node7", "10.0.0.7", 7400, 7401, 0, false);

  private final VirtualStorage storage = new VirtualStorage(new Random(1));

  private static NewCluster.Source backup(long index, long term) {
    DStore table = new DStore();
    table.skip(index);
    return new NewCluster.Source(
        new Identity(CLUSTER, 0, 0), index, term, term, Membership.NONE, table);
  }

  private long restored(long index, long nowMs) {
    RevisionGap.Skipped skipped = RevisionGap.skip(backup(index, 3), storage, nowMs);
    assertThat(skipped.byClock()).isTrue();
    return skipped.source().index();
  }

  /** Clusters that were restored by earlier releases rely on these numbers. */
  @Test
  void S_28_clockCountsHalfAMillionRevisionsASecondSince2025() {
    assertThat(restored(40, NOW)).isEqualTo(730 * 86_400 * 500_000L + 1);
    assertThat(restored(40, Instant.parse("2082-01-01T00:00:00Z").toEpochMilli()))
        .isLessThan(1_000_000_000_000_000L);
  }

  @Test
  void S_28_backupOfARestoredClusterDoesNotRepeatWhenItIsRestoredTwice() {
    long backup = restored(40, NOW) + 1_000;
    assertThat(restored(backup, NOW + 2_000))
        .isGreaterThan(restored(backup, NOW + 1_000) + 400_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1970-01-01T00:00:00Z", "2026-01-01T00:00:00Z", "2200-01-01T00:00:00Z"})
  void S_28_wrongClockGivesAMarginAboveTheReplacedFile(String time) throws IOException {
    long reached = restored(40, NOW);
    NewCluster.write(storage, backup(reached, 20), SELF, new Random(2));

    RevisionGap.Skipped skipped =
        RevisionGap.skip(backup(40, 3), storage, Instant.parse(time).toEpochMilli());

    assertThat(skipped.byClock()).isFalse();
    assertThat(skipped.source().index()).isEqualTo(reached + 1_000_000_001);
    assertThat(skipped.source().currentTerm()).isEqualTo(21);
  }

  @Test
  void unreadableFileDoesNotPreventARestore() throws IOException {
    storage.open(Layout.FILE, true).close();
    assertThat(restored(40, NOW)).isGreaterThan(40);
  }
}
