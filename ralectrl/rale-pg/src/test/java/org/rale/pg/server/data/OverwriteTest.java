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
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** Work in place deletes the database, and nothing else (P-15). */
final class OverwriteTest {
  private static final Set<String> TABLESPACES = Set.of("16384");

  @TempDir Path home;
  private Host host;
  private Path data;
  private Path fresh;
  private Path space;
  private Overwrite overwrite;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    data = host.data().path();
    fresh = home.resolve("data.new");
    space = home.resolve("space");
    overwrite = new Overwrite(host);
  }

  @Test
  void deletionMakesTheDataUnstartableAndSparesOtherFiles() throws Exception {
    tablespace(data, space);
    List<Path> others =
        List.of(
            write(space.resolve("dump"), ""),
            write(space.resolve("PG_14_1/table"), ""),
            write(data.resolve("pg_wal/notes"), ""));

    overwrite.delete();

    assertThat(host.data().isOverwritten()).isTrue();
    assertThat(
            List.of(
                data.resolve("global/pg_control"),
                data.resolve("base"),
                data.resolve("pg_wal/" + SEGMENT),
                space.resolve(TABLE)))
        .noneMatch(Files::exists);
    assertThat(others).allMatch(Files::exists);
  }

  @Test
  void onlyTheTablesThatABackupCanUseAreLeftToIt() throws Exception {
    tablespace(data, space);
    Files.createSymbolicLink(
        data.resolve("pg_wal"), Files.move(data.resolve("pg_wal"), home.resolve("wal")));
    assertThat(overwrite.locations()).isEqualTo(Map.of("16384", space));

    assertThat(overwrite.moveTo(fresh, TABLESPACES)).containsValue(space);
    assertThat(List.of(space.resolve(TABLE), fresh.resolve("base/1/1"))).allMatch(Files::exists);
    assertThat(overwrite.moveTo(fresh, Set.of())).isEmpty();
    assertThat(space).isEmptyDirectory();
  }

  @Test
  void tablespaceOfAKeptDatabaseIsNeitherDeletedNorOfferedToARestore() throws Exception {
    tablespace(data, space);
    tablespace(database(home.resolve("data.kept-1")), space);
    assertThat(overwrite.moveTo(fresh, TABLESPACES)).isEmpty();
    assertThat(space.resolve(TABLE)).hasContent("rows");
  }

  @Test
  void tablespaceInsideTheOldDataIsNoPlaceForTheNew() throws Exception {
    tablespace(data, data.resolve("space"));
    assertThat(overwrite.locations()).isEmpty();
  }

  @Test
  void copyWithoutAPlaceForATablespaceIsRefused() throws Exception {
    write(home.resolve("space.clone/dump"), "mine");
    Path link = tablespace(data, space);
    overwrite.requireLocations(Map.of("16384", space));

    write(space.resolve("dump"), "mine");
    assertThatThrownBy(() -> overwrite.requireLocations(Map.of("16384", space)))
        .hasMessageContaining("empty");
    Files.delete(link);
    assertThatThrownBy(() -> overwrite.requireLocations(Map.of("16384", space)))
        .hasMessageContaining("empty");
  }

  @Test
  void tablesOfAnUnfinishedCopyReturnOnlyToOverwrittenDataThatHaveNone() throws Exception {
    Path table = write(fresh.resolve("base/1/1"), "unfinished");
    host.data().markOverwritten();
    overwrite.takeBack(fresh);
    assertThat(table).as("the data have tables").exists();

    Disk.delete(data.resolve("base"));
    host.data().markComplete();
    overwrite.takeBack(fresh);
    assertThat(table).as("they are not overwritten").exists();

    host.data().markOverwritten();
    Files.delete(data.resolve("PG_VERSION"));
    overwrite.takeBack(fresh);
    assertThat(table).as("they were removed").exists();

    write(data.resolve("PG_VERSION"), "15");
    overwrite.takeBack(fresh);
    assertThat(data.resolve("base/1/1")).hasContent("unfinished");
  }

  @Test
  void nextAttemptClearsOnlyItsOwnVersionAndOnlyFromOverwrittenData() throws Exception {
    write(data.resolve("PG_VERSION"), "14");
    tablespace(data, space);
    Path dump = write(space.resolve("dump"), "mine");
    new LinkedFiles(host, fresh).release(space);
    assertThat(space.resolve(TABLE)).exists();

    host.data().markOverwritten();
    new LinkedFiles(host, fresh).release(space);
    assertThat(Disk.list(space)).containsExactly(dump);
  }
}
