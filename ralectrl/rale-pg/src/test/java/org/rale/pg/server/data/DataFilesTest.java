package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.config.Settings;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.ReinitRequest;
import org.slf4j.helpers.NOPLogger;

/** What a clone and a rewind may delete, tried on directories that only look like databases. */
class DataFilesTest {
  private static final String TABLE = "PG_15_202209061/5/16400";
  private static final String SEGMENT = "000000010000000000000001";

  @TempDir Path home;
  private Path data;
  private Host host;
  private Replacement replacement;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    data = database(home.resolve("data"));
    Path postgres = write(home.resolve("bin/postgres"), "#!/bin/sh\necho '(PostgreSQL) 15.1'\n");
    assertThat(postgres.toFile().setExecutable(true)).isTrue();
    String settings =
        "node = a\ndata_directory = %s\nbin_directory = %s\n".formatted(data, postgres.getParent());
    host = new Host(Settings.read(write(home.resolve("conf"), settings)), NOPLogger.NOP_LOGGER);
    replacement = new Replacement(host);
  }

  @Test
  void tablespaceLocationIsChosenOutsideTheDataDirectoryEvenThroughASymlink() throws Exception {
    Path alias = Files.createSymbolicLink(home.resolve("alias"), home);
    Locations locations = new Locations(host);

    assertThat(locations.choose("1", data.resolve("space")))
        .isEqualTo(home.resolve("data.tablespace-1"));
    Disk.delete(data);
    assertThat(locations.choose("2", alias.resolve("data/a/b")))
        .isEqualTo(home.resolve("data.tablespace-2"));
    assertThat(data).doesNotExist();
  }

  @Test
  void reinitRequestSurvivesTheLossOfTheStateDirectory() throws Exception {
    Path state = Files.createDirectories(host.settings().stateDirectory());
    ReinitRequest request = new ReinitRequest(host.settings());
    request.submit();
    Disk.delete(state);

    assertThat(request.poll()).isTrue();
    request.complete();
    assertThat(request.poll()).isFalse();
  }

  @Test
  void reinitRequestOfRelease04SurvivesLossOfStateDirectoryOnceItWasPolled() throws Exception {
    write(host.state("reinit"), "");
    ReinitRequest request = new ReinitRequest(host.settings());
    assertThat(request.poll()).isTrue();
    Disk.delete(host.settings().stateDirectory());

    assertThat(request.poll()).isTrue();
  }

  @Test
  void reinitRequestThatFailsToBeWrittenIsNotLeftPending() {
    ReinitRequest request = new ReinitRequest(host.settings());

    assertThatThrownBy(request::submit).isInstanceOf(IOException.class);
    assertThat(request.poll()).isFalse();
  }

  @Test
  void cloneKeepsLocalConfigurationOnlyIfTheSystemIdentifierMatches() throws Exception {
    write(data.resolve("global/pg_control"), "system-1" + "\0".repeat(512));
    write(data.resolve("postgresql.conf"), "local");
    String system = DataDirectory.system(data);

    assertThat(configurationAfterClone("42")).hasContent("primary");
    assertThat(configurationAfterClone(system)).hasContent("local");
    // DATA.own is still there, as after an interrupted clone.
    Disk.delete(data);
    assertThat(configurationAfterClone("42")).hasContent("primary");
  }

  private Path configurationAfterClone(String system) throws IOException {
    Path file = write(home.resolve("data.new/postgresql.conf"), "primary");
    ConfigurationFiles own = new ConfigurationFiles(host);
    own.save(system);
    own.restore(file.getParent());
    return file;
  }

  @Test
  void tablespaceLocationHoldingAnotherTablespacesCloneIsRefused() throws Exception {
    Locations locations = new Locations(host);
    Path first = locations.choose("1", home.resolve("space"));
    write(home.resolve("space.clone").resolve(TABLE), "in use");

    assertThat(first).isEqualTo(home.resolve("space"));
    assertThatThrownBy(() -> locations.choose("2", home.resolve("space.clone")))
        .hasMessageContaining("empty");
  }

  @Test
  void aTablespaceIsMovedOutOfTheDataDirectory() throws Exception {
    Path link = tablespace(data, data.resolve("space"));

    Locations locations = new Locations(host);
    locations.move(locations.outsideOf(new DataLayout(data)));
    Disk.delete(data.resolve("space"));

    assertThat(link.resolve(TABLE)).hasContent("rows");
  }

  @Test
  void emptyOrDanglingTablespaceLinkIsReportedAsAMissingPart() throws Exception {
    tablespace(data, home.resolve("space"));
    assertThat(new DataLayout(data).missingPart()).isEmpty();

    Disk.delete(home.resolve("space/PG_15_202209061"));
    assertThat(new DataLayout(data).missingPart()).startsWith("tablespace 16384");
    Disk.delete(home.resolve("space"));
    assertThat(new DataLayout(data).missingPart()).startsWith("tablespace 16384");
  }

  @Test
  void removingTheOldDataSparesOtherFilesInItsTablespace() throws Exception {
    Path space = home.resolve("space");
    tablespace(data, space);
    List<Path> others =
        List.of(
            write(space.resolve("20260101-dump.sql"), ""),
            write(space.resolve(SEGMENT), ""),
            write(space.resolve("PG_14_1/table"), ""));
    assertThat(new UnmanagedFiles(data).besideLinkedFiles()).hasSameSizeAs(others);

    swap(false);
    replacement.removeReplaced();

    assertThat(space.resolve(TABLE)).doesNotExist();
    assertThat(others).allMatch(Files::exists);
  }

  @Test
  void removingTheOldDataSparesATablespaceThatARetainedDataDirectoryUses() throws Exception {
    tablespace(data, home.resolve("space"));
    Path kept = tablespace(database(home.resolve("data.kept-1")), home.resolve("space"));

    swap(false);
    replacement.removeReplaced();

    assertThat(kept.resolve(TABLE)).hasContent("rows");
  }

  @Test
  void tablespaceInsideARetainedOldDataDirectoryStaysReachable() throws Exception {
    tablespace(data, data.resolve("space"));

    swap(true);

    assertThat(host.data().kept().get(0).resolve("pg_tblspc/16384/" + TABLE)).hasContent("rows");
  }

  @Test
  void userFilesSurviveACloneAndACrashOfTheAgent() throws Exception {
    tablespace(data, data.resolve("space"));
    Path log = write(data.resolve("log/postgresql-Mon.log"), "last words");
    Path dump = write(data.resolve("pg_dump.sql"), "x".repeat(2 << 20));
    Path note = write(data.resolve("space/README"), "note");
    Path link = Files.createSymbolicLink(data.resolve("backups"), home.resolve("bin"));
    Path label = write(data.resolve("backup_label"), "of the old data");

    new UnmanagedFiles(data).setAside(1 << 20);
    swap(false);
    write(log, "of the primary");
    new UnmanagedFiles(data).putBack();
    replacement.removeReplaced();

    assertThat(log).hasContent("last words");
    assertThat(dump).hasSize(2 << 20);
    assertThat(note).hasContent("note");
    assertThat(link).isSymbolicLink().isNotEmptyDirectory();
    assertThat(List.of(label, data.resolve("space/" + TABLE), home.resolve("data.aside")))
        .noneMatch(Files::exists);
  }

  @Test
  void restoringUserFilesDoesNotOverwriteATablespaceCreatedInTheMeantime() throws Exception {
    write(data.resolve("space/" + TABLE), "stale");
    new UnmanagedFiles(data).setAside(0);
    Path link = tablespace(data, data.resolve("space"));

    new UnmanagedFiles(data).putBack();

    assertThat(link.resolve(TABLE)).hasContent("rows");
  }

  private void swap(boolean keep) throws Exception {
    database(replacement.begin(keep));
    replacement.finish(keep);
  }

  private static Path database(Path directory) throws IOException {
    for (String file :
        List.of("PG_VERSION", "global/pg_control", "base/1/1", "pg_wal/" + SEGMENT)) {
      write(directory.resolve(file), "15");
    }
    Files.createDirectory(directory.resolve("pg_tblspc"));
    return directory;
  }

  private static Path tablespace(Path directory, Path location) throws IOException {
    write(location.resolve(TABLE), "rows");
    return Files.createSymbolicLink(directory.resolve("pg_tblspc/16384"), location);
  }

  private static Path write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }
}
