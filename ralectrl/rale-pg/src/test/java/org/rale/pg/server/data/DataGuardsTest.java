package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.rale.pg.host.PlainFiles.SEGMENT;
import static org.rale.pg.host.PlainFiles.TABLE;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.tablespace;
import static org.rale.pg.host.PlainFiles.write;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.States;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** Where a new database is put, whether it has room, and what goes with a discarded one. */
final class DataGuardsTest {
  /** The size of a sparse file. The free space of a busy machine changes by much less. */
  private static final long HUGE = 64L << 30;

  @TempDir Path home;
  private Host host;
  private Path data;
  private Path space;
  private Staging staging;
  private Replacement replacement;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    data = host.data().path();
    space = home.resolve("space");
    staging = new Staging(host);
    replacement = new Replacement(host);
  }

  private Path linkWal(Path location) throws IOException {
    Files.createSymbolicLink(data.resolve("pg_wal"), Files.move(data.resolve("pg_wal"), location));
    return location;
  }

  /** The programs in bin_directory come first in the PATH. */
  private void pretendMountPoint(Path directory) throws IOException {
    Path program =
        write(home.resolve("bin/mountpoint"), "#!/bin/sh\n[ \"$2\" = '" + directory + "' ]\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();
  }

  private static void forbidWriting(Path directory) {
    assertThat(directory.toFile().setWritable(false)).isTrue();
    assumeFalse(Files.isWritable(directory), "root may write anywhere");
  }

  @Test
  void mountPointIsNeitherClonedNorExchanged() throws Exception {
    pretendMountPoint(data);

    assertThatThrownBy(() -> replacement.begin(true)).hasMessageContaining("cannot be renamed");
    assertThatThrownBy(staging::requireExchangeable).hasMessageContaining("cannot be renamed");
  }

  @Test
  void cloneIsRefusedBeforeItBeginsIfTheDataCannotBeRenamed() {
    forbidWriting(home);

    assertThatThrownBy(() -> replacement.requireSwappable(false))
        .hasMessageContaining("could not rename");
  }

  @Test
  void cutoverIsRefusedIfAUsersDirectoryCannotBeMoved() throws Exception {
    assertThat(write(data.resolve("notes"), "mine").toFile().setWritable(false)).isTrue();
    Path dumps = Files.createDirectory(data.resolve("dumps"));
    staging.requireExchangeable();
    forbidWriting(dumps);

    assertThatThrownBy(staging::requireExchangeable).hasMessageContaining("preserve " + dumps);
  }

  @Test
  void administratorsDataReplacedHindersOnlyACloneThatNeedsItsName() throws Exception {
    Path replaced = Files.createDirectory(home.resolve("data.replaced"));
    replacement.requireSwappable(/* keep= */ false);

    Path dump = write(replaced.resolve("dump"), "mine");
    database(replacement.begin(/* keep= */ true));
    replacement.finish(/* keep= */ true);

    assertThat(dump).hasContent("mine");
  }

  @Test
  void secondCloneRemovesWhatTheFirstHasReplacedWithItsLocation() throws Exception {
    tablespace(data, space);
    for (String rows : List.of("first", "second")) {
      write(database(replacement.begin(false)).resolve("base/1/1"), rows);
      replacement.finish(false);
    }

    assertThat(home.resolve("data.replaced/base/1/1")).hasContent("first");
    assertThat(space).doesNotExist();

    replacement.removeReplaced();
    assertThat(home.resolve("data.replaced")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0"})
  void replacedDataWithoutARecordedVersionHaveThatOfThePrograms(String mark) throws Exception {
    Path replaced = database(home.resolve("data.replaced"));
    write(replaced.resolve(DataDirectory.REPLACED_MARK), mark);
    tablespace(replaced, space);
    write(space.resolve("PG_14_1/table"), "old");

    replacement.removeReplaced();

    assertThat(PlainFiles.names(space)).containsExactly("PG_14_1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void emptiedDataDirectoryIsReplacedWithoutACopy(boolean keep) throws Exception {
    Disk.delete(data);
    write(data.resolve(DataDirectory.REPLACED_MARK), "15");

    database(replacement.begin(keep));
    replacement.finish(keep);

    assertThat(host.data().hasDatabase()).isTrue();
    assertThat(PlainFiles.names(home)).containsExactly("bin", "conf", "data");
  }

  @Test
  void nextAttemptClearsEveryClaimAndThenForgetsThem() throws Exception {
    replacement.begin(false);
    write(replacement.claim(space).resolve(TABLE), "unfinished");
    write(replacement.claim(home.resolve("wal")).resolve(SEGMENT), "unfinished");

    replacement.begin(false);
    assertThat(List.of(space, home.resolve("wal"))).noneMatch(Files::exists);

    Path later = write(space.resolve(TABLE), "of another database");
    replacement.begin(false);
    assertThat(later).exists();
  }

  @Test
  void claimOfAnOverwrittenServerIsClearedWhollyIfTheServerDoesNotLinkThere() throws Exception {
    host.data().markOverwritten();
    write(space.resolve(SEGMENT), "unfinished");

    new LinkedFiles(host, home.resolve("data.new")).release(space);

    assertThat(space).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nextAttemptInPlaceFindsTheTablesOfTheLastOne(boolean cutover) throws Exception {
    staging.begin(15);
    new Overwrite(host).moveTo(cutover ? staging.database() : replacement.begin(false), Set.of());

    if (cutover) {
      staging.discardDatabase();
    } else {
      replacement.begin(false);
    }

    assertThat(data.resolve("base/1/1")).exists();
  }

  @Test
  void tablesOfAnotherVersionAreNotLeftToARestore() throws Exception {
    write(data.resolve("PG_VERSION"), "14");

    new Overwrite(host).moveTo(home.resolve("data.new"), Set.of());

    assertThat(PlainFiles.names(home.resolve("data.new"))).containsExactly("PG_VERSION");
  }

  @Test
  void p15LinkedWalIsOverwrittenUnlessAKeptDatabaseSharesIt() throws Exception {
    Path wal = linkWal(home.resolve("wal"));
    Path kept = Files.createDirectory(home.resolve("data.kept-1"));
    Files.createSymbolicLink(kept.resolve("pg_wal"), wal);
    new Overwrite(host).delete();
    assertThat(wal.resolve(SEGMENT)).exists();

    Disk.delete(kept);
    new Overwrite(host).delete();
    assertThat(wal).isEmptyDirectory();
  }

  @Test
  void tablespaceOfTheOldVersionGoesEvenIfTheUpgradedDatabaseSharesItsLocation() throws Exception {
    staging.begin(15);
    tablespace(data, space);
    tablespace(database(staging.superseded()), space);
    write(staging.superseded().resolve("PG_VERSION"), "14");
    write(space.resolve("PG_14_1/table"), "old");

    staging.discard();

    assertThat(PlainFiles.names(space)).containsExactly("PG_15_202209061");
  }

  @Test
  void discardedUpgradeTakesOnlyItsOwnVersionFromASharedLocation() throws Exception {
    staging.begin(16);
    tablespace(data, space);
    tablespace(database(staging.database()), space);
    write(space.resolve("PG_16_1/table"), "new");

    staging.begin(16);

    assertThat(PlainFiles.names(space)).containsExactly("PG_15_202209061");
    assertThat(staging.database()).doesNotExist();
  }

  @Test
  void p14UndecidedServerBeginsNoOtherCutover() throws Exception {
    prepare(Cutover.Kind.RESTORE, /* inPlace= */ false);
    database(staging.database());
    staging.beginConversion("7f");

    assertThatThrownBy(() -> staging.begin(15)).hasMessageContaining("has not concluded");
  }

  @Test
  void p14UnfinishedDatabaseIsNotConverted() throws Exception {
    staging.begin(15);
    database(staging.database());

    assertThatThrownBy(() -> staging.beginConversion("7f")).hasMessageContaining("not prepared");
  }

  private Staging.Plan prepare(Cutover.Kind kind, boolean inPlace) throws Exception {
    Staging.Plan plan = new Staging.Plan("7f", kind, host.programs(), 3, true, inPlace);
    staging.begin(15);
    staging.complete(plan);
    return plan;
  }

  private static ClusterState committed(String id, String... more) {
    String cutover = "cutover=version=1 id=%s kind=upgrade phase=committed node=b".formatted(id);
    return States.of(
        Stream.concat(Stream.of(cutover, "last=b", "system=7"), Stream.of(more))
            .toArray(String[]::new));
  }

  @ParameterizedTest
  @CsvSource({
    "UPGRADE, true,  7f, abandoned=9, true",
    "UPGRADE, false, 7f, abandoned=9, false",
    "UPGRADE, true,  80, abandoned=9, false",
    "UPGRADE, true,  7f, last=c,      false",
    "RESTORE, true,  7f, abandoned=3, true",
    "RESTORE, true,  7f, abandoned=2, false"
  })
  void p15PlanAllowsOverwritingOnlyForItsOwnCutoverAndPrimary(
      Cutover.Kind kind, boolean inPlace, String id, String key, boolean allows) {
    Staging.Plan plan = new Staging.Plan("7f", kind, home, 3, true, inPlace);

    assertThat(plan.allowsOverwriting(committed(id, key))).isEqualTo(allows);
  }

  @Test
  void p14PlanCountsOnlyInRalePgsDirectoryAndIfItIsWhole() throws Exception {
    Staging.Plan plan = prepare(Cutover.Kind.UPGRADE, /* inPlace= */ false);
    assertThat(staging.awaitingClone(committed("7f"))).isEqualTo(plan);
    assertThat(staging.awaitingClone(committed("80"))).isNull();

    Files.delete(staging.file("rale-pg.staging"));
    assertThat(staging.awaitingClone(committed("7f"))).isNull();

    write(staging.file("plan"), "version=1 id=7f programs=/usr\0\0");
    assertThat(staging.plan()).isNull();
  }

  @Test
  void newDatabaseGetsItsWalAndTablespacesBesideTheServers() throws Exception {
    Path wal = linkWal(home.resolve("wal"));
    tablespace(data, space);
    staging.begin(15);
    write(database(staging.database()).resolve("pg_wal/" + SEGMENT), "new");

    staging.placeWal();

    assertThat(staging.database().resolve("pg_wal").toRealPath()).hasFileName("wal.clone");
    assertThat(staging.database().resolve("pg_wal/" + SEGMENT)).hasContent("new");
    assertThat(wal.resolve(SEGMENT)).hasContent("15");
    assertThat(
            staging.locate(Map.of("16384", home.resolve("former"), "7", home.resolve("dropped"))))
        .isEqualTo(Map.of("16384", home.resolve("space.clone"), "7", home.resolve("dropped")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void walStaysInTheNewDatabaseIfTheServersIsOnNoOtherDisk(boolean lost) throws Exception {
    if (lost) {
      Disk.delete(linkWal(home.resolve("wal")));
    }
    staging.begin(15);
    database(staging.database());

    staging.placeWal();

    assertThat(new DataLayout(staging.database()).links()).isEmpty();
  }

  @Test
  void cutoverIsRefusedIfItsWalFindsNoEmptyDirectory() throws Exception {
    linkWal(home.resolve("wal"));
    write(home.resolve("wal.clone/dump"), "mine");

    assertThatThrownBy(() -> staging.requireRoomForCopy(0, Map.of())).hasMessageContaining("empty");
  }

  @Test
  void locationMayHaveLostAndFoundButMustBeADirectory() throws Exception {
    Files.createDirectories(space.resolve("lost+found"));
    Path file = write(home.resolve("file"), "mine");
    Locations locations = new Locations(host);

    assertThat(locations.choose("1", space)).isEqualTo(space);
    assertThat(locations.choose("2", file)).isEqualTo(home.resolve("file.clone"));
    assertThat(locations.choose("pg_wal", data.resolve("wal"))).isEqualTo(home.resolve("data.wal"));
    assertThatThrownBy(() -> locations.choose("3", file.resolve("below")))
        .hasMessageContaining("needs the directory");
  }

  @Test
  void locationOnAMountPointStaysOnItsDisk() throws Exception {
    tablespace(data, space);
    pretendMountPoint(space);

    assertThat(new Locations(host).choose("1", space)).isEqualTo(space.resolve("rale-pg"));
  }

  @Test
  void linkThroughTheDataDirectoryIsStraightenedWithoutMovingItsFiles() throws Exception {
    Path link =
        tablespace(
            data, Files.createSymbolicLink(data.resolve("way"), Files.createDirectory(space)));
    Locations locations = new Locations(host);

    locations.move(locations.outsideOf(new DataLayout(data)));

    assertThat(Files.readSymbolicLink(link)).isEqualTo(space);
    assertThat(link.resolve(TABLE)).hasContent("rows");
  }

  @Test
  void tablespaceThatLeavesTheDataDirectoryStaysPrivate() throws Exception {
    Path link = tablespace(data, data.resolve("space"));
    Locations locations = new Locations(host);

    locations.move(locations.outsideOf(new DataLayout(data)));

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(link)))
        .isEqualTo("rwx------");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void serverOnANewDatabaseIsEndedBeforeThatIsDiscarded(boolean wholly) throws Exception {
    staging.begin(15);
    // A process is recognized by its name and its directory. This one ends on QUIT.
    Path program = write(home.resolve("postgres"), "#!/bin/sh\necho\nread line\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();
    Process server =
        new ProcessBuilder("env", "--default-signal", program.toString())
            .directory(database(staging.database()).toFile())
            .start();
    try {
      assertThat(server.getInputStream().read()).isEqualTo('\n');

      if (wholly) {
        staging.discard();
      } else {
        staging.discardDatabase();
      }

      assertThat(server.waitFor(10, TimeUnit.SECONDS)).isTrue();
    } finally {
      server.destroyForcibly();
    }
  }

  @Test
  void workWithRoomToSpareIsNotGivenUp() throws Exception {
    assertThat(staging.isShortOfRoom()).isFalse();
    staging.begin(15);
    tablespace(database(staging.database()), space);

    assertThat(staging.isShortOfRoom()).isFalse();
  }

  private static void inflate(Path file) throws IOException {
    Files.createDirectories(file.getParent());
    try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(HUGE);
    }
  }

  @ParameterizedTest
  @CsvSource({
    // The file, and whether it makes room in place and for a clone.
    "data/base/1/2,            true,  false",
    "data/pg_wal/big,          true,  false",
    "space/big,                true,  false",
    "data/dump,                false, false",
    "data.new/base/1/2,        true,  true"
  })
  void onlyWhatTheWorkDeletesCountsAsFree(String file, boolean inPlace, boolean forClone)
      throws Exception {
    tablespace(data, space);
    inflate(home.resolve(file));
    long bytes = home.toFile().getUsableSpace() + HUGE / 2;

    assertThat(FreeSpace.inPlace(host.data()).shortage(bytes, List.of()).isEmpty())
        .isEqualTo(inPlace);
    assertThat(FreeSpace.forClone(host.data()).shortage(bytes, List.of()).isEmpty())
        .isEqualTo(forClone);
    assertThat(FreeSpace.besideServer(host.data(), "").shortage(bytes, List.of())).isPresent();
  }

  @Test
  void onlyAServerWithDataIsAdvisedToOverwriteThem() throws Exception {
    assertThat(FreeSpace.forClone(host.data()).shortage(1L << 62, List.of()).orElseThrow())
        .endsWith("--in-place on this server");
    Disk.delete(data);
    assertThat(FreeSpace.forClone(host.data()).shortage(1L << 62, List.of()).orElseThrow())
        .endsWith(FreeSpace.ENLARGE);
  }

  @Test
  void newTablespaceNeedsAsMuchRoomAsTheLocalOne() throws Exception {
    tablespace(data, space);
    for (long size = 0; size <= home.toFile().getUsableSpace() + HUGE / 2; size += HUGE) {
      inflate(space.resolve("big" + size));
    }
    FreeSpace room = FreeSpace.inPlace(host.data());
    Path location = home.resolve("not/yet/there");

    room.require(0, Map.of("7", location));
    assertThatThrownBy(() -> FreeSpace.forClone(host.data()).require(0, Map.of("16384", location)))
        .hasMessageContaining(location + " has only");
  }
}
