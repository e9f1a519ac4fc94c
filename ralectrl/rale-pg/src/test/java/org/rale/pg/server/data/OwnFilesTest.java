package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.rale.pg.host.PlainFiles.SYSTEM;
import static org.rale.pg.host.PlainFiles.TABLE;
import static org.rale.pg.host.PlainFiles.tablespace;
import static org.rale.pg.host.PlainFiles.write;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Pairing;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;

/** Which of a server's own files outlast a rewind or a clone (P-07). */
final class OwnFilesTest {
  @TempDir Path home;
  private Host host;
  private Path data;
  private Path fresh;
  private ConfigurationFiles own;
  private UnmanagedFiles files;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    data = host.data().path();
    fresh = home.resolve("data.new");
    own = new ConfigurationFiles(host);
    files = new UnmanagedFiles(data);
    write(data.resolve("postgresql.conf"), "# local");
    write(fresh.resolve("postgresql.conf"), "# primary");
  }

  @Test
  void settingsOfAnotherVersionAreNotSavedEvenWithoutASystemIdentifier() throws Exception {
    Files.delete(data.resolve("global/pg_control"));
    own.save("7");
    assertThat(own.areSaved()).isTrue();

    write(data.resolve("PG_VERSION"), "14");
    own.save("7");
    assertThat(own.areSaved()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"false, true", "true, false"})
  void planSavesNeitherABackupsSettingsNorThoseWithoutADatabase(boolean tested, boolean database)
      throws Exception {
    Staging staging = new Staging(host);
    staging.begin(15);
    staging.complete(new Staging.Plan("7f", Cutover.Kind.RESTORE, home, 3, tested, false));
    if (!database) {
      Files.delete(data.resolve("PG_VERSION"));
    }

    own.save("7");

    assertThat(own.areSaved()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({Pairing.LOGIN + ", true", "replicator, false"})
  void p21ServerOfASecondSiteKeepsItsSettingsThroughAnUpgrade(String user, boolean kept)
      throws Exception {
    write(data.resolve("pg_hba.conf"), "host replication " + user + " all scram-sha-256");

    own.saveForOtherSite("7");
    assertThat(own.areSaved()).isEqualTo(kept);

    own.save("7");
    assertThat(own.areSaved()).as("for a clone of its own site").isFalse();
  }

  @Test
  void fileThatWasRemovedSinceAnEarlierAttemptDoesNotReturn() throws Exception {
    Path extra = write(data.resolve("extra.conf"), "");
    own.save(SYSTEM);
    Files.delete(extra);

    own.save(SYSTEM);
    own.restore(fresh, /* byCommand= */ false);

    assertThat(PlainFiles.names(fresh)).containsExactly("postgresql.conf");
  }

  @ParameterizedTest
  @CsvSource({
    "true,  clone, other.conf,           clone",
    "false, clone, other.conf,",
    "true,       , other.conf,",
    "true,  clone, postgresql.conf,",
    "true,  clone, postgresql.auto.conf, own"
  })
  void restoreCommandOfACloneCommandIsKeptUnlessTheServerHasItsOwn(
      boolean byCommand, String cloned, String ownFile, String effective) throws Exception {
    write(data.resolve(ownFile), " restore_command = 'own'\n");
    own.save(SYSTEM);
    if (cloned != null) {
      new AutoConf(fresh).set("restore_command", cloned);
    }

    own.restore(fresh, byCommand);

    assertThat(new AutoConf(fresh).get("restore_command")).isEqualTo(effective);
  }

  @ParameterizedTest
  @CsvSource({"0, # local", "1, # primary"})
  void upgradedServerKeepsItsAccessRulesEvenIfItsSettingsAreRejected(int exit, String settings)
      throws Exception {
    List<String> ofAccess = List.of("pg_hba.conf", "pg_ident.conf", "server.key");
    for (String name : ofAccess) {
      write(data.resolve(name), "local");
      write(fresh.resolve(name), "primary");
    }
    own.save(SYSTEM);
    write(home.resolve("bin/postgres"), "#!/bin/sh\nexit " + exit + "\n");

    own.restoreAfterUpgrade(fresh, /* byCommand= */ false, new Runner(host));

    assertThat(fresh.resolve("postgresql.conf")).hasContent(settings);
    ofAccess.forEach(name -> assertThat(fresh.resolve(name)).hasContent("local"));
  }

  @Test
  void recoveryToTheLatestTimelineIsNoTarget() throws Exception {
    write(data.resolve("postgresql.conf"), "recovery_target_timeline = latest");
    write(data.resolve("recovery.signal"), "");

    assertThatNoException().isThrownBy(() -> RecoveryTarget.requireNone(host.data()));
  }

  @ParameterizedTest
  @CsvSource({"20001, true", "20000, false"})
  void directoryStaysInPlaceOnlyIfItIsSmallerThanTheLimit(long limit, boolean stays)
      throws Exception {
    // Each file counts as at least 4096 bytes.
    Path log = write(data.resolve("log/a"), "x".repeat(20_000 - 4096));
    write(data.resolve("log/b"), "");

    files.setAside(limit);

    assertThat(Files.exists(log)).isEqualTo(stays);
    assertThat(home.resolve("data.aside/saved/log/a")).hasSize(20_000 - 4096);
  }

  @Test
  void linkIsOutOfTheWayOfARewindOnlyIfItLeadsToADirectory() throws Exception {
    Files.createSymbolicLink(data.resolve("to-directory"), home.resolve("bin"));
    Files.createSymbolicLink(data.resolve("to-file"), home.resolve("conf"));

    files.setAside(1 << 20);

    assertThat(PlainFiles.names(data)).contains("to-file").doesNotContain("to-directory");
    assertThat(Disk.list(home.resolve("data.aside/saved")))
        .hasSize(2)
        .allMatch(Files::isSymbolicLink);
  }

  @Test
  void smallDirectoryWithALinkToAFileIsCopiedToAPrivatePlace() throws Exception {
    Path link = Files.createDirectory(data.resolve("keys")).resolve("current");
    Files.createSymbolicLink(link, home.resolve("conf"));

    files.setAside(1 << 20);

    assertThat(link).exists();
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(home.resolve("data.aside"))))
        .isEqualTo("rwx------");
  }

  @Test
  void pipeIsMovedInsteadOfCopied() throws Exception {
    Path pipe = data.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();

    files.setAside(1 << 20);
    assertThat(pipe).doesNotExist();

    files.putBack();
    assertThat(pipe).exists();
  }

  @Test
  void whatCannotBeReadOrDeletedIsMovedInsteadOfCopied() throws Exception {
    Path secret = write(data.resolve("a/secret"), "mine");
    Path locked = write(data.resolve("b/locked/file"), "mine").getParent();
    assertThat(secret.toFile().setReadable(false, false) && locked.toFile().setWritable(false))
        .isTrue();
    assumeFalse(Files.isReadable(secret), "root may read anything");

    files.setAside(1 << 20);
    assertThat(PlainFiles.names(data)).doesNotContain("a", "b");

    files.putBack();
    assertThat(List.of(secret, locked.resolve("file"))).allMatch(Files::exists);
  }

  @Test
  void fileOfAnotherUserKeepsItsOwner() throws Exception {
    assumeTrue(Host.user().equals("root"), "only root may give a file away");
    Path dump = Files.setAttribute(write(data.resolve("dump"), "theirs"), "unix:uid", 65_534);

    files.setAside(1 << 20);
    assertThat(dump).doesNotExist();

    files.putBack();
    assertThat(Files.getAttribute(dump, "unix:uid")).isEqualTo(65_534);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostAndFoundIsPreservedOnlyIfFsckHasPutSomethingThere(boolean filled) throws Exception {
    Path inner = Files.createDirectory(data.resolve("lost+found"));
    Path outer = tablespace(data, home.resolve("space")).toRealPath().resolve("lost+found");
    Files.createDirectory(outer);
    Files.createDirectory(outer.resolveSibling(".wal-g"));
    if (filled) {
      write(inner.resolve("#12"), "");
      write(outer.resolve("#13"), "");
    }

    files.setAside(0);

    assertThat(Files.exists(home.resolve("data.aside"))).isEqualTo(filled);
    assertThat(files.besideLinkedFiles()).isEqualTo(filled ? List.of(outer) : List.of());
  }

  @Test
  void fileBesideAnInnerTablespaceIsSavedWithoutThatTablespace() throws Exception {
    Path link = tablespace(data, data.resolve("space"));
    Path note = write(data.resolve("space/README"), "mine");
    assertThat(files.besideLinkedFiles()).isEmpty();

    files.setAside(0);
    assertThat(link.resolve(TABLE)).hasContent("rows");

    write(note, "the primary's");
    files.putBack();
    assertThat(note).hasContent("mine");
  }

  @Test
  void onlyFilesThatWillBePutBackAreMadeWritableForARewind() throws Exception {
    Path link = tablespace(data, data.resolve("space"));
    Path outside = write(home.resolve("outside"), "");
    Files.createSymbolicLink(data.resolve("linked.conf"), outside);
    List<Path> saved =
        List.of(write(data.resolve("keys/a"), ""), write(data.resolve("server.key"), ""));
    List<Path> others = List.of(outside, data.resolve("base/1/1"), link.resolve(TABLE));
    for (List<Path> each : List.of(saved, others)) {
      each.forEach(file -> assertThat(file.toFile().setWritable(false)).isTrue());
    }
    files.setAside(1 << 20);

    files.makeOverwritable();
    assertThat(saved).allMatch(OwnFilesTest::ownerMayWrite);
    assertThat(others).noneMatch(OwnFilesTest::ownerMayWrite);

    files.putBack();
    assertThat(ownerMayWrite(saved.getFirst())).isFalse();
  }

  @Test
  void readOnlyConfigurationOfTheOwnerHindersNoRewind() throws Exception {
    assertThat(data.resolve("postgresql.conf").toFile().setWritable(false)).isTrue();
    Files.createSymbolicLink(data.resolve("dangling.conf"), home.resolve("nowhere"));

    assertThat(files.foreignConfiguration()).isEmpty();
  }

  private static boolean ownerMayWrite(Path file) {
    try {
      return Files.getPosixFilePermissions(file).contains(PosixFilePermission.OWNER_WRITE);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
