package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Position;
import org.rale.pg.host.WalDirectory;

final class LineageTest {
  private static final long SEGMENT = 16 << 20;

  /** Timeline 3 leaves timeline 2 within segment 5. */
  private static final String HISTORY = "1\t0/1000000\n\n2\t0/5000100\n";

  private final Catalog.Backup beforeFork = backup(3);
  private final Catalog.Backup afterFork = backup(6);

  @Test
  void backupOfAnAbandonedBranchIsNotChosen() {
    assertThat(lineage().latest(Instant.MAX)).contains(beforeFork);
  }

  @Test
  void backupThatEndsAfterTheTargetIsNotChosen() {
    assertThat(lineage().latest(beforeFork.ended().minusMillis(1))).isEmpty();
  }

  @Test
  void timelineSwitchIsNotReportedAsAGapInArchivedWal() {
    Lineage lineage = lineage(name(2, 3), name(2, 4), name(3, 5), name(2, 9));
    assertThat(lineage.gapAfter(beforeFork)).isEmpty();
    assertThat(lineage.reach(beforeFork)).isEqualTo(0x6000000);
  }

  @Test
  void segmentOfTheOldTimelineDoesNotFillAGapInTheNewOne() {
    assertThat(lineage(name(2, 3), name(2, 4), name(2, 5), name(3, 6)).gapAfter(beforeFork))
        .contains(name(3, 5));
  }

  @Test
  void backupWhoseOwnWalIsMissingHasNoRecoveryPoint() {
    assertThat(lineage().gapAfter(beforeFork)).contains(name(2, 3));
    assertThat(lineage(name(2, 4)).reach(beforeFork)).isLessThan(beforeFork.end().lsn());
  }

  @Test
  void parentsSegmentServesUpToTheFork() {
    assertThat(lineage(name(2, 3), name(2, 4), name(2, 5)).reach(beforeFork)).isEqualTo(0x5000100);
  }

  @Test
  void restoreToBeforeAFailoverAbandonsTheLaterBackupsOfBothTimelines() {
    Lineage lineage =
        new Lineage(
            4, "2\t0/9000000\n3\t0/5000100\n", SEGMENT, List.of(beforeFork, afterFork), List.of());
    assertThat(lineage.backups()).containsExactly(beforeFork);
  }

  @Test
  void backupThatEndsAtTheForkLeadsToTheNewTimeline() {
    Lineage lineage = new Lineage(3, "2\t0/300012C\n", SEGMENT, List.of(beforeFork), List.of());

    assertThat(lineage.backups()).containsExactly(beforeFork);
  }

  @Test
  void parentsWalServesOnlyAsFarAsItWasArchived() {
    assertThat(lineage(name(2, 3), name(2, 4)).reach(beforeFork)).isEqualTo(0x5000000);
  }

  @Test
  void parentsSegmentThatBeginsAtTheForkServesNothing() {
    assertThat(after("2\t0/5000000\n", name(2, 4), name(2, 5)).fileAt(0x5000000)).isEmpty();
  }

  @Test
  void latestAncestorServesASegmentWithTwoForks() {
    String history = "1\t0/5000080\n2\t0/5000100\n";

    assertThat(after(history, name(1, 5), name(2, 5)).fileAt(0x5000000)).contains(name(2, 5));
    assertThat(after(history, name(2, 5), name(1, 5)).fileAt(0x5000000)).contains(name(2, 5));
  }

  @Test
  void archiveBeginsWithItsFirstWholeSegment() {
    assertThat(lineage(name(2, 3), name(3, 6)).firstSegment()).isEqualTo(3 * SEGMENT);
    assertThat(lineage(name(2, 5)).firstSegment()).isZero();
  }

  private static Lineage after(String history, String... archived) {
    return new Lineage(
        3, history, SEGMENT, List.of(), ArchiveModel.runs(List.of(archived), SEGMENT));
  }

  private Lineage lineage(String... archived) {
    return new Lineage(
        3,
        HISTORY,
        SEGMENT,
        List.of(beforeFork, afterFork),
        ArchiveModel.runs(List.of(archived), SEGMENT));
  }

  private static String name(long timeline, long segment) {
    return WalDirectory.segmentAt(timeline, segment * SEGMENT, SEGMENT);
  }

  private static Catalog.Backup backup(long segment) {
    Instant time = Instant.ofEpochSecond(segment);
    return new Catalog.Backup(
        "b" + segment,
        "full",
        new Catalog.Database(1, "7", "15"),
        time,
        time,
        segment * SEGMENT + 40,
        new Position(2, segment * SEGMENT + 300),
        OptionalLong.of(SEGMENT),
        0,
        Map.of(),
        false);
  }

  @Test
  void gapBeforeAForkShowsWithoutASegmentOfTheNewTimeline() {
    assertThat(lineage(name(2, 3), name(2, 5)).gapAfter(beforeFork)).contains(name(2, 4));
  }
}
