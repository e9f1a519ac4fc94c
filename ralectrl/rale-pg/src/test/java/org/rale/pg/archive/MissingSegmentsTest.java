package org.rale.pg.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.PlainFiles.SEGMENT;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.write;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.session.Source;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

/** Which files may stand for a segment that the archive lacks. Timeline 2 began in segment 8. */
final class MissingSegmentsTest {
  private static final long SIZE = PlainFiles.SEGMENT_BYTES;
  private static final Wal PRIMARY =
      new Wal(new Position(2, 12 * SIZE), List.of(new Position(1, 8 * SIZE + 40)));
  private static final Segments SEGMENTS = new Segments(PRIMARY, SIZE);
  private static final LsnRanges ABSENT = LsnRanges.NONE.plus(4 * SIZE, 7 * SIZE);

  @TempDir Path home;
  private Host host;
  private Path wal;
  private Path saved;
  private Path archive;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    wal = host.data().file("pg_wal");
    saved = host.data().file(UnarchivedWal.DIRECTORY);
    archive = home.resolve("archive");
  }

  @Test
  void refusedSegmentCountsAsArchivedOnlyIfEveryByteIsEqual() throws Exception {
    create(wal, 4, 5);
    create(archive, 4, 5);
    byte[] longer = Files.readAllBytes(wal.resolve(name(5)));
    longer[longer.length - 1] = 1;
    Files.write(wal.resolve(name(5)), longer);
    assertThat(search(List.of(name(4), name(5)), LsnRanges.NONE)).containsExactly(name(4));
  }

  static List<Named<byte[]>> wrongFifthSegments() {
    return List.of(
        Named.of("of another database", PlainFiles.segment(5 * SIZE, "7")),
        Named.of("recycled", PlainFiles.segment(SIZE, PlainFiles.SYSTEM)),
        Named.of("cut off", Arrays.copyOf(PlainFiles.segment(5 * SIZE, PlainFiles.SYSTEM), 8192)));
  }

  @ParameterizedTest
  @MethodSource("wrongFifthSegments")
  void wrongFileIsNeitherFetchedForTheArchiveNorBelievedThere(byte[] wrong) throws Exception {
    create(saved, 4, 6, 7);
    Files.write(saved.resolve(name(5)), wrong);
    assertThat(search(List.of(), ABSENT)).isEmpty();
    assertThat(PlainFiles.names(wal)).containsExactly(SEGMENT, name(4), name(6));

    Files.move(saved, archive);
    assertThat(search(List.of(), ABSENT)).containsExactly(name(4));
  }

  @ParameterizedTest
  @CsvSource({
    "STANDBY, 42, 5 6 7 8 9",
    "UNMANAGED, 42, 5 6 7",
    "HALF_REWOUND, 42, 5",
    "STANDBY, 7, ''"
  })
  void onlyWholeSegmentsOfThePrimarysHistoryAreSaved(Data.Role role, String system, String expected)
      throws Exception {
    create(saved, 5);
    create(wal, 4, 6, 7, 8, 9, 10);
    Path clone = database(home.resolve("data.new"));
    Data local =
        new Data(system, new Wal(new Position(2, 10 * SIZE + 40), PRIMARY.forks()), 2, role);
    lackingFromFive(local).save(new Source.Facts(PlainFiles.SYSTEM, 15, PRIMARY, 0, SIZE), clone);
    assertThat(
            PlainFiles.names(clone.resolve(UnarchivedWal.DIRECTORY)).stream()
                .map(name -> Long.toString(SEGMENTS.startOf(name) / SIZE))
                .collect(Collectors.joining(" ")))
        .isEqualTo(expected);
  }

  @Test
  void segmentOfAnotherTimelineWithTheSameNumberIsNotSaved() throws Exception {
    create(wal, 7, 8, 9);
    Wal other = new Wal(PRIMARY.end(), List.of(new Position(1, 8 * SIZE + 80)));
    lackingFromFive(new Data(PlainFiles.SYSTEM, other, 2, Data.Role.STANDBY))
        .save(new Source.Facts(PlainFiles.SYSTEM, 15, PRIMARY, 0, SIZE), host.data().path());
    assertThat(PlainFiles.names(saved)).containsExactly(name(7));
  }

  @Test
  void savedSegmentStaysUntilTheArchiveHasIt() throws Exception {
    create(saved, 4, 5);
    lackingFromFive(Data.NONE).removeArchived();
    assertThat(PlainFiles.names(saved)).containsExactly(name(5));
  }

  @Test
  void p04ScanFindsTheHighestTimelineBeyondNumbersThatWereKeptFree() throws Exception {
    write(archive.resolve("00000002.history"), TimelineHistory.KEPT_FREE);
    write(archive.resolve("00000003.history"), "1\t0/800028\n");
    write(archive.resolve("00000004.history"), TimelineHistory.KEPT_FREE);
    Files.createDirectories(host.settings().stateDirectory());
    Archive scanned =
        new Archive(host, Path.of("../../scripts/postgresql/restore").toAbsolutePath());
    scanned.setCommand("cp " + archive + "/%f %p");
    scanned.scan(1, Runnable::run, () -> {});
    assertThat(scanned.highestTimeline()).isEqualTo(3);

    scanned.observe(
        new ClusterState(
            Map.of(Key.POSITION.path(), new StoredValue(1, PRIMARY.end().encode())), null));
    assertThat(Disk.readNumber(host.state("restore-limit")))
        .as("the timeline that recovery may follow")
        .isEqualTo(2);
  }

  @Test
  void restoreCommandHidesAPathFromTheShellAndFromPostgresql() throws Exception {
    assertThat(new Archive(host, Path.of("/it's 100%p/restore")).wrapper())
        .contains(" exec bash '/it'\\''s 100%%p/restore' ")
        .endsWith("' %f %p %r");
  }

  @Test
  void laggingStandbyDoesNotInheritTheMarkerOfAStartThatFailed() throws Exception {
    Files.createDirectories(host.settings().stateDirectory());
    new Archive(host, Path.of("restore")).beginOnOwnTimeline(true);
    assertThat(host.state("restore-local")).exists();

    new Archive(host, Path.of("restore")).beginOnOwnTimeline(false);
    assertThat(host.state("restore-local")).doesNotExist();
  }

  @Test
  void standbyThatCannotBeSearchedIsLoggedWithItsError() throws Exception {
    Path psql =
        write(home.resolve("bin/psql"), "#!/bin/sh\necho 'ERROR:  not today' >&2\nexit 1\n");
    assertThat(psql.toFile().setExecutable(true)).isTrue();
    Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
    Host logging = new Host(host.settings(), new SubstituteLogger("agent", events, false));
    ClusterState cluster =
        new ClusterState(
            Map.of("node/b", new StoredValue(1, "state=replica conn=127.0.0.1:1")), null);

    assertThat(
            new SegmentSearch(logging, (name, target) -> false, SEGMENTS, PlainFiles.SYSTEM)
                .run(List.of(), ABSENT, List.copyOf(cluster.members())))
        .isEmpty();
    assertThat(events)
        .extracting(SubstituteLoggingEvent::getMessage)
        .anyMatch(line -> line.contains("pg_wal on b") && line.contains("not today"));
  }

  @Test
  void noWalIsKnownToBeSharedWithoutTheHistoryOfALaterTimeline() throws Exception {
    Files.createDirectories(host.settings().stateDirectory());
    Archive archive = new Archive(host, Path.of("restore"));
    assertThat(archive.knownSharedUpTo(1)).as("before the store has answered").isZero();

    archive.observe(new ClusterState(Map.of(), null));
    assertThat(archive.knownSharedUpTo(1)).as("before the first primary").isEqualTo(Long.MAX_VALUE);

    archive.observe(
        new ClusterState(
            Map.of(Key.POSITION.path(), new StoredValue(1, PRIMARY.end().encode())), null));
    assertThat(archive.knownSharedUpTo(2)).as("on the cluster's timeline").isZero();
    assertThat(archive.knownSharedUpTo(1)).as("without an archive").isZero();
  }

  private UnarchivedWal lackingFromFive(Data local) {
    String backlog = new ArchiveBacklog(2, 8 * SIZE, 0, LsnRanges.ALL.minus(0, 5 * SIZE)).encode();
    return new UnarchivedWal(
        host,
        local,
        new ClusterState(Map.of(Key.ARCHIVE_BACKLOG.path(), new StoredValue(1, backlog)), null));
  }

  private List<String> search(List<String> failed, LsnRanges absent) {
    Archiving.Restorer restorer =
        (name, target) ->
            Files.exists(archive.resolve(name))
                && Files.exists(Files.copy(archive.resolve(name), target));
    return new SegmentSearch(host, restorer, SEGMENTS, PlainFiles.SYSTEM)
        .run(failed, absent, List.of());
  }

  private static void create(Path directory, int... numbers) throws IOException {
    for (int number : numbers) {
      Files.write(
          Files.createDirectories(directory).resolve(name(number)),
          PlainFiles.segment(number * SIZE, PlainFiles.SYSTEM));
    }
  }

  private static String name(int number) {
    return SEGMENTS.nameAt(number * SIZE);
  }
}
