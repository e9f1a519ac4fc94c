package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.PlainFiles.SEGMENT;
import static org.rale.pg.host.PlainFiles.TABLE;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.tablespace;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Cutover;
import org.rale.pg.host.CrashingDisk;
import org.rale.pg.host.CrashingDisk.Work;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DiskImage;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** What a kill or a loss of power leaves at each step, of files that only look like databases. */
final class DataCrashTest {
  private static final String LINKED_TABLE = "pg_tblspc/16384/" + TABLE;

  @TempDir Path home;
  private Host host;
  private Path data;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    data = host.data().path();
  }

  /** Judges each state that a crash can leave, and ends with a loss of power after the work. */
  private void interrupt(Work work, Work judge) throws Exception {
    DiskImage.Store images = new DiskImage.Store();
    CrashingDisk.Recording recording = new CrashingDisk(home, images).record(work);
    assertThat(recording.steps()).isNotEmpty();
    for (Map.Entry<DiskImage, String> crash : recording.crashes().entrySet()) {
      images.load(crash.getKey());
      try {
        judge.run();
      } catch (Exception | AssertionError e) {
        throw new AssertionError("after " + crash.getValue(), e);
      }
    }
    images.load(recording.durable());
  }

  private void losePowerAfter(Work work) throws Exception {
    DiskImage.Store images = new DiskImage.Store();
    images.load(new CrashingDisk(home, images).record(work).durable());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void p07SwapLeavesTheOldDataInPlaceOrTheNewWithTheOldBesideThem(boolean keep) throws Exception {
    tablespace(data, keep ? data.resolve("space") : home.resolve("space"));
    Replacement replacement = new Replacement(host);
    write(database(replacement.begin(keep)).resolve("base/1/1"), "new");

    interrupt(
        () -> replacement.finish(keep),
        () -> {
          replacement.recover();
          Path old =
              !Disk.read(data.resolve("base/1/1")).equals("new")
                  ? data
                  : keep ? host.data().kept().getFirst() : home.resolve("data.replaced");
          assertThat(new DataLayout(data).missingPart()).isEmpty();
          assertThat(old.resolve(LINKED_TABLE)).hasContent("rows");
          assertThat(Files.readSymbolicLink(old.resolve("pg_tblspc/16384"))).isAbsolute();
          assertThat(old.resolve("rale-pg.swapping")).doesNotExist();
        });

    assertThat(data.resolve("base/1/1")).hasContent("new");
  }

  @Test
  void halfRemovedDataAreNoDatabaseAndTheirRemovalCanBeCompleted() throws Exception {
    tablespace(data, home.resolve("space"));
    Replacement replacement = new Replacement(host);
    database(replacement.begin(false));
    replacement.finish(false);
    Path replaced = home.resolve("data.replaced");

    interrupt(
        replacement::removeReplaced,
        () -> {
          if (Files.exists(replaced.resolve("PG_VERSION"))) {
            assertThat(new DataLayout(replaced).missingPart()).isEmpty();
          }
          replacement.removeReplaced();
          assertThat(Disk.list(replaced)).isEmpty();
          assertThat(home.resolve("space").resolve(TABLE)).doesNotExist();
        });
  }

  @Test
  void p15DataAreMarkedAndLoseTheirControlFileBeforeAnythingElse() throws Exception {
    Path table = tablespace(data, home.resolve("space")).resolve(TABLE);
    List<Path> parts = List.of(table, data.resolve("base/1/1"), data.resolve("pg_wal/" + SEGMENT));
    Path control = data.resolve("global/pg_control");

    interrupt(
        new Overwrite(host)::delete,
        () -> {
          if (Files.exists(control)) {
            assertThat(parts).allMatch(Files::exists);
          } else {
            assertThat(host.data().isOverwritten()).isTrue();
          }
        });

    assertThat(control).doesNotExist();
    assertThat(table).doesNotExist();
  }

  @Test
  void tablesThatWereLeftToARestoreSurviveALossOfPower() throws Exception {
    Path fresh = Files.createDirectory(home.resolve("volume")).resolve("data");

    losePowerAfter(() -> new Overwrite(host).moveTo(fresh, Set.of()));

    assertThat(fresh.resolve("base/1/1")).exists();
    assertThat(fresh.resolve("PG_VERSION")).hasContent("15");
    assertThat(Files.getPosixFilePermissions(fresh)).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1 << 20})
  void p07UsersFilesSurviveACrashWhileTheyAreSavedOrPutBack(long maxCopiedBytes) throws Exception {
    Path script = write(data.resolve("scripts/run"), "mine");
    UnmanagedFiles files = new UnmanagedFiles(data);
    Work judge =
        () -> {
          files.putBack();
          assertThat(script).hasContent("mine");
        };

    interrupt(() -> files.setAside(maxCopiedBytes), judge);
    write(script, "the primary's");
    interrupt(files::putBack, judge);

    assertThat(home.resolve("data.aside")).doesNotExist();
  }

  @Test
  void savedConfigurationSurvivesALossOfPower() throws Exception {
    write(data.resolve("postgresql.conf"), "local");

    losePowerAfter(() -> new ConfigurationFiles(host).save(PlainFiles.SYSTEM));

    assertThat(home.resolve("data.own/postgresql.conf")).hasContent("local");
  }

  @Test
  void halfCreatedStagingDirectoryIsNotInTheWayOfTheNextAttempt() throws Exception {
    Staging staging = new Staging(host);

    interrupt(() -> staging.begin(15), () -> staging.begin(15));

    assertThat(staging.exists()).isTrue();
  }

  @Test
  void halfDiscardedStagingDirectoryIsStillKnownAsRalePgs() throws Exception {
    Staging staging = new Staging(host);
    staging.begin(15);
    write(staging.file("wal/" + SEGMENT), "");

    interrupt(
        staging::discard,
        () -> {
          staging.discard();
          assertThat(Disk.list(home.resolve("data.staging"))).isEmpty();
        });
  }

  @Test
  void p14ConversionBeginsAndEndsDurably() throws Exception {
    Staging staging = new Staging(host);
    staging.begin(15);
    database(staging.database());
    Staging.Plan plan =
        new Staging.Plan("7f", Cutover.Kind.UPGRADE, host.programs(), 3, false, true);

    losePowerAfter(() -> staging.complete(plan));
    losePowerAfter(() -> assertThat(staging.beginConversion("7f")).isEqualTo(plan));
    assertThat(staging.undecided()).isEqualTo("7f");

    losePowerAfter(staging::endConversion);
    assertThat(staging.undecided()).isEmpty();
  }

  @Test
  void discardedDatabaseDoesNotReturnAfterALossOfPower() throws Exception {
    Staging staging = new Staging(host);
    staging.begin(15);
    tablespace(database(staging.database()), home.resolve("space"));
    write(staging.file("wal/" + SEGMENT), "");

    losePowerAfter(staging::discardDatabase);

    assertThat(PlainFiles.names(home.resolve("data.staging"))).containsExactly("rale-pg.staging");
    assertThat(home.resolve("space")).isEmptyDirectory();
  }
}
