package org.rale.pg.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Wal;
import org.slf4j.helpers.NOPLogger;

/** The primary is on timeline 3, which began in segment 8, and is writing segment 10. */
final class SegmentArchiverTest {
  private static final int SIZE = 1 << 20;
  private static final Segments SEGMENTS =
      new Segments(
          new Wal(
              new Position(3, at(10) + 40),
              List.of(new Position(1, at(2) + 40), new Position(2, at(8) + 40))),
          SIZE);

  private WalDirectory wal;
  private ArchiveQueue queue;
  private SegmentArchiver archiver;
  private ArchiveBacklog stored = new ArchiveBacklog(2, at(2), 0, from(5));
  private final Set<String> archive = new TreeSet<>();
  private Predicate<String> command = archive::add;
  private ArchiveQueue.Statistics statistics = new ArchiveQueue.Statistics(0, 0, "");
  private long now;

  @BeforeEach
  void promote(@TempDir Path directory) throws IOException {
    Files.createDirectory(directory.resolve("archive_status"));
    wal = new WalDirectory(directory);
    for (int number = 4; number < 10; number++) {
      create(number, number < 8 ? ".done" : ".ready");
    }
    restartAgent();
  }

  @Test
  void newPrimaryArchivesWhatItsPredecessorHadNot() throws IOException {
    assertThat(step().isEmpty()).isTrue();
    assertThat(stored).isEqualTo(new ArchiveBacklog(3, at(8), 0, from(5)));
    run();

    assertThat(archive)
        .containsExactly(
            "000000020000000000000005",
            "000000020000000000000006",
            "000000020000000000000007",
            "000000030000000000000008",
            "000000030000000000000009");
    assertThat(stored.lacking()).isEqualTo(from(10));
  }

  @Test
  void returningPrimaryWithdrawsOnlyWhatItsSuccessorHasArchived() throws IOException {
    queue.submit(List.of(name(4), name(5)));
    archiver.dismissArchived(SEGMENTS, archiver.backlog(SEGMENTS, null));
    assertThat(wal.ready()).as("without a record").contains(name(4));

    archiver.dismissArchived(SEGMENTS, archiver.backlog(SEGMENTS, stored));
    assertThat(wal.ready()).containsExactlyInAnyOrder(name(5), name(8), name(9));
  }

  @Test
  void b01PrimaryWithholdsOnlyAbandonedSegmentsWithoutAStatus(@TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    wal = new WalDirectory(host.data().file("pg_wal"));
    Files.createDirectories(wal.status(""));
    String unfinished = WalDirectory.segmentAt(2, at(8), SIZE);
    String complete = WalDirectory.segmentAt(1, at(2), SIZE);
    for (String name : List.of(unfinished, complete, name(7), name(10))) {
      Files.createFile(wal.file(name));
    }
    Files.createFile(wal.status(complete + ".ready"));
    Archiving steps =
        new Archiving(
            host,
            new Archiving.Mode(true, false, SIZE),
            () -> {},
            (name, target) -> false,
            task -> {});

    Data data = new Data("42", SEGMENTS.wal(), 3, Data.Role.PRIMARY);
    assertThat(steps.step(null, data, ClusterState.EMPTY, 0)).isNull();

    assertThat(PlainFiles.names(wal.status("")))
        .contains(complete + ".ready", unfinished + ".done")
        .doesNotContain(complete + ".done", name(7) + ".done", name(10) + ".done");
  }

  @Test
  void absentSegmentIsAGapUntilItAppears() throws IOException {
    stored = new ArchiveBacklog(2, at(2), 0, from(3));
    run();
    restartAgent();
    assertThat(step()).isEqualTo(LsnRanges.NONE.plus(at(3), at(4)));

    Files.copy(wal.file(name(4)), wal.file(name(3)));
    assertThat(step().isEmpty()).as("a file with other WAL does not count").isFalse();
    create(3, ".done");
    run();
    assertThat(archive).contains(name(3));
    assertThat(stored.lacking()).isEqualTo(from(10));
  }

  @Test
  void givingUpOnAGapRemovesOnlyTheMissingSegmentsFromTheBacklog() throws IOException {
    stored = new ArchiveBacklog(2, at(2), 0, from(3));
    archiver.giveUp(SEGMENTS, step());

    assertThat(step().isEmpty()).isTrue();
    assertThat(stored.lacking()).isEqualTo(from(4));
  }

  @Test
  void computingTheBacklogFailsIfArchiveStatusDirectoryIsMissing() throws IOException {
    Files.move(wal.status(""), wal.file("elsewhere"));

    assertThatIOException().isThrownBy(() -> archiver.backlog(SEGMENTS, stored));
  }

