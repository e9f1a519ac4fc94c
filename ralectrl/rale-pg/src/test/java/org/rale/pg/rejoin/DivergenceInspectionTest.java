package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.FakeWal.PAGE;
import static org.rale.pg.host.FakeWal.SEGMENT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.States;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.FakePrograms;
import org.rale.pg.host.FakeWal;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.session.Source;

/**
 * What {@link Divergence} finds in the WAL. Each test begins with a former primary whose WAL ends
 * exactly where its successor has left timeline 1.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DivergenceInspectionTest {
  private static final ClusterState USUAL = ClusterState.EMPTY;
  private static final ClusterState AFTER_FORCED_FAILOVER = States.of(Key.ABANDONED.path() + "=1");

  /** Prints those lines of the file "records" that lie within the requested segments. */
  private static final String PG_WALDUMP =
      """
      while read -r segment lsn type; do
        if [[ ! $segment < $4 && ! $segment > $5 ]] && ((lsn >= 16#${2#*/})); then
          echo "rmgr: Transaction desc: $type at $lsn"
        fi
      done <"${1#--path=}/records"
      """;

  private final FakeWal wal = new FakeWal();
  private final List<Position> ownForks = new ArrayList<>();
  private Host host;
  private Path directory;
  private Position fork;
  private FakePrimary primary;
  private String system = PlainFiles.SYSTEM;
  private Data.Role role = Data.Role.PRIMARY;
  private boolean crashed;

  /** The reported end of the WAL, which can be before the end in the files. */
  private long reportedEnd = FakeWal.FIRST;

  @BeforeEach
  void failOver(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    directory = host.data().file("pg_wal");
    FakePrograms.control(host, ControlFile.State.SHUT_DOWN);
    FakePrograms.install(host, "pg_waldump", PG_WALDUMP);
    write("COMMIT");
    promoteSuccessor();
  }

  @Test
  void serverWhoseWalEndsAtTheForkHasNothingToLose() throws Exception {
    assertThat(endsAtFork(USUAL)).isTrue();
    assertThat(hasCommits()).isFalse();
    assertThat(divergence().exceeds(primary.facts())).isFalse();
    assertThat(keptFiles()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"COMMIT, true", "PREPARE, true", "UNKNOWN, true", "ABORT, false"})
  void p07RecordAfterTheForkIsKeptUnlessItIsHarmless(String type, boolean kept) throws Exception {
    write("ABORT");
    wal.switchSegment();
    write(type);
    write("ABORT");

    assertThat(endsAtFork(USUAL)).isFalse();
    assertThat(hasCommits()).isEqualTo(kept);
    assertThat(divergence().exceeds(primary.facts())).isEqualTo(kept);
    assertThat(keptFiles().contains("000000010000000000000002")).isEqualTo(kept);
  }

  @ParameterizedTest
  @CsvSource({
    "error in WAL record at 0/100028, 1, false",
    "error in WAL record at 0/100028, 137, true",
    "could not read from file, 1, true"
  })
  void p07OnlyTheEndOfTheWalExcusesAFailureOfPgWaldump(String error, int status, boolean commits)
      throws Exception {
    FakePrograms.install(
        host, "pg_waldump", "echo 'pg_waldump: error: " + error + "'; exit " + status);

    assertThat(hasCommits()).isEqualTo(commits);
  }

  @Test
  void p07MissingSegmentMayHaveHadCommits() throws Exception {
    long missing = wal.switchSegment();
    wal.switchSegment();
    write("ABORT");
    Files.delete(FakeWal.file(directory, 1, missing));

    assertThat(hasCommits()).isTrue();
  }

  @Test
  void p07ReportedWalCountsEvenIfItsFilesAreGone() throws Exception {
    reportedEnd = 2 * SEGMENT;

    assertThat(hasCommits()).isTrue();
    assertThat(endsAtFork(USUAL)).isFalse();

    Files.delete(FakeWal.file(directory, 1, fork.lsn()));
    assertThat(keptFiles()).as("an empty copy would displace an older one").isEmpty();
  }

  @Test
  void p07WalOfAnotherVersionMayHaveCommits() throws Exception {
    PlainFiles.write(host.data().file("PG_VERSION"), "14");

    assertThat(hasCommits()).isTrue();
  }

  @Test
  void p07WalWithoutACommonTimelineMayHaveCommits() throws Exception {
    Files.createFile(FakeWal.file(directory, 1, 0));
    FakePrograms.install(host, "pg_waldump", "exit 0");

    assertThat(divergence().hasCommits(primaryAt(new Position(9, SEGMENT)))).isTrue();
  }

  @Test
  void walThatEndsBeforeTheForkIsNotDumped() throws Exception {
    primary = FakePrimary.after(host, new Position(1, SEGMENT + PAGE));
    FakePrograms.install(host, "pg_waldump", "exit 2");

    assertThat(hasCommits()).isFalse();
    assertThat(endsAtFork(USUAL)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"COMMIT, ABORT, true", "ABORT, COMMIT, true", "ABORT, ABORT, false"})
  void p07EveryTimelineAfterTheForkIsSearched(String first, String second, boolean commits)
      throws Exception {
    wal.switchSegment();
    write(first);
    promoteLocally();
    write(second);

    assertThat(hasCommits()).isEqualTo(commits);
  }

  @Test
  void commitBeyondTheServersOwnForkIsNotPartOfItsHistory() throws Exception {
    write("COMMIT");
    ownForks.add(fork);
    wal.save(directory, 2, fork.lsn());
    primary = FakePrimary.after(host, new Position(1, wal.end()));

    assertThat(hasCommits()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"UNMANAGED, COMMIT, true", "UNMANAGED, ABORT, false", "STANDBY, COMMIT, false"})
  void p07PromotionByHandMayHaveTakenThePrimarysTimelineNumber(
      Data.Role found, String type, boolean commits) throws Exception {
    role = found;
    promoteLocally();
    write(type);

    assertThat(hasCommits()).isEqualTo(commits);
  }

  @Test
  void p07CommitsBetweenTheForkAndAPromotionByHandAreFound() throws Exception {
    role = Data.Role.UNMANAGED;
    write("COMMIT");
    promoteLocally();

    assertThat(hasCommits()).isTrue();
  }

  @Test
  void p07UnmanagedServerOnTheFirstTimelineMayHaveCommitsAnywhere() throws Exception {
    role = Data.Role.UNMANAGED;

    assertThat(hasCommits()).isTrue();
  }

  @Test
  void emptyDirectoryHasNoCommits() throws Exception {
    write("COMMIT");
    system = "";

    assertThat(hasCommits()).isFalse();
    assertThat(keptFiles()).isEmpty();
  }

  @Test
  void walOfHalfRewoundDataIsNotKeptAgain() throws Exception {
    write("COMMIT");
    role = Data.Role.HALF_REWOUND;

    assertThat(divergence().exceeds(primary.facts())).isFalse();
    assertThat(keptFiles()).isEmpty();
  }

  @Test
  void p15ServerExceedsAPrimaryThatIsBehindOnTheSameTimeline() throws Exception {
    reportedEnd = fork.lsn();
    assertThat(divergence().exceeds(primaryAt(new Position(1, fork.lsn() - 1)))).isTrue();
    assertThat(divergence().exceeds(primaryAt(fork))).isFalse();

    promoteLocally();
    assertThat(divergence().exceeds(primaryAt(fork))).as("with only a higher timeline").isFalse();
  }

  @Test
  void walOfTimelinesBeforeTheForkIsNotKept() throws Exception {
    promoteLocally();
    fork = new Position(2, wal.end());
    write("COMMIT");

    assertThat(keptFiles()).containsExactly("000000020000000000000001", "README");
  }

  @Test
  void p07CommitsThatDoNotFitOnTheDiskStopTheRepair() throws Exception {
    long exabyte = 1L << 60;
    Path control = host.data().file("global/pg_control");
    Files.writeString(
        control, Files.readString(control).replace("segment: " + SEGMENT, "segment: " + exabyte));
    Files.write(directory.resolve(PlainFiles.SEGMENT), PlainFiles.segment(exabyte, system));

    assertThatThrownBy(this::keptFiles).hasMessageContaining("free up disk space");
  }

  @Test
  void p07PartOfARecordAfterTheForkNeedsARewind() throws Exception {
    wal.at(fork.lsn()).putInt(100);
    wal.save(directory);

    assertThat(endsAtFork(USUAL)).isFalse();
  }

  @Test
  void p07UnreadableWalNeedsARewind() throws Exception {
    Files.write(FakeWal.file(directory, 1, fork.lsn()), new byte[0]);

    assertThat(endsAtFork(USUAL)).isFalse();
  }

  @Test
  void p07AnotherDatabaseIsNotComparedByItsWal() throws Exception {
    system = "7";
    changePrimarysWalAt(fork.lsn() - 8);

    assertThat(endsAtFork(USUAL)).isFalse();
    assertThat(differs(AFTER_FORCED_FAILOVER)).isFalse();
  }

  @Test
  void p16DataInRecoveryEndAtTheForkOnlyIfTheyAreACrashedPrimarys() throws Exception {
    FakePrograms.control(host, ControlFile.State.SHUT_DOWN_IN_RECOVERY);
    assertThat(endsAtFork(USUAL)).isFalse();

    crashed = true;
    assertThat(endsAtFork(USUAL)).isTrue();
  }

  @Test
  void p16FilesAreComparedOnlyAfterACrash() throws Exception {
    PlainFiles.write(host.data().file("base/1/" + FakePrograms.NEXT_OID), "stray rows");
    assertThat(endsAtFork(USUAL)).isTrue();

    crashed = true;
    assertThat(endsAtFork(USUAL)).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # role,    forced failover, the primary's WAL, ends at the fork, differs
          PRIMARY,   false,           other,             true,             false
          PRIMARY,   true,            same,              true,             false
          PRIMARY,   true,            other,             false,            true
          PRIMARY,   true,            removed,           false,            false
          UNMANAGED, false,           same,              true,             false
          UNMANAGED, false,           other,             false,            false
          """)
  void p07WalIsComparedWhereTwoHistoriesCanLookAlike(
      Data.Role found, boolean forced, String theirs, boolean endsAtFork, boolean differs)
      throws Exception {
    role = found;
    if (theirs.equals("other")) {
      changePrimarysWalAt(fork.lsn() - 8);
    } else if (theirs.equals("removed")) {
      Files.delete(FakeWal.file(primary.wal(), 2, fork.lsn()));
    }
    ClusterState cluster = forced ? AFTER_FORCED_FAILOVER : USUAL;

    assertThat(endsAtFork(cluster)).isEqualTo(endsAtFork);
    assertThat(differs(cluster)).isEqualTo(differs);
  }

  @Test
  void walAfterTheForkIsNoDifferenceBeforeIt() throws Exception {
    write("COMMIT");

    assertThat(differs(AFTER_FORCED_FAILOVER)).isFalse();
  }

  @Test
  void leftoversInTheLastPageOfAStandbyAreNoDifference() throws Exception {
    FakePrograms.control(host, ControlFile.State.SHUT_DOWN_IN_RECOVERY);
    changePrimarysWalAt(reportedEnd);

    assertThat(differs(AFTER_FORCED_FAILOVER)).isFalse();
  }

  @Test
  void missingLocalWalIsNoDifference() throws Exception {
    Files.delete(FakeWal.file(directory, 1, fork.lsn()));
    assertThat(differs(AFTER_FORCED_FAILOVER)).isFalse();

    Source.Facts unrelated = primaryAt(new Position(9, SEGMENT));
    assertThat(divergence().differsBeforeFork(primary.source(), unrelated, AFTER_FORCED_FAILOVER))
        .isFalse();
  }

  /** Appends a transaction's record to the local WAL. */
  private void write(String type) throws IOException {
    long start = wal.end();
    wal.append(100);
    wal.save(directory, timeline(), ownForks.isEmpty() ? 0 : start);
    Files.writeString(
        directory.resolve("records"),
        "%s %s %s\n".formatted(WalDirectory.segmentAt(timeline(), start, SEGMENT), start, type),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  private void promoteSuccessor() throws IOException {
    fork = new Position(1, wal.end());
    primary = FakePrimary.after(host, fork);
    wal.save(primary.wal(), 2, fork.lsn());
  }

  private void promoteLocally() throws IOException {
    ownForks.add(new Position(timeline(), wal.end()));
    wal.save(directory, timeline(), wal.end());
  }

  private void changePrimarysWalAt(long lsn) throws IOException {
    wal.at(lsn).put((byte) '?');
    wal.save(primary.wal(), 2, lsn);
  }

  private static Source.Facts primaryAt(Position end) {
    return new Source.Facts(PlainFiles.SYSTEM, 15, new Wal(end, List.of()), 0, SEGMENT);
  }

  private long timeline() {
    return ownForks.size() + 1L;
  }

  private Divergence divergence() {
    Wal own = new Wal(new Position(timeline(), reportedEnd), ownForks);
    return new Divergence(host, new Runner(host), new Data(system, own, timeline(), role, crashed));
  }

  private boolean hasCommits() throws Exception {
    return divergence().hasCommits(primary.facts());
  }

  private boolean endsAtFork(ClusterState cluster) throws Exception {
    return divergence().endsAtFork(primary.source(), primary.facts(), cluster);
  }

  private boolean differs(ClusterState cluster) throws Exception {
    return divergence().differsBeforeFork(primary.source(), primary.facts(), cluster);
  }

  /** Keeps the commits after the fork, and returns the files of the copy. */
  private List<String> keptFiles() throws Exception {
    divergence().keepCommits(fork);
    List<Path> copies = Disk.list(host.data().beside(Sibling.KEPT_WAL));
    return copies.isEmpty() ? List.of() : PlainFiles.names(copies.get(0));
  }
}
