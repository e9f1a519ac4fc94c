package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.clusterdb.Samples.CLUSTER;
import static org.rale.clusterdb.Samples.NODE;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.dstore.DStore;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Outcome;
import org.rale.dstore.Step;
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

  private NewCluster.Source withoutClock(NewCluster.Source source) {
    return RevisionGap.skip(source, storage, 0).source();
  }

  private void replacedFile(DiskTask... tasks) throws IOException, ClusterDbException {
    try (ClusterDb db = ClusterDb.open(storage, NODE, new Random(2)).db()) {
      db.perform(Samples.join());
      for (DiskTask task : tasks) {
        db.perform(task);
      }
    }
  }

  private static Step.Branch readAt(long revision) {
    return new Step.Branch(List.of(new Step.Read(KeyRange.of(Bytes.utf8("k")), 1, revision)));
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
  void S_28_marginBeginsAboveTheLastLogEntryOfTheReplacedFile() throws Exception {
    replacedFile(Samples.write(2, 90, 1));
    assertThat(withoutClock(backup(40, 3)).index()).isEqualTo(90 + 1_000_000_001);
  }

  /** Another node may have kept and committed the entries that this one has cut. */
  @Test
  void S_28_entriesThatWereCutFromTheReplacedLogStillCount() throws Exception {
    replacedFile(Samples.write(2, 90, 1), Samples.vote(2, NODE), Samples.write(50, 50, 2));
    assertThat(withoutClock(backup(40, 3)).index()).isEqualTo(90 + 1_000_000_001);
  }

  @Test
  void S_28_backupThatIsAheadOfTheReplacedFileDecides() throws Exception {
    replacedFile(Samples.write(2, 30, 1), Samples.vote(2, NODE));
    NewCluster.Source source = withoutClock(backup(40, 3));
    assertThat(source.index()).isEqualTo(40 + 1_000_000_001);
    assertThat(source.currentTerm()).isEqualTo(3);
  }

  @Test
  void S_28_termOfTheLastVoteInTheReplacedFileCounts() throws Exception {
    replacedFile(Samples.vote(9, NODE));
    NewCluster.Source source = withoutClock(backup(40, 3));
    assertThat(source.currentTerm()).isEqualTo(9);
    assertThat(source.term()).isEqualTo(3);
  }

  @Test
  void S_28_clockMustBeBeyondTheLastUsedRevision() {
    long ofClock = restored(40, NOW) - 1;
    assertThat(restored(ofClock - 1, NOW)).isEqualTo(ofClock + 1);
    assertThat(RevisionGap.skip(backup(ofClock, 3), storage, NOW).byClock()).isFalse();
  }

  /** Multiplied by the rate, this time would overflow into a positive revision. */
  @Test
  void S_28_clockFarInThePastIsNotUsed() {
    long nowMs = Long.MIN_VALUE / 400;
    assertThat(RevisionGap.skip(backup(40, 3), storage, nowMs).byClock()).isFalse();
  }

  @Test
  void S_28_clockIsUsedUntilItsRevisionNearsFifteenDigits() {
    long end = Instant.parse("2082-01-15T08:00:00Z").toEpochMilli();
    assertThat(restored(40, end - 1)).isLessThan(900_000_000_000_000L);
    assertThat(RevisionGap.skip(backup(40, 3), storage, end).byClock()).isFalse();
  }

  @Test
  void S_28_recordsBeforeTheDamageOfTheReplacedFileCount() throws Exception {
    replacedFile(Samples.write(2, 90, 1), Samples.large(91, 1, 1, 20_000), Samples.vote(2, NODE));
    storage.flip(Layout.FILE, Layout.HEADER_BYTES + 20_000, 1);
    assertThat(withoutClock(backup(40, 3)).index()).isEqualTo(90 + 1_000_000_001);
  }

  @Test
  void S_28_olderSnapshotInTheReplacedFileDoesNotLowerTheMargin() throws Exception {
    NewCluster.write(storage, backup(30, 1), SELF, new Random(2));
    assertThat(withoutClock(backup(40, 3)).index()).isEqualTo(40 + 1_000_000_001);
  }

  @Test
  void S_28_tableIsCompactedAtTheEndOfTheGap() {
    NewCluster.Source source = RevisionGap.skip(backup(40, 3), storage, NOW).source();
    assertThat(source.table().appliedIndex()).isEqualTo(source.index());
    assertThat(source.table().read(readAt(source.index() - 2)))
        .isInstanceOf(Outcome.UnknownRevision.class);
    assertThat(source.table().read(readAt(source.index() - 1)))
        .isInstanceOf(Outcome.NestedTxn.class);
  }

  @Test
  void unreadableFileDoesNotPreventARestore() throws IOException {
    storage.open(Layout.FILE, true).close();
    assertThat(restored(40, NOW)).isGreaterThan(40);
  }
}
