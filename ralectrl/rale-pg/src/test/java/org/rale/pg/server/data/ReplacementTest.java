package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.PlainFiles.SEGMENT;
import static org.rale.pg.host.PlainFiles.TABLE;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.tablespace;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** A clone deletes only what rale-pg has created, and what no database uses. */
final class ReplacementTest {
  @TempDir Path home;
  private Host host;
  private Path data;
  private Replacement replacement;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    data = host.data().path();
    replacement = new Replacement(host);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void administratorsDataNewIsRefusedEvenAfterAnEarlierClone(boolean keep) throws Exception {
    swap(keep);
    Path file = write(home.resolve("data.new/dump"), "mine");
    assertThatThrownBy(() -> replacement.begin(keep)).hasMessageContaining("is in the way");
    assertThat(file).hasContent("mine");
  }

  @Test
  void administratorsDataReplacedIsNeitherRemovedNorTakenForTheData() throws Exception {
    database(replacement.begin(false));
    Path foreign = database(home.resolve("data.replaced"));
    assertThatThrownBy(() -> replacement.finish(false)).hasMessageContaining("is in the way");
    replacement.removeReplaced();
    Disk.delete(data);
    replacement.recover();
    assertThat(new DataLayout(foreign).missingPart()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void formerDataStartOnlyAsAStandbyAndDoNotReturnWhenTheNewAreRemoved(boolean keep)
      throws Exception {
    swap(keep);
    Path former = keep ? host.data().kept().get(0) : home.resolve("data.replaced");
    assertThat(former.resolve("standby.signal")).exists();
    Files.move(data, home.resolve("data.new"));
    replacement.recover();
    assertThat(data).doesNotExist();
  }

  @Test
  void keptOrHalfRemovedDatabaseDoesNotReturnAfterAnInterruptedClone() throws Exception {
    swap(true);
    swap(false);
    Files.delete(home.resolve("data.replaced/PG_VERSION"));
    Disk.delete(data);
    database(replacement.begin(false));
    replacement.recover();
    assertThat(data).doesNotExist();
  }

  @Test
  void filesThatAppearInPlaceOfTheDataDuringACloneAreKept() throws Exception {
    Disk.delete(data);
    database(replacement.begin(false));
    Path file = write(data.resolve("dump"), "mine");
    assertThatThrownBy(() -> replacement.finish(false)).hasMessageContaining("no database");
    assertThat(file).hasContent("mine");
  }

  @Test
  void linkedDataDirectoryIsReplacedWhereItLiesButNotExchanged() throws Exception {
    Path real = Files.move(data, Files.createDirectory(home.resolve("volume")).resolve("real"));
    Files.createSymbolicLink(data, home.relativize(real));

    swap(true);
    swap(false);

    assertThat(data.toRealPath()).isEqualTo(real);
    assertThat(host.data().kept())
        .singleElement()
        .matches(kept -> kept.startsWith(real.getParent()));
    assertThat(home.resolve("volume/real.replaced/PG_VERSION")).exists();
    assertThatThrownBy(new Staging(host)::requireExchangeable).hasMessageContaining("is a link");
  }

  @Test
  void linkedDataDirectoryReturnsAfterACrashBetweenTheRenames() throws Exception {
    Path real = Files.move(data, Files.createDirectory(home.resolve("volume")).resolve("real"));
    Files.createSymbolicLink(data, home.relativize(real));
    Path file = write(data.resolve("rows"), "old");
    database(replacement.begin(false));
    write(data.resolve(DataDirectory.REPLACED_MARK), host.data().version());
    Files.move(real, home.resolve("volume/real.replaced"));

    new Replacement(host).recover();

    assertThat(data.toRealPath()).isEqualTo(real);
    assertThat(file).hasContent("old");
  }

  @Test
  void replacedDataStayWhileTheDatabaseLinksIntoThem() throws Exception {
    swap(false);
    Path link = tablespace(data, home.resolve("data.replaced/space"));
    assertThatThrownBy(replacement::removeReplaced).hasMessageContaining("still links");
    assertThat(link.resolve(TABLE)).hasContent("rows");
  }

  @ParameterizedTest
  @CsvSource({"data, 15", "data.new, 15", "data.kept-1, ''"})
  void tablespaceThatAnotherDirectoryReachesByAnotherPathStays(String name, String version)
      throws Exception {
    tablespace(data, home.resolve("space"));
    swap(false);
    Path other = name.equals("data") ? data : database(home.resolve(name));
    write(other.resolve("PG_VERSION"), version);
    Path link =
        tablespace(other, Files.createSymbolicLink(home.resolve("alias"), home.resolve("space")));
    replacement.removeReplaced();
    assertThat(link.resolve(TABLE)).hasContent("rows");
  }

  @Test
  void formerLinkThatNowLeadsIntoTheNewDataIsNotFollowed() throws Exception {
    tablespace(data, data.resolve("space"));
    swap(false);
    Path table = write(data.resolve("space/" + TABLE), "new");
    replacement.removeReplaced();
    assertThat(table).hasContent("new");
  }

  @Test
  void onlyTheTablespaceOfTheReplacedVersionIsRemoved() throws Exception {
    write(data.resolve("PG_VERSION"), "14");
    tablespace(data, home.resolve("space"));
    write(home.resolve("space/PG_14_1/table"), "old");
    swap(false);
    replacement.removeReplaced();
    assertThat(PlainFiles.names(home.resolve("space"))).containsExactly("PG_15_202209061");
  }

  @Test
  void otherFilesBesideALinkedWalAndBehindOtherLinksStay() throws Exception {
    Path wal = Files.move(data.resolve("pg_wal"), home.resolve("wal"));
    Files.createSymbolicLink(data.resolve("pg_wal"), wal);
    Path compressed = write(wal.resolve(SEGMENT + ".gz"), "mine");
    Path dump = write(home.resolve("dumps/monday"), "mine");
    Files.createSymbolicLink(data.resolve("dumps"), dump.getParent());
    assertThat(new UnmanagedFiles(data).besideLinkedFiles()).containsExactly(compressed);
    swap(false);
    replacement.removeReplaced();
    assertThat(Disk.list(wal)).containsExactly(compressed);
    assertThat(dump).hasContent("mine");
  }

  @Test
  void nextAttemptClearsItsClaimsExceptForOtherFilesAndLocationsInUse() throws Exception {
    Path fresh = database(replacement.begin(false));
    tablespace(fresh, replacement.claim(home.resolve("abandoned")));
    Path notes = write(home.resolve("abandoned/notes"), "mine");
    Path link = tablespace(data, replacement.claim(home.resolve("taken")));
    Path older = write(link.resolve("PG_14_1/table"), "old");
    replacement.begin(false);
    assertThat(fresh).doesNotExist();
    assertThat(Disk.list(notes.getParent())).containsExactly(notes);
    assertThat(List.of(link.resolve(TABLE), older)).allMatch(Files::exists);
  }

  @Test
  void replacedDataDoNotReturnWhileThereAreOthers() throws Exception {
    swap(false);
    database(replacement.begin(false));
    replacement.recover();
    assertThat(replacement.isRemovable()).isTrue();
  }

  @Test
  void administratorsLinkNamedDataReplacedIsNotTakenForALeftover() throws Exception {
    Files.createSymbolicLink(
        home.resolve("data.replaced"), Files.createDirectory(home.resolve("empty")));
    assertThatThrownBy(() -> replacement.begin(false)).hasMessageContaining("is in the way");
  }

  @Test
  void onlyAnAbsolutePathIsAClaim() throws Exception {
    Path table = write(home.resolve("space/" + TABLE), "rows");
    replacement.begin(false);
    replacement.claim(Path.of("").toRealPath().relativize(home.resolve("space")));
    replacement.begin(false);
    assertThat(table).exists();
  }

  @Test
  void locationStaysIfItIsALinkOrADatabaseLinksToIt() throws Exception {
    Path empty = Files.createDirectory(home.resolve("space"));
    Files.createSymbolicLink(data.resolve("pg_tblspc/1"), empty);
    Path alias = Files.createSymbolicLink(home.resolve("alias"), home.resolve("bin"));
    for (Path location : List.of(empty, alias)) {
      new LinkedFiles(host, home.resolve("data.new")).removeIfEmpty(location);
      assertThat(location).exists();
    }
  }

  private void swap(boolean keep) throws Exception {
    database(replacement.begin(keep));
    replacement.finish(keep);
  }
}
