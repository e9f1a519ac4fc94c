package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.PlainFiles.SEGMENT;
import static org.rale.pg.host.PlainFiles.TABLE;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.tablespace;
import static org.rale.pg.host.PlainFiles.write;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.rules.model.Consent;

/** What a clone and a rewind may delete, tried on directories that only look like databases. */
class DataFilesTest {

  @TempDir Path home;
  private Path data;
  private Host host;
  private Replacement replacement;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    data = host.data().path();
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

    assertThat(request.isPending()).isTrue();
    request.complete();
    assertThat(request.isPending()).isFalse();
  }

  @Test
  void consentOfRelease06AllowsAnyBackupButNoBadPagesAndEndsWithAPlainRequest() throws Exception {
    Files.createDirectories(host.settings().stateDirectory());
    write(home.resolve("data.reinit"), "version=1 lock=7 discards=true\n");
    ReinitRequest request = new ReinitRequest(host.settings());

    assertThat(request.consent()).isEqualTo(new Consent.ToReinit(7, true));
    assertThat(request.terms().orElseThrow().allowsBackup("20260101-020000F")).isTrue();
    assertThat(request.terms().orElseThrow().force()).isFalse();
    request.submit();
    assertThat(request.consent()).isEqualTo(Consent.NONE);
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
    own.restore(file.getParent(), /* byCommand= */ false);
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

  @Test
  void certificatesAndIncludedFilesReplaceThoseOfThePrimary() throws Exception {
    List<String> names =
        List.of("postgresql.conf", "server.crt", "server.key", "ca.pem", "conf.d/memory");
    Path copy = home.resolve("data.new");
    for (String name : names) {
      write(data.resolve(name), "local");
      write(copy.resolve(name), "primary");
    }
    Path extra = write(copy.resolve("extra.conf"), "primary");
    configurationAfterClone(DataDirectory.system(data));
    names.forEach(name -> assertThat(copy.resolve(name)).hasContent("local"));
    assertThat(extra).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"PG_VERSION", "global/pg_control", "base", "pg_wal"})
  void copyWithoutAnEssentialPartIsIncomplete(String part) throws Exception {
    Disk.delete(data.resolve(part));
    assertThat(new DataLayout(data).missingPart()).isEqualTo(part);
  }

  @Test
  void emptyLocationIsChosenOnlyOnceAndNeverInsideAnotherDatabase() throws Exception {
    Locations locations = new Locations(host);
    assertThat(locations.choose("1", home.resolve("space")))
        .isNotEqualTo(locations.choose("2", home.resolve("space")));
    assertThat(locations.choose("3", database(home.resolve("data.replaced")).resolve("space")))
        .isEqualTo(home.resolve("data.tablespace-3"));
  }

  @Test
  void noFileOfTheOldDatabaseIsCarriedIntoTheNewOne() throws Exception {
    String names =
        """
        pg_commit_ts pg_logical pg_multixact pg_replslot pg_serial pg_subtrans pg_twophase pg_xact
        backup_label tablespace_map postmaster.pid standby.signal recovery.signal promote
        rale-pg.replaced rale-pg.swapping pg_tde orioledb_data orioledb_undo
        """;
    for (String name : names.split("\\s")) {
      write(data.resolve(name), "old");
    }
    write(data.resolve("base.tar"), "mine");
    new UnmanagedFiles(data).setAside(0);
    assertThat(Disk.list(home.resolve("data.aside/saved")))
        .map(Disk::name)
        .containsExactly("base.tar");
  }

  @Test
  void savedFileWaitsForADatabaseAndIsNotOverwrittenByASecondAttempt() throws Exception {
    Path notes = write(data.resolve("notes"), "mine");
    UnmanagedFiles files = new UnmanagedFiles(data);
    files.setAside(0);
    Files.delete(data.resolve("PG_VERSION"));
    files.putBack();
    assertThat(notes).doesNotExist();

    write(data.resolve("PG_VERSION"), "15");
    write(notes, "the primary's");
    files.setAside(0);
    files.putBack();
    assertThat(notes).hasContent("mine");
  }

  @Test
  void savedFileWhoseNameATablespaceHasTakenIsKeptBesideIt() throws Exception {
    write(data.resolve("space"), "mine");
    new UnmanagedFiles(data).setAside(0);
    Path link = tablespace(data, data.resolve("space"));
    new UnmanagedFiles(data).putBack();
    assertThat(link.resolve(TABLE)).hasContent("rows");
    assertThat(Disk.list(data))
        .filteredOn(file -> Disk.name(file).startsWith("space.kept-"))
        .map(Disk::read)
        .containsExactly("mine");
  }

  @Test
  void locationThatIsReachedThroughTheDataDirectoryGetsItsRealPath() throws Exception {
    Path outside = Files.createDirectory(home.resolve("outside"));
    assertThat(
            new Locations(host).choose("1", Files.createSymbolicLink(data.resolve("way"), outside)))
        .isEqualTo(outside);
  }

  @Test
  void userFileBesideAnInnerTablespaceKeepsItsPath() throws Exception {
    tablespace(data, data.resolve("space"));
    Path note = write(data.resolve("space/README"), "mine");
    new UnmanagedFiles(data).setAside(0);
    Path foreign = write(home.resolve("data.aside/dump"), "mine");
    new UnmanagedFiles(data).putBack();
    Locations locations = new Locations(host);
    locations.move(locations.outsideOf(new DataLayout(data)));
    assertThat(List.of(note, foreign)).allMatch(Files::exists);
  }

  @Test
  void savedConfigurationOutlastsAnAttemptThatHasChangedTheData() throws Exception {
    Path file = write(data.resolve("postgresql.conf"), "local");
    new ConfigurationFiles(host).save(PlainFiles.SYSTEM);
    Files.delete(file);
    assertThat(configurationAfterClone(PlainFiles.SYSTEM)).hasContent("local");

    write(file, "as pg_rewind has left it");
    new Overwrite(host).delete();
    assertThat(configurationAfterClone(PlainFiles.SYSTEM)).hasContent("local");
  }

  @ParameterizedTest
  @ValueSource(strings = {"recovery_target_xid = 7", "recovery_target_timeline = 2"})
  void recoveryThatAnAdministratorHasPreparedIsLeftAlone(String setting) throws Exception {
    write(data.resolve("postgresql.conf"), setting);
    RecoveryTarget.requireNone(host.data());
    write(data.resolve("recovery.signal"), "");
    assertThatThrownBy(() -> RecoveryTarget.requireNone(host.data()))
        .hasMessageContaining("leaves the data untouched");
  }

  private void swap(boolean keep) throws Exception {
    database(replacement.begin(keep));
    replacement.finish(keep);
  }
}
