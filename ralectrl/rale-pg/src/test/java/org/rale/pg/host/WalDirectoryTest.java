package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Position;

class WalDirectoryTest {
  private static final int PAGE = 8192;
  private static final int SEGMENT = 1 << 20;
  private static final String SECOND = "1\t0/300000\tno recovery target specified\n";
  private static final String FOURTH = SECOND + "\n2\t1/A0\tno recovery target specified\n";
  private static final ControlFile CONTROL =
      new ControlFile(
          "1",
          ControlFile.State.IN_PRODUCTION,
          0,
          0,
          1,
          ControlFile.Counters.UNKNOWN,
          false,
          false,
          Map.of(),
          SEGMENT,
          PAGE,
          PAGE);

  @TempDir Path path;
  private WalDirectory wal;

  @BeforeEach
  void create() throws IOException {
    Files.createDirectory(path.resolve("archive_status"));
    wal = new WalDirectory(path);
  }

  @Test
  void endOfWalIgnoresRecycledSegmentsAndPagesAfterAGap() throws IOException {
    long start = (1L << 32) + 5 * SEGMENT;
    segment(1, start, start, 0, 1, 2, 4);
    segment(1, start + SEGMENT, 2 * SEGMENT, 0, 1);
    assertThat(wal.lastPage(1, CONTROL)).isEqualTo(start + 2 * PAGE);
    assertThat(wal.writtenSegments(CONTROL)).containsExactly("000000010000000100000005");

    segment(1, start, start, 0, 1, 2, 3, 4);
    assertThat(wal.lastPage(1, CONTROL)).isEqualTo(start + 4 * PAGE);

    segment(1, start, start, 0);
    assertThat(wal.lastPage(1, CONTROL)).isEqualTo(start);
    assertThat(wal.lastPage(2, CONTROL)).isZero();
  }

  @Test
  void currentTimelineIsTheHighestWithASegmentAndANonPlaceholderHistoryFile() throws IOException {
    history(2, SECOND);
    history(3, TimelineHistory.KEPT_FREE);
    history(4, FOURTH);
    history(5, TimelineHistory.KEPT_FREE);
    assertThat(wal.timeline(CONTROL)).isEqualTo(1);

    for (long timeline : List.of(2, 3, 6)) {
      segment(timeline, SEGMENT, SEGMENT, 0);
    }

    assertThat(wal.timeline(CONTROL)).isEqualTo(2);
    assertThat(wal.highestTimeline()).isEqualTo(4);
    assertThat(wal.endingAt(4, 1L << 33).forks())
        .containsExactly(new Position(1, 0x300000), new Position(2, 0x1_0000_00A0L));
  }

  @Test
  void timelineWhoseForkRecoveryHasPassedIsNotTheCurrentOne() throws IOException {
    history(2, SECOND);
    segment(2, 3 * SEGMENT, 3 * SEGMENT, 0);

    assertThat(wal.timeline(control(1, 0x200000, 0x300000))).isEqualTo(2);
    assertThat(wal.timeline(control(1, 0x200000, 0x300028))).isEqualTo(1);
    assertThat(wal.timeline(control(1, 0x300000, 0))).isEqualTo(1);

    history(3, SECOND);
    segment(3, 3 * SEGMENT, 3 * SEGMENT, 0);
    assertThat(wal.timeline(control(2, 0x200000, 0x300028))).as("beside a sibling").isEqualTo(2);
  }

  private static ControlFile control(long timeline, long checkpoint, long recoveredTo) {
    return new ControlFile(
        "1",
        ControlFile.State.IN_ARCHIVE_RECOVERY,
        checkpoint,
        recoveredTo,
        timeline,
        ControlFile.Counters.UNKNOWN,
        false,
        false,
        Map.of(),
        SEGMENT,
        PAGE,
        PAGE);
  }