  @Test
  void cloneDoesNotCountAsABackup() throws IOException {
    BackupWatch backups = new BackupWatch(wal);
    Files.writeString(wal.file(name(8) + ".00000028.backup"), "LABEL: rale-pg clone\n");
    assertThat(backups.poll(false)).isFalse();
    Files.writeString(wal.file(name(9) + ".00000028.backup"), "LABEL: by clone_command\n");
    assertThat(backups.poll(true)).isFalse();
    assertThat(backups.poll(false)).isFalse();
    Files.writeString(wal.file(name(10) + ".00000028.backup"), "LABEL: nightly\n");
    assertThat(backups.poll(false)).isTrue();
  }

  @Test
  void refusedSegmentHoldsUpNoOtherAndStaysInTheBacklog() throws IOException {
    archive.add(name(5));
    run();
    assertThat(queue.refused()).containsExactly(name(5));
    assertThat(stored.lacking()).isEqualTo(from(10).plus(at(5), at(6)));
    assertThat(stored.retained()).isEqualTo(from(10));

    archiver.foundInArchive(SEGMENTS, name(5));
    step();
    assertThat(queue.refused()).isEmpty();
    assertThat(stored.lacking()).isEqualTo(from(10));
  }

  @Test
  void outageOfTheArchiveAndRestartOfTheAgentLoseNothing() throws IOException {
    Files.writeString(wal.file("00000003.history"), "1\t0/200028\n2\t0/800028\n");
    Files.createFile(wal.status("00000003.history.ready"));
    command = name -> false;
    run();
    assertThat(stored.lacking()).isEqualTo(from(5));

    restartAgent();
    histories().step(3, new StoredValue(1, "2"), true);
    command = archive::add;
    run();
    assertThat(archive).hasSize(6).contains("00000003.history");
  }

  @Test
  void segmentsArchivedOnAnotherTimelineAfterTheForkAreStillInTheBacklog() throws IOException {
    stored = new ArchiveBacklog(2, at(2), 0, from(20));
    step();
    assertThat(stored.lacking()).isEqualTo(from(8));

    // Another server began timeline 4 in segment 6, and was lost.
    stored = new ArchiveBacklog(4, at(6), 0, from(20));
    step();
    assertThat(stored.lacking()).isEqualTo(from(6));
  }

  @Test
  void initialBacklogHasOnlyUnarchivedAndResubmittedSegments() throws IOException {
    queue.submit(List.of(name(6)));
    assertThat(archiver.backlog(SEGMENTS, null).lacking()).isEqualTo(from(8).plus(at(6), at(7)));
  }

  @Test
  void primarysOwnSegmentIsNeverPassedOver() throws IOException {
    archive.add(name(8));
    run();
    assertThat(wal.ready()).containsExactly(name(8), name(9));
    assertThat(stored.lacking()).isEqualTo(from(8));
  }

  @Test
  void backlogIsNotRewrittenWithoutTheHistoryOfTheTimeline() {
    Segments unknown = new Segments(new Wal(SEGMENTS.wal().end(), List.of()), SIZE);
    assertThatIOException().isThrownBy(() -> archiver.backlog(unknown, stored));
  }

  @Test
  void timelineCountsAsArchivedOnlyWithEveryHistoryWhichIsNotRewritten() throws IOException {
    Path abandoned = Files.writeString(wal.file("00000002.history"), "1\t0/100028\n");
    Files.writeString(wal.file("00000003.history"), "1\t0/800028\n");
    StoredValue recorded = new StoredValue(1, "1");
    HistoryArchiver disabled = histories();
    disabled.step(3, recorded, false);
    assertThat(disabled.archivedTimeline()).isZero();

    HistoryArchiver histories = histories();
    for (String name : List.of("00000003.history", "00000002.history")) {
      histories.step(3, recorded, true);
      histories.step(3, recorded, true);
      assertThat(histories.archivedTimeline()).isZero();
      run();
      assertThat(archive).contains(name);
    }
    histories.step(3, recorded, true);
    assertThat(histories.archivedTimeline()).isEqualTo(3);
    assertThat(abandoned).hasContent("1\t0/100028\n");
  }

  @Test
  void backupFromBeforeThePromotionClosesNoGap() throws IOException {
    Files.writeString(wal.file(name(4) + ".00000028.backup"), "LABEL: nightly\n");
    assertThat(new BackupWatch(wal).poll(false)).isFalse();
  }

