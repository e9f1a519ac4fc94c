package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class CloneJobIT {
  @Test
  void newStandbyGetsTheContentsOfLinkedConfigurationFiles(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    Path etc = cluster.shared("etc");
    Path data = primary.data().path();
    primary.configure(
        "include_dir 'tuning'", "include_if_exists 'absent'", "include_if_exists '../outside'");
    Files.writeString(data.resolveSibling("outside"), "");
    Path tuning = Files.createDirectory(data.resolve("tuning"));
    Files.writeString(tuning.resolve("a.conf"), "include 'it''s more'\n");
    Files.writeString(tuning.resolve("it's more"), "work_mem = 7MB\n");
    for (String name : List.of("postgresql.conf", "pg_hba.conf", "tuning")) {
      Files.createSymbolicLink(
          data.resolve(name), Files.move(data.resolve(name), etc.resolve(name)));
    }
    Files.writeString(etc.resolve("tuning/ignored.txt"), "");

    TestServer standby = cluster.standbyOf(primary);

    assertThat(standby.value("show work_mem")).isEqualTo("7MB");
    assertThat(standby.data().file("pg_hba.conf"))
        .hasSameBinaryContentAs(etc.resolve("pg_hba.conf"));
    assertThat(standby.data().file("tuning/ignored.txt")).doesNotExist();
    assertThat(standby.data().path().resolveSibling("outside")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({"rwxr-x---", "rwx------"})
  void cloneHasThePrimarysGroupAccessButALinkedKeyStaysPrivate(String mode, TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    Path data = primary.data().path();
    Path pem = cluster.shared("etc").resolve("server.pem");
    String script =
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a -keyout \"$0\" -out \"$0\"";
    assertThat(new Runner(primary.host()).run(60, "sh", "-c", script, pem.toString()).code())
        .isZero();
    Files.createSymbolicLink(data.resolve("server.pem"), pem);
    primary.configure("ssl = on", "ssl_cert_file = 'server.pem'", "ssl_key_file = 'server.pem'");
    Files.setPosixFilePermissions(
        data.resolve("global"), PosixFilePermissions.fromString("rwxr-x---"));
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString(mode));
    primary.stop();
    primary.resume();

    TestServer standby = cluster.standbyOf(primary);

    assertThat(Files.getPosixFilePermissions(standby.data().path()))
        .isEqualTo(PosixFilePermissions.fromString(mode));
    assertThat(Files.getPosixFilePermissions(standby.data().file("server.pem")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @ParameterizedTest
  @CsvSource({
    "PLAIN, BESIDE",
    "LINKED, BESIDE",
    "LINKED_INSIDE, BESIDE",
    "PLAIN, IN_PLACE",
    "LINKED, DISCARDING"
  })
  void cloneReplacesTheDatabaseButKeepsTheServersOwnFiles(
      Layout layout, Job.Clone.Method method, TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(layout);
    TestServer primary =
        method == Job.Clone.Method.IN_PLACE
            ? cluster.failOverFrom(server)
            : cluster.divergeFrom(server);
    server.configure("work_mem = 5MB");
    Path notes = Files.writeString(server.data().file("notes"), "mine");
    Files.writeString(primary.data().file("notes"), "the primary's");
    new ReinitRequest(server.host().settings()).submit();

    server.complete(server.cloneOf(primary, method));

    assertThat(server.poll().reinit()).isFalse();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.STANDBY);
    assertThat(server.data().file("standby.signal")).exists();
    assertThat(Files.isSymbolicLink(server.data().file("pg_wal")))
        .isEqualTo(layout != Layout.PLAIN);
    assertThat(notes).hasContent("mine");
    new Replacement(server.host()).removeReplaced();
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
    assertThat(server.value("show work_mem")).isEqualTo("5MB");
  }

  @Test
  void replacedDataStayUntilTheCloneIsConfirmed(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.divergeFrom(server);
    Path replaced = server.disk().resolve("data.replaced");
    server.complete(new Job.Clone(primary.address(), server.rewindTo(primary).fork(), false));
    assertThat(server.disk().resolve("data.wal-kept")).isNotEmptyDirectory();
    server.follow(primary);
    server.awaitBackground(
        "it has checked itself", () -> !server.poll().notes().settings().isEmpty());
    assertThat(server.rowsIn(replaced)).containsExactly("shared", "lost");

    server.poll(new Command.Confirm(true));

    server.awaitBackground("the replaced data are removed", () -> Files.notExists(replaced));
  }

  @ParameterizedTest
  @CsvSource({"LINKED, BESIDE", "LINKED_INSIDE, BESIDE", "LINKED, DISCARDING"})
  void p07KeptDatabaseSurvivesTheNextClone(
      Layout layout, Job.Clone.Method method, TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(layout);
    TestServer primary = cluster.divergeFrom(server);
    server.complete(server.cloneOf(primary, /* keep= */ true));
    // The kept database and its successor occupy both places for a linked pg_wal.
    Path wal = server.data().file("pg_wal");
    Disk.relink(wal, Files.move(Disk.real(wal), server.disk().resolve("other-wal")));

    server.complete(server.cloneOf(primary, method));
    new Replacement(server.host()).removeReplaced();

    assertThat(server.rowsIn(server.data().kept().get(0))).containsExactly("shared", "lost");
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
    assertThat(server.warnings()).contains(ProblemCode.DIVERGED_DATA_KEPT);
    assertThat(server.keptWarnings().get(0)).endsWith("contains commits that the primary lacks");
  }

  @Test
  void keptDataOfAServerThatHasOnlyLaggedAreNotSaidToHaveLostCommits(TestCluster cluster)
      throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN);
    TestServer server = cluster.standbyOf(former);
    server.stop();
    TestServer primary = cluster.divergeFrom(former);

    server.complete(server.cloneOf(primary, /* keep= */ true));

    server.follow(primary);
    assertThat(server.keptWarnings().get(0)).contains("as a precaution").doesNotContain("lacks");
  }

  @Test
  void keptDataWhoseWalCannotShowTheirCommitsAreNotCalledAPrecaution(TestCluster cluster)
      throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN);
    TestServer server = cluster.standbyOf(former);
    server.stop();
    // As if an earlier clone had failed at its last step.
    Path mark = Files.createFile(server.data().file(DataDirectory.PRECAUTION_MARK));
    server.follow(former);
    assertThat(mark).doesNotExist();
    server.stop();
    TestServer primary = cluster.divergeFrom(former);

    server.complete(
        new Job.Clone(
            primary.address(),
            null,
            /* keep= */ true,
            /* opaque= */ true,
            Job.Clone.Method.BESIDE));

    server.follow(primary);
    assertThat(server.keptWarnings().get(0)).doesNotContain("precaution");
  }

  @Test
  void primaryThatLostATablespaceIsNotCopiedOverItsLastCopy(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.LINKED);
    TestServer primary = cluster.divergeFrom(server);
    Disk.delete(Disk.list(primary.data().layout().links().get(0).target()).get(0));

    List<Job> jobs = new ArrayList<>(List.of(server.rewindTo(primary)));
    for (Job.Clone.Method method : Job.Clone.Method.values()) {
      jobs.add(server.cloneOf(primary, method));
    }
    for (Job job : jobs) {
      assertThat(server.run(job).problem()).contains("lacks the files of tablespace space");
    }
    assertThat(server.rowsIn(server.data().path())).containsExactly("shared", "lost");
  }

  @Test
  void standbyIsNotClonedAndADirectoryWithOtherFilesIsNotReplaced(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = cluster.standbyOf(primary);
    TestServer server = cluster.add(Installation.CURRENT);
    for (Job.Clone.Method method : Job.Clone.Method.values()) {
      assertThat(server.run(server.cloneOf(standby, method)).problem()).contains("is in recovery");
    }

    Path file =
        Files.writeString(Files.createDirectory(server.data().path()).resolve("dump"), "mine");
    for (Job.Clone.Method method : Job.Clone.Method.values()) {
      assertThat(server.run(server.cloneOf(primary, method)).problem())
          .contains("contains no database");
    }
    assertThat(file).hasContent("mine");
  }

  @Test
  void cloneFromAnOlderBackupGetsThePrimarysKeyForSharedSecrets(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    String key = "Mock authentication nonce: " + "a".repeat(64) + "\n";
    Files.writeString(primary.data().file(SecretCipher.KEPT_KEY), key);
    Path script = cluster.shared("scripts").resolve("clone");
    Files.writeString(
        script,
        "cd $RALE_PG_TARGET && pg_basebackup -c fast -D . -d \"$RALE_PG_CONNINFO\" && rm "
            + SecretCipher.KEPT_KEY);
    TestServer server = cluster.add(Installation.CURRENT, "clone_command = sh " + script);

    server.complete(server.cloneOf(primary, /* keep= */ false));

    assertThat(SecretCipher.read(server.host(), new Runner(server.host())).export()).isEqualTo(key);
  }

  @Test
  void cloneCommandMustDeliverTheWholeDatabaseOfThePrimary(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.insert("one");
    Path script = cluster.shared("scripts").resolve("clone");
    TestServer server = cluster.add(Installation.CURRENT, "clone_command = sh " + script);
    server.complete(new Job.Initdb());
    String system = server.poll().data().system();
    assertThat(server.inspect(primary).commits()).isTrue();
    Job clone = server.cloneOf(primary, /* keep= */ false);
    String copy = "cd $RALE_PG_TARGET && pg_basebackup -c fast -D . -d \"$RALE_PG_CONNINFO\"";

    Files.writeString(script, copy + " && exit 3");
    assertThat(server.run(clone).problem()).contains("exited with status 3");
    Files.writeString(script, copy + " && rm -r base");
    assertThat(server.run(clone).problem()).contains("the copy lacks base");
    Files.writeString(script, "cp -R %s/. $RALE_PG_TARGET".formatted(server.data().path()));
    assertThat(server.run(clone).problem()).contains("has put database system " + system);
    assertThat(server.run(new Job.Initdb()).problem()).contains("a database has appeared");
    assertThat(server.poll().data().system()).isEqualTo(system);

    Files.writeString(
        script,
        copy + " && mv pg_wal %1$s && ln -s %1$s pg_wal".formatted(server.data().file("base/wal")));
    assertThat(server.run(clone).problem()).contains("which would be removed");

    Files.writeString(
        script, copy + " && rm " + Files.createFile(server.data().beside(Sibling.REINIT)));
    assertThat(server.run(clone).problem()).contains("withdrawn");
    assertThat(server.poll().data().system()).isEqualTo(system);

    // As pgbackrest restore --type=immediate leaves it, and with a link that a rename would break.
    Files.writeString(
        script,
        copy
            + " && touch recovery.signal && echo recovery_target=immediate >>postgresql.auto.conf"
            + " && mv pg_wal wal && ln -s $PWD/wal pg_wal");
    server.complete(clone);
    assertThat(Disk.real(server.data().file("pg_wal")))
        .isEqualTo(server.data().beside(Sibling.WAL));
    server.follow(primary);
    assertThat(server.rows()).containsExactly("one");
  }

  @ParameterizedTest
  @CsvSource({"pg_tblspc/*, BESIDE", "pg_wal, DISCARDING", "base/1, BESIDE", "map, BESIDE"})
  void everyVolumeOfACopyIsFlushedBeforeItIsInstalled(
      String part,
      Job.Clone.Method method,
      @TempDir(factory = OtherVolume.class) Path volume,
      TestCluster cluster)
      throws Exception {
    Object device = Files.getAttribute(volume, "unix:dev");
    Path scripts = cluster.shared("scripts");
    assumeFalse(device.equals(Files.getAttribute(scripts, "unix:dev")), "there is only one volume");
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.addTablespace(primary.disk().resolve("space"));
    primary.insert("one");
    Path script =
        Files.writeString(
            scripts.resolve("clone"),
            """
            set -e
            cd "$RALE_PG_TARGET"
            %s -c fast --no-sync -D . -d "$RALE_PG_CONNINFO" -T %s="$(mktemp -d -p %s)"
            set -- %s
            part=$1 moved=$(mktemp -u -p %s)
            [ "$1" != map ] || part=$(echo pg_tblspc/*)
            mv "$(realpath "$part")" "$moved"
            ln -sfn "$moved" "$part"
            # As in a backup in tar format.
            [ "$1" != map ] || { rm "$part" && echo "${part#*/} $moved" >tablespace_map; }
            """
                .formatted(
                    primary.host().program("pg_basebackup"),
                    primary.disk().resolve("space"),
                    cluster.shared("spaces"),
                    part,
                    volume));
    TestServer server = cluster.add(Installation.CURRENT, "clone_command = sh " + script);
    server.complete(new Job.Initdb());
    String system = server.poll().data().system();
    // The server gets programs of its own, which are found first.
    server.breakProgram("pg_basebackup");
    Path sync = server.host().programs().resolve("sync");
    Files.writeString(
        sync, "#!/bin/sh\nshift\n! stat -Lc %%d \"$@\" | grep -x %s\n".formatted(device));
    assertThat(sync.toFile().setExecutable(true)).isTrue();
    Job clone = new Job.Clone(primary.address(), null, /* keep= */ false, method);

    assertThat(server.run(clone).problem()).contains("sync failed: " + device);
    assertThat(server.data().isOverwritten() || server.poll().data().system().equals(system))
        .as("the copy is not installed")
        .isTrue();

    Files.delete(sync);
    server.complete(clone);
    server.follow(primary);
    assertThat(server.rows()).containsExactly("one");
  }

  /** Avoids the file system of the databases, if the machine has another. */
  static final class OtherVolume implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test)
        throws IOException {
      Path memory = Path.of("/dev/shm");
      boolean taken = Path.of(System.getProperty("rale.jobs.scratch")).startsWith(memory);
      return Files.createTempDirectory(
          taken || !Files.isWritable(memory) ? Path.of("/tmp") : memory, "rale-volume");
    }
  }

  @Test
  void cloneCommandInPlaceMustDeliverAWholeDatabaseToo(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.insert("one");
    String copy = "cd $RALE_PG_TARGET && pg_basebackup -c fast -D . -d \"$RALE_PG_CONNINFO\"";
    Path script = Files.writeString(cluster.shared("scripts").resolve("clone"), copy);
    TestServer server = cluster.add(Installation.CURRENT, "clone_command = sh " + script);
    Job clone = server.cloneOf(primary, Job.Clone.Method.DISCARDING);
    server.complete(clone);

    Files.writeString(
        script,
        copy
            + " && mv pg_wal %1$s && ln -s %1$s pg_wal"
                .formatted(server.data().file("global/wal")));
    assertThat(server.run(clone).problem()).contains("which would be removed");
    assertThat(server.data().isOverwritten()).isTrue();

    Files.writeString(script, copy);
    server.complete(clone);
    server.follow(primary);
    assertThat(server.rows()).containsExactly("one");
  }
}
