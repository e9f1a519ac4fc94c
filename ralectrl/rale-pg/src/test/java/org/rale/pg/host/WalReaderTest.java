package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.FakeWal.FIRST;
import static org.rale.pg.host.FakeWal.PAGE;
import static org.rale.pg.host.FakeWal.SEGMENT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Position;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class WalReaderTest {
  private static final long SECOND_PAGE = SEGMENT + PAGE;
  private static final int OID_AT_CHECKPOINT = 20_000;
  private static final int OID_BATCH = 8192;

  @TempDir Path directory;
  private FakeWal wal = new FakeWal();

  /** The first record leaves so many bytes of its page, which may split the next one's header. */
  @ParameterizedTest
  @ValueSource(ints = {0, 8, 16, 24, 32, 75})
  void recordsAreFollowedAcrossPagesAndSegments(int left) throws IOException {
    wal.append((int) (SECOND_PAGE - FIRST) - left);
    wal.append(SEGMENT + 1);
    wal.switchSegment();
    long end = wal.append(24);

    WalReader reader = readAll();

    assertThat(reader.end()).isEqualTo(new Position(1, end));
    assertThat(reader.isInLastSegment()).isTrue();
    assertThat(reader.isFollowedByNothing()).isTrue();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the page continues no record, " + FakeWal.FLAGS,
    "the page has another address, " + FakeWal.ADDRESS,
    "the page continues a record of another length, " + FakeWal.REMAINDER,
    "the checksum is wrong, 50"
  })
  void p06WalEndsBeforeARecordWhoseSecondPageIsDamaged(String damage, int offset)
      throws IOException {
    long sound = wal.append(100);
    wal.append(PAGE);
    wal.append(100);
    wal.at(SECOND_PAGE + offset).putShort((short) 0x1000);

    assertThat(readAll().end().lsn()).as(damage).isEqualTo(sound);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 23})
  void walEndsAtALengthThatNoRecordHas(int length) throws IOException {
    long sound = wal.append(100);
    wal.at(sound).putInt(length);

    assertThat(readAll().end().lsn()).isEqualTo(sound);
  }

  @Test
  void p06RecordThatNamesAnotherPredecessorIsALeftover() throws IOException {
    long sound = wal.append(100);
    wal.continueAt(sound, FIRST - 8);
    wal.append(100);

    assertThat(readAll().end().lsn()).isEqualTo(sound);
  }

  /** The magic numbers are those of PostgreSQL 14, 18 and 19. */
  @ParameterizedTest
  @CsvSource({
    "0xD10D, 8, true",
    "0xD118, 8, true",
    "0xD118, 4, false",
    "0xD122, 4, true",
    "0xD122, 0, false"
  })
  void incompleteRecordIsSkippedOnlyIfTheNextPageHasItsVersionsFlag(
      int magic, short flags, boolean skipped) throws IOException {
    wal = new FakeWal(magic);
    long beforeCrash = wal.append(100);
    wal.append(PAGE);
    wal.continueAt(SECOND_PAGE, FIRST);
    long afterCrash = wal.append(100);
    wal.at(SECOND_PAGE + FakeWal.FLAGS).putShort(flags);

    assertThat(readAll().end().lsn()).isEqualTo(skipped ? afterCrash : beforeCrash);
  }

  @Test
  void truncatedSegmentIsAnErrorAndNotTheEndOfTheWal() throws IOException {
    Files.write(FakeWal.file(directory, 1, wal.switchSegment()), new byte[100]);

    assertThatThrownBy(this::readAll)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("truncated");
  }

  @Test
  void readingGoesOnWhenTheLastPageHasGrown() throws IOException {
    wal.append(100);
    WalReader reader = readAll();
    long end = wal.append(100);
    wal.save(directory);

    assertThat(reader.advance(PAGE)).isTrue();
    assertThat(reader.end().lsn()).isEqualTo(end);
  }

  @Test
  void canceledReadingDoesNotClaimTheEnd() throws IOException {
    for (int count = 0; count < 40; count++) {
      wal.switchSegment();
    }
    wal.save(directory);
    WalReader reader = reader(1);

    assertThat(reader.readToEnd(() -> true)).isFalse();
    assertThat(reader.readToEnd(() -> false)).isTrue();
    assertThat(reader.end().lsn()).isEqualTo(wal.end());
  }

  @Test
  void switchReachesTheEndOfItsSegmentAndNoMore() throws IOException {
    long next = wal.switchSegment();
    wal.save(directory);
    WalReader reader = reader(1);

    assertThat(reader.advance(1)).isFalse();
    assertThat(reader.hasReached(next)).isTrue();
    assertThat(reader.hasReached(next + 1)).isFalse();
  }

  @Test
  void incompleteRecordReachesTheEndOfItsSegment() throws IOException {
    long complete = wal.append(100);
    wal.append(SEGMENT);
    wal.at(2 * SEGMENT + FakeWal.ADDRESS).putLong(0);

    WalReader reader = readAll();

    assertThat(reader.end().lsn()).isEqualTo(complete);
    assertThat(reader.hasReached(2 * SEGMENT)).isTrue();
  }

  @Test
  void unreadableCheckpointProvesNothing() throws IOException {
    wal.beginPage(SEGMENT, 0);

    WalReader reader = readAll();

    assertThat(reader.isInLastSegment()).isFalse();
    assertThat(reader.isFollowedByNothing()).isFalse();
  }

  @Test
  void p07PartOfARecordFollowsTheEnd() throws IOException {
    wal.at(wal.append(100)).putInt(100);

    assertThat(readAll().isFollowedByNothing()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(longs = {SECOND_PAGE, 2 * SEGMENT - PAGE, 2 * SEGMENT, 4 * SEGMENT})
  void p07PageBehindAGapFollowsTheEnd(long page) throws IOException {
    wal.append(100);
    wal.beginPage(page, 0);

    WalReader reader = readAll();

    assertThat(reader.isFollowedByNothing()).isFalse();
    assertThat(reader.isInLastSegment()).isEqualTo(page < 2 * SEGMENT);
  }

  @Test
  void p07WalOfALaterTimelineFollowsTheEndEvenInTheSamePage() throws IOException {
    // In the last page of a segment, both files are compared in only that page.
    while (wal.end() < 2 * SEGMENT - PAGE) {
      wal.append(PAGE / 2);
    }
    WalReader reader = readAll();
    wal.append(100);
    wal.save(directory, 2, 0);

    assertThat(reader.isFollowedByNothing()).isFalse();
  }

  @Test
  void recycledSegmentsAndAbandonedWalOfAnAncestorDoNotFollowTheEnd() throws IOException {
    long fork = wal.append(100);
    FakeWal.saveHistory(directory, 2, List.of(new Position(1, fork)));
    wal.save(directory, 2, fork);
    wal.append(100);
    wal.save(directory);
    Files.copy(FakeWal.file(directory, 1, fork), FakeWal.file(directory, 2, 2 * SEGMENT));
    WalReader reader = reader(2);

    assertThat(reader.readToEnd(() -> false)).isTrue();
    assertThat(reader.end()).isEqualTo(new Position(2, fork));
    assertThat(reader.isFollowedByNothing()).isTrue();
  }

  @Test
  void p16OidsAreReservedFromTheFirstBatchToTheLast() throws IOException {
    reserveOidsUpTo(3_000_000_000L);
    reserveOidsUpTo(3_000_000_000L + OID_BATCH);

    WalReader reader = readAll();

    assertThat(reader.firstReservedOid()).hasValue(3_000_000_000L - OID_BATCH);
    assertThat(reader.nextOid()).isEqualTo(3_000_000_000L + OID_BATCH);
  }

  /** The checkpoint of PostgreSQL 19 is not parsed, so the whole batch counts as unused. */
  @ParameterizedTest
  @CsvSource({"0xD118, 20005", "0xD122, 20000"})
  void p16ShutdownGivesBackTheUnusedOids(int magic, long nextOid) throws IOException {
    wal = new FakeWal(magic);
    shutDownAt(OID_AT_CHECKPOINT);
    assertThat(readAll().nextOid()).isEqualTo(OID_AT_CHECKPOINT);

    reserveOidsUpTo(OID_AT_CHECKPOINT + OID_BATCH);
    shutDownAt(OID_AT_CHECKPOINT + 5);
    assertThat(readAll().nextOid()).isEqualTo(nextOid);
  }

  @ParameterizedTest
  @ValueSource(ints = {FakeWal.CHECKPOINT_SHUTDOWN, FakeWal.NEXTOID, FakeWal.SWITCH})
  void sameTypeOfAnotherResourceManagerHasNoEffect(int type) throws IOException {
    wal.append(100);
    long end = wal.append(FakeWal.HEAP, type, FakeWal.zeros(90));

    WalReader reader = readAll();

    assertThat(reader.end().lsn()).isEqualTo(end);
    assertThat(reader.nextOid()).isEqualTo(OID_AT_CHECKPOINT);
    assertThat(reader.firstReservedOid()).isEmpty();
  }

  private void reserveOidsUpTo(long oid) {
    wal.append(FakeWal.XLOG, FakeWal.NEXTOID, FakeWal.zeros(6).putInt(2, (int) oid));
  }

  private void shutDownAt(int oid) {
    wal.append(FakeWal.XLOG, FakeWal.CHECKPOINT_SHUTDOWN, FakeWal.zeros(90).putInt(34, oid));
  }

  private WalReader readAll() throws IOException {
    wal.save(directory);
    WalReader reader = reader(1);
    assertThat(reader.advance(8 * SEGMENT)).as("it has met the end").isTrue();
    return reader;
  }

  private WalReader reader(long timeline) {
    ControlFile control =
        new ControlFile(
            "1",
            ControlFile.State.IN_PRODUCTION,
            FIRST,
            0,
            1,
            new ControlFile.Counters(FIRST, OID_AT_CHECKPOINT, 3, 1),
            false,
            false,
            Map.of(),
            SEGMENT,
            PAGE,
            PAGE);
    return new WalReader(new WalDirectory(directory), control, timeline);
  }
}
