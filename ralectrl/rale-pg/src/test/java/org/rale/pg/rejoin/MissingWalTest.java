package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.FakeWal.SEGMENT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Position;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.CrashingDisk;
import org.rale.pg.host.DiskImage;
import org.rale.pg.host.FakePrograms;
import org.rale.pg.host.FakeWal;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Job;

/**
 * Timelines 2 and 3 begin in segment 3, and the primary has only the file of timeline 3. The
 * standby is on timeline 1, and needs the file of timeline 2.
 */
final class MissingWalTest {
  private static final Position FIRST_FORK = new Position(1, 3 * SEGMENT + 1000);
  private static final Position SECOND_FORK = new Position(2, 3 * SEGMENT + 2000);
  private static final String NEEDED = "000000020000000000000003";

  private final FakeWal local = new FakeWal();
  private final FakeWal remote = new FakeWal();
  private Host host;
  private WalDirectory wal;
  private FakePrimary primary;

  @BeforeEach
  void createServers(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    wal = new WalDirectory(host.data().file("pg_wal"));
    Files.createDirectory(wal.status(""));
    FakePrograms.control(host, ControlFile.State.IN_ARCHIVE_RECOVERY);
    remote.switchSegment();
    remote.switchSegment();
    remote.append(5000);
    promoteAt(FIRST_FORK, SECOND_FORK);
  }

  @Test
  void suppliedSegmentEndsAtTheFork() throws Exception {
    receiveSegments(2);
    byte[] expected = Files.readAllBytes(FakeWal.file(primary.wal(), 3, SECOND_FORK.lsn()));
    Arrays.fill(expected, (int) (SECOND_FORK.lsn() % SEGMENT), SEGMENT, (byte) 0);

    assertThat(supply()).containsExactly(NEEDED);
    assertThat(Arrays.mismatch(Files.readAllBytes(wal.file(NEEDED)), expected)).isEqualTo(-1);
  }

  @Test
  void b01SuppliedSegmentIsMarkedAsArchivedEvenAfterACrash() throws Exception {
    receiveSegments(2);
    DiskImage.Store images = new DiskImage.Store();

    CrashingDisk.Recording recording = new CrashingDisk(wal.file(""), images).record(this::supply);

    assertThat(wal.status(NEEDED + ".done")).exists();
    assertThat(recording.steps())
        .as("the segment is synced")
        .anyMatch(step -> step.matches(".*SYNC.*xlogtemp\\.0.*"));
    for (Map.Entry<DiskImage, String> crash : recording.crashes().entrySet()) {
      images.load(crash.getKey());
      if (Files.exists(wal.file(NEEDED))) {
        assertThat(wal.status(NEEDED + ".done")).as(crash.getValue()).exists();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "2, true"})
  void p06NoSegmentIsSuppliedBehindAGap(int completeSegments, boolean supplied) throws Exception {
    receiveSegments(completeSegments);
    local.append(100);
    local.save(wal.file(""));

    assertThat(supply()).hasSize(supplied ? 1 : 0);
  }

  @Test
  void existingSegmentIsNotReplaced() throws Exception {
    receiveSegments(2);
    Files.writeString(wal.file(NEEDED), "streamed");

    assertThat(supply()).isEmpty();
    assertThat(wal.file(NEEDED)).hasSize("streamed".length());
    assertThat(wal.status("")).isEmptyDirectory();
  }

  @Test
  void segmentThatThePrimaryCanStreamIsNotSupplied() throws Exception {
    receiveSegments(2);
    remote.save(primary.wal(), 2, FIRST_FORK.lsn());

    assertThat(supply()).isEmpty();
  }

  @Test
  void forksInDifferentSegmentsAreLeftToStreaming() throws Exception {
    receiveSegments(2);
    remote.switchSegment();
    promoteAt(FIRST_FORK, new Position(2, remote.append(100)));

    assertThat(supply()).isEmpty();
  }

  @Test
  void forksThatTheStandbyHasPassedDoNotCount() throws Exception {
    Position passed = new Position(1, local.append(100));
    receiveSegments(2);
    follow(passed);
    promoteAt(passed, new Position(2, FIRST_FORK.lsn()), new Position(3, SECOND_FORK.lsn()));

    assertThat(supply()).containsExactly("000000030000000000000003");
  }

  @Test
  void standbyOnThePrimarysTimelineGetsNothing() throws Exception {
    receiveSegments(2);
    local.append(3000);
    follow(FIRST_FORK, SECOND_FORK);

    assertThat(supply()).isEmpty();
  }

  @Test
  void segmentOfAnotherDatabaseIsRefusedAndLeavesNoFile() throws Exception {
    receiveSegments(2);
    List<String> before = files();
    Files.write(
        FakeWal.file(primary.wal(), 3, SECOND_FORK.lsn()), PlainFiles.segment(3 * SEGMENT, "7"));

    assertThatThrownBy(this::supply).isInstanceOf(OperationException.class);
    assertThat(files()).isEqualTo(before);
  }

  private void promoteAt(Position... forks) throws IOException {
    primary = FakePrimary.after(host, forks);
    remote.save(primary.wal(), forks.length + 1, forks[forks.length - 1].lsn());
  }

  private void follow(Position... forks) throws IOException {
    FakeWal.saveHistory(wal.file(""), forks.length + 1, List.of(forks));
    local.save(wal.file(""), forks.length + 1, forks[forks.length - 1].lsn());
  }

  private void receiveSegments(int count) throws IOException {
    for (int index = 0; index < count; index++) {
      local.switchSegment();
    }
    local.save(wal.file(""));
  }

  /** Returns the names of the new files. */
  private List<String> supply() throws Exception {
    List<String> before = files();
    assertThat(new MissingWal(host, new Runner(host), primary.source()).supply())
        .isEqualTo(new Job.Result.Done());
    return files().stream().filter(name -> !before.contains(name)).toList();
  }

  private List<String> files() throws IOException {
    return PlainFiles.names(wal.file(""));
  }
}