  @Test
  void placeholderDoesNotReplaceTheHistoryOfAnAbandonedTimeline() throws IOException {
    Files.writeString(wal.file("00000004.history"), "1\t0/800028\n");
    Files.createFile(wal.status("00000004.history.done"));
    archive.add("00000003.history");

    histories().step(4, new StoredValue(1, "1"), true);

    assertThat(wal.ready()).contains("00000002.history").doesNotContain("00000003.history");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheBackgroundSubmitsSegmentsAndOnlyWhileTheServerRuns(boolean stops, @TempDir Path home)
      throws Exception {
    Host host = PlainFiles.host(home);
    wal = new WalDirectory(host.data().file("pg_wal"));
    Files.createDirectories(wal.status(""));
    create(5, ".done");
    List<Runnable> background = new ArrayList<>();
    Archiving steps =
        new Archiving(
            host,
            new Archiving.Mode(true, false, SIZE),
            () -> {},
            (name, target) -> false,
            task -> {});
    BackgroundArchiving archiving = new BackgroundArchiving(steps, true, background::add);
    ClusterState cluster =
        new ClusterState(
            Map.of(Key.ARCHIVE_BACKLOG.path(), new StoredValue(1, stored.encode())), null);

    archiving.begin(null, new Data("42", SEGMENTS.wal(), 3, Data.Role.PRIMARY), cluster);
    assertThat(archiving.progress(SEGMENTS.wal(), cluster, 0, true).backlog()).isNull();
    assertThat(wal.ready()).isEmpty();
    if (stops) {
      archiving.close();
    }
    background.get(0).run();

    assertThat(wal.ready()).hasSize(stops ? 0 : 1);
    assertThat(archiving.progress(SEGMENTS.wal(), cluster, 0, false).backlog())
        .isEqualTo(new ArchiveBacklog(3, at(8), 0, from(5).minus(at(8), at(10))).encode());
  }

  @ParameterizedTest
  @CsvSource({
    "state=replica tl=3 streaming=1, 1",
    "state=dead, 60",
    "state=rewind, 659",
    "state=clone, 659"
  })
  void b04WalCountsAsLostOnlyAfterASearchAndAWaitForTheOtherServer(
      String other, long seconds, @TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    Files.createDirectories(host.data().file("pg_wal/archive_status"));
    Archiving steps =
        new Archiving(
            host,
            new Archiving.Mode(true, false, SIZE),
            () -> {},
            (name, target) -> false,
            Runnable::run);
    Data data = new Data("42", SEGMENTS.wal(), 3, Data.Role.PRIMARY);
    ClusterState cluster =
        new ClusterState(
            Map.of(
                Key.ARCHIVE_BACKLOG.path(),
                new StoredValue(1, stored.encode()),
                "server/pg1",
                new StoredValue(1, "conn=pg1:5432"),
                "server/pg2",
                new StoredValue(1, "conn=pg2:5432"),
                "node/pg2",
                new StoredValue(1, other)),
            null);

    for (long second = 0; second < seconds; second++) {
      steps.step(null, data, cluster, 1000 * second);
      assertThat(host.inheritedWal().lostUntil(3)).isEmpty();
    }
    assertThat(steps.step(null, data, cluster, 1000 * seconds)).isNotNull();
    assertThat(host.inheritedWal().lostUntil(3)).hasValue(at(8));

    host.inheritedWal().setBackupBegin(3, at(7) + 40);
    assertThat(steps.step(null, data, cluster, 1000 * seconds)).as("it needs that WAL").isNotNull();
    host.inheritedWal().setBackupBegin(3, at(8) + 40);
    assertThat(steps.step(null, data, cluster, 1000 * seconds)).isNull();
  }

  private HistoryArchiver histories() {
    return new HistoryArchiver(
        wal, queue, name -> CompletableFuture.completedFuture(archive.contains(name)));
  }

  private void restartAgent() {
    queue = new ArchiveQueue(wal, () -> {}, NOPLogger.NOP_LOGGER);
    archiver = new SegmentArchiver(wal, queue);
  }

  /** Takes one step of the agent, and returns the absent WAL. */
  private LsnRanges step() throws IOException {
    stored = archiver.backlog(SEGMENTS, stored);
    LsnRanges absent = archiver.submit(SEGMENTS, stored, "42");
    queue.step(statistics, 3, now += 1000);
    return absent;
  }

  /** Lets the agent and PostgreSQL's archiver take turns. */
  private void run() throws IOException {
    for (int turn = 0; turn < 30; turn++) {
      step();
      String name = wal.ready().stream().findFirst().orElse(null);
      if (name != null && command.test(name)) {
        Files.move(wal.status(name + ".ready"), wal.status(name + ".done"));
        statistics =
            new ArchiveQueue.Statistics(
                statistics.archived() + 1, statistics.failures(), statistics.lastFailed());
      } else if (name != null) {
        statistics =
            new ArchiveQueue.Statistics(statistics.archived(), statistics.failures() + 1, name);
      }
    }
  }

  private void create(int number, String status) throws IOException {
    ByteBuffer segment = ByteBuffer.allocate(SIZE).order(ByteOrder.nativeOrder());
    Files.write(wal.file(name(number)), segment.putLong(8, at(number)).putLong(24, 42).array());
    Files.createFile(wal.status(name(number) + status));
  }

  private static String name(int segment) {
    return SEGMENTS.nameAt(at(segment));
  }

  private static long at(long segment) {
    return segment * SIZE;
  }

  private static LsnRanges from(int segment) {
    return LsnRanges.ALL.minus(0, at(segment));
  }
}