  @Test
  void reservingATimelineWritesPlaceholdersOnlyForSkippedOnes() throws IOException {
    history(2, SECOND);
    history(4, TimelineHistory.KEPT_FREE);
    Files.createFile(wal.status("00000004.history.ready"));

    wal.reserve(1, 4);

    assertThat(wal.file("00000002.history")).hasContent(SECOND);
    assertThat(wal.file("00000003.history")).hasContent(TimelineHistory.KEPT_FREE);
    assertThat(wal.file("00000004.history")).doesNotExist();
    assertThat(wal.status("00000004.history.ready")).doesNotExist();
  }

  @Test
  void readySegmentCountExcludesDonePartialAndBackupFiles() throws IOException {
    String segment = WalDirectory.segmentAt(1, SEGMENT, SEGMENT);
    for (String suffix : List.of(".ready", ".done", ".partial.ready", ".00000028.backup.ready")) {
      Files.createFile(wal.status(segment + suffix));
    }

    assertThat(wal.readySegments()).isEqualTo(1);
  }

  @Test
  void earlierHistoriesAreDerivedFromALaterOne() {
    assertThat(TimelineHistory.derive(FOURTH, 2).strip()).isEqualTo(SECOND.strip());
    assertThat(TimelineHistory.derive(FOURTH, 3)).isEqualTo(TimelineHistory.KEPT_FREE);
  }

  @Test
  void pollReadsFewOfManyHistoriesAndRecycledSegments() throws IOException {
    StringBuilder text = new StringBuilder();
    for (int timeline = 2; timeline <= 300; timeline++) {
      history(timeline, text.append(timeline - 1).append("\t0/A0\n").toString());
    }
    for (long number = 0; number < 2000; number++) {
      segment(300, number * SEGMENT, number < 700 ? number * SEGMENT : 0, 0);
    }
    // Loading classes reads files too.
    new WalDirectory(path).scanWhileRunning(CONTROL);

    long before = readsOfThisThread();
    long end = wal.scanWhileRunning(CONTROL).end().lsn();
    long timeline = wal.highestTimelineWhileOn(wal.timelineWhileRunning(CONTROL));
    long reads = readsOfThisThread() - before;

    assertThat(List.of(timeline, end)).containsExactly(300L, 699L * SEGMENT);
    assertThat(reads).isBetween(1L, 150L);
  }

  private static long readsOfThisThread() {
    return Long.parseLong(
        Disk.read(Path.of("/proc/thread-self/io")).replaceFirst("(?s).*syscr: (\\d+).*", "$1"));
  }

  @Test
  void pollLeavesALargeListingToTheBackgroundButSeesANewTimelineAtOnce() throws IOException {
    List<Runnable> background = new ArrayList<>();
    wal = new WalDirectory(path, background::add);
    for (long number = 0; number <= Listing.LARGE; number++) {
      String name = WalDirectory.segmentAt(1, number * SEGMENT, SEGMENT);
      Files.createFile(wal.file(name));
      Files.createFile(wal.status(name + ".ready"));
    }
    assertThat(wal.timelineWhileRunning(CONTROL)).isOne();
    Files.delete(wal.status(wal.recentlyReady().get(0) + ".ready"));
    history(2, SECOND);
    segment(2, 3 * SEGMENT, 3 * SEGMENT, 0);

    assertThat(wal.timelineWhileRunning(CONTROL)).isEqualTo(2);
    assertThat(wal.recentlyReady()).hasSize(Listing.LARGE + 1);
    background.forEach(Runnable::run);
    assertThat(wal.recentlyReady()).hasSize(Listing.LARGE);
  }

  private void history(long timeline, String text) throws IOException {
    Files.writeString(wal.file(TimelineHistory.fileName(timeline)), text);
  }

  /** Writes the segment for one LSN, with these pages addressed as in the segment for another. */
  private void segment(long timeline, long named, long addressed, int... pages) throws IOException {
    ByteBuffer bytes =
        ByteBuffer.allocate((pages[pages.length - 1] + 1) * PAGE).order(ByteOrder.nativeOrder());
    for (int page : pages) {
      bytes.putLong(page * PAGE + 8, addressed + (long) page * PAGE);
    }
    Files.write(wal.file(WalDirectory.segmentAt(timeline, named, SEGMENT)), bytes.array());
  }
}
