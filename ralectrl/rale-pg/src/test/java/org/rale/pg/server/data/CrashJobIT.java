package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Order;
import org.rale.pg.host.CrashingDisk.Work;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DiskImage;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/**
 * Wherever a job is interrupted, the server has the whole old or the whole new database, keeps its
 * own files, and needs no administrator to go on.
 */
@JobTests
final class CrashJobIT {
  private static final List<String> OLD = List.of("shared", "lost");
  private static final List<String> NEW = List.of("shared", "new");
  private static final String OWN_SETTING = "work_mem = 5MB";

  private TestServer server;
  private Crashes crashes;

  @ParameterizedTest(name = "{0}, keep={1}, behindLink={2}")
  @CsvSource({"LINKED, false, true", "LINKED_INSIDE, true, false"})
  void p07CloneLeavesTheOldOrTheNewDatabase(
      Layout layout, boolean keep, boolean behindLink, TestCluster cluster) throws Exception {
    server = cluster.primary(layout);
    TestServer primary = cluster.divergeFrom(server);
    if (behindLink) {
      Path data = server.data().path();
      Files.createSymbolicLink(data, Files.move(data, server.disk().resolve("moved")));
    }
    addOwnFiles();
    Job clone = server.cloneOf(primary, keep);
    Work requireNew =
        () -> {
          assertThat(rows()).isEqualTo(NEW);
          requireOwnFiles(keep ? requireKept() : server.data().path());
          requireNothingInTheWay();
        };

    crashes.interrupt(
        () -> run(clone),
        () -> {
          if (rows().equals(OLD)) {
            requireFormerPrimary();
            requireNothingInTheWay();
          } else {
            requireNew.run();
          }
        },
        () -> {
          if (rows().equals(OLD)) {
            run(clone);
            requireNew.run();
          }
        });

    assertThat(role()).isEqualTo(Data.Role.STANDBY);
    if (!keep) {
      crashes.interrupt(() -> new Replacement(server.host()).removeReplaced(), requireNew);
    }
    requireNew.run();
  }

  @ParameterizedTest
  @EnumSource(names = {"LINKED", "LINKED_INSIDE"})
  void p07RewindLeavesTheOldOrTheNewDatabaseOrOneThatAwaitsAClone(
      Layout layout, TestCluster cluster) throws Exception {
    server = cluster.primary(layout);
    TestServer primary = cluster.divergeFrom(server);
    addOwnFiles();
    // After a wraparound of the OIDs, this could be a live table's file.
    Path doubtful = Files.write(server.data().file("base/1/900000"), new byte[8192]);
    Job clone = server.cloneOf(primary, /* keep= */ false);
    Job.Rewind rewind = server.rewindTo(primary);
    String segment =
        WalDirectory.segmentAt(1, rewind.fork().lsn(), server.data().control().segmentSize());
    byte[] diverged = Files.readAllBytes(server.data().file("pg_wal/" + segment));
    Work requireKeptWal =
        () ->
            assertThat(Disk.list(server.disk().resolve("data.wal-kept")).get(0).resolve(segment))
                .hasBinaryContent(diverged);
    Work requireNew =
        () -> {
          assertThat(role()).isEqualTo(Data.Role.STANDBY);
          assertThat(rows()).isEqualTo(NEW);
          requireOwnFiles(server.data().path());
          requireKeptWal.run();
          assertThat(doubtful.getParent()).isDirectoryNotContaining("glob:**/900000*");
        };

    crashes.interrupt(
        () -> run(rewind),
        () -> {
          switch (role()) {
            case HALF_REWOUND -> requireKeptWal.run();
            case STANDBY -> requireNew.run();
            default -> {
              requireFormerPrimary();
              assertThat(doubtful).exists();
              assertThat(server.poll().data().crashed()).isTrue();
            }
          }
        },
        () -> {
          if (role() != Data.Role.STANDBY) {
            run(role() == Data.Role.HALF_REWOUND ? clone : rewind);
            requireNew.run();
          }
        });

    requireNew.run();
  }

  @Test
  void p14RestoreLeavesTheDatabaseThatTheStoreHasChosen(TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.LINKED);
    server = repository.primary();
    server.insert("shared");
    repository.backUp();
    String target = TestRepository.now();
    server.insert("lost");
    repository.archiveWal();
    server.stop();
    // Only now, because pgBackRest refuses to back up such a layout.
    DataLayout.Link tablespace = server.data().layout().links().get(0);
    Disk.relink(tablespace.path(), Files.move(tablespace.target(), server.data().file("space")));
    addOwnFiles();

    crashes.interrupt(
        () ->
            requireNone(
                server
                    .run(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=2")
                    .message()),
        this::requireCanceled);
    interruptCutover(() -> {
      assertThat(rows()).containsExactly("shared");
      requireKept();
    });
  }

  @Test
  void p14UpgradeLeavesTheVersionThatTheStoreHasChosen(TestCluster cluster) throws Exception {
    server = cluster.primary(Installation.OLDER, Layout.LINKED);
    for (String word : OLD) {
      server.insert(word);
    }
    addOwnFiles();
    server.complete(Order.Task.PREPARE_UPGRADE, "to=" + Installation.CURRENT.programs());
    server.stop();

    interruptCutover(() -> {
      assertThat(server.host().programs()).isEqualTo(Installation.CURRENT.programs());
      assertThat(rows()).isEqualTo(OLD);
    });
  }

  @ParameterizedTest(name = "fromBackup={0}")
  @ValueSource(booleans = {false, true})
  void p15CloneInPlaceLeavesAWholeDatabaseOrOneThatCannotStart(
      boolean fromBackup, TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.LINKED);
    TestServer primary = repository.primary();
    primary.insert("shared");
    server = cluster.standbyOf(primary);
    server.stop();
    primary.insert("new");
    if (fromBackup) {
      repository.backUp();
      repository.introduceTo(server);
    }
    addOwnFiles();
    List<DataLayout.Link> links = server.data().layout().links();
    Job clone = new Job.Clone(primary.address(), null, false, Job.Clone.Method.IN_PLACE);
    Work requireNew =
        () -> {
          assertThat(rows()).isEqualTo(NEW);
          assertThat(server.data().layout().links()).isEqualTo(links);
          requireOwnFiles(server.data().path());
          requireNothingInTheWay();
        };
    crashes.interruptSlow(
        () -> run(clone),
        () -> requireWholeOrUnstartable(List.of(List.of("shared"), NEW)),
        () -> {
          run(clone);
          requireNew.run();
        });
    assertThat(Disk.read(server.data().file("backup_label")).contains("pgBackRest"))
        .isEqualTo(fromBackup);
    requireNew.run();
    assertThat(rows()).isEqualTo(NEW);
  }

  @Test
  void p15RestoreInPlaceCanBeFinishedOrUndone(TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.LINKED);
    server = repository.primary();
    server.insert("shared");
    repository.backUp();
    String target = TestRepository.now();
    server.insert("lost");
    server.complete(
        Order.Task.PREPARE_RESTORE, repository.inPlace(/* alone= */ true, target, "reserved=2"));
    server.stop();
    addOwnFiles();
    Work safe = () -> requireWholeOrUnstartable(List.of(OLD));
    Work undo =
        () -> {
          conclude(new Job.Revert());
          requireNothingInTheWay();
          requireFormerPrimary();
        };
    crashes.interruptSlow(() -> run(new Job.Convert(TestServer.ORDER)), safe, undo);
    DiskImage converted = crashes.save();
    if (Crashes.THOROUGH) {
      crashes.interruptSlow(() -> conclude(new Job.Revert()), safe, undo);
    }
    crashes.reboot(converted);
    crashes.interrupt(
        () -> conclude(new Job.Install()),
        () -> {
          conclude(new Job.Install());
          requireNothingInTheWay();
          assertThat(rows()).containsExactly("shared");
          assertThat(server.data().kept()).isEmpty();
          requireOwnFiles(server.data().path());
        });
  }

  @Test
  void p15WayBackThatLacksCommitsIsKeptOnceAndNeverStarted(TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.LINKED);
    server = repository.primary();
    server.insert("shared");
    repository.backUp();
    server.complete(
        Order.Task.PREPARE_RESTORE, repository.inPlace(/* alone= */ true, "reserved=2"));
    server.insert("lost");
    String segment = server.value("select pg_walfile_name(pg_current_wal_lsn())");
    server.stop();
    addOwnFiles();
    run(new Job.Convert(TestServer.ORDER));
    Files.delete(repository.archived(segment + "-").get(0));
    Work finish =
        () -> {
          conclude(new Job.Revert());
          assertThat(server.data().kept()).hasSize(1);
          assertThat(crashes.rowsIn(server.data().kept().get(0))).containsExactly("shared");
        };
    crashes.interruptSlow(
        () -> conclude(new Job.Revert()),
        () -> {
          if (!server.data().whyNotRecovered().isEmpty()) {
            finish.run();
          }
          requireWholeOrUnstartable(List.of());
        },
        finish);
  }

  /** Without a control file, not even a start by hand works. */
  private void requireWholeOrUnstartable(List<List<String>> allowed) throws Exception {
    if (Files.exists(server.data().file("global/pg_control"))) {
      assertThat(allowed).contains(rows());
    } else if (!(server.poll().server() instanceof Server.Undecided)) {
      assertThat(server.poll().consent()).isEqualTo(new Consent.Used());
      assertThat(server.poll(new Command.Start(null, "")).failure()).contains("incomplete");
    }
  }

  /** The store can commit only a complete conversion, but may cancel that one too. */
  private void interruptCutover(Work requireNew) throws Exception {
    crashes.interrupt(() -> run(new Job.Convert(TestServer.ORDER)), this::requireCanceled);
    DiskImage converted = crashes.save();
    crashes.interrupt(() -> conclude(new Job.Revert()), this::requireCanceled);
    crashes.reboot(converted);
    crashes.interrupt(
        () -> conclude(new Job.Install()),
        () -> {
          conclude(new Job.Install());
          requireNothingInTheWay();
          requireNew.run();
          requireOwnFiles(server.data().path());
        });
  }

  private void conclude(Job decision) throws IOException {
    if (server.poll().server() instanceof Server.Undecided) {
      run(decision);
    }
    new Staging(server.host()).discard();
  }

  private void requireCanceled() throws Exception {
    conclude(new Job.Revert());
    requireNothingInTheWay();
    requireFormerPrimary();
  }

  private void requireFormerPrimary() throws Exception {
    assertThat(rows()).isEqualTo(OLD);
    assertThat(role()).isIn(Data.Role.PRIMARY, Data.Role.UNMANAGED);
    requireOwnFiles(server.data().path());
  }

  private Path requireKept() throws Exception {
    assertThat(server.data().kept()).hasSize(1);
    Path kept = server.data().kept().get(0);
    assertThat(crashes.rowsIn(kept)).isEqualTo(OLD);
    return kept;
  }

  private void addOwnFiles() throws IOException {
    server.configure(OWN_SETTING);
    Files.writeString(server.data().file("notes"), "mine");
    crashes = new Crashes(server);
  }

  private void requireOwnFiles(Path withNotes) throws IOException {
    // Every start does this first.
    new UnmanagedFiles(server.data().path()).putBack();
    assertThat(withNotes.resolve("notes")).hasContent("mine");
    assertThat(server.data().file("postgresql.conf")).content().contains(OWN_SETTING);
  }

  /** The next job can begin, and finds no tablespace or WAL that belongs to no database. */
  private void requireNothingInTheWay() throws Exception {
    Replacement replacement = new Replacement(server.host());
    replacement.removeReplaced();
    replacement.begin(/* keep= */ false);
    new Staging(server.host()).begin(server.host().version());
    List<Path> unused = new ArrayList<>();
    for (Path place : Disk.list(server.disk())) {
      if (Files.isDirectory(place, LinkOption.NOFOLLOW_LINKS)) {
        Disk.list(place).stream()
            .filter(entry -> DataLayout.isTablespace(entry) || DataLayout.isWalEntry(entry))
            .forEach(unused::add);
      }
    }
    List<Path> databases = new ArrayList<>(server.data().kept());
    databases.add(server.data().path());
    for (Path database : databases) {
      String version = server.host().directory(database).version();
      new DataLayout(database)
          .links()
          .forEach(link -> unused.removeIf(entry -> link.owns(entry, version)));
    }
    assertThat(unused).as("the files that no database uses").isEmpty();
    assertThat(server.data().layout().missingPart()).isEmpty();
  }

  private List<String> rows() throws Exception {
    assertThat(server.data().version())
        .as("the version of the data")
        .isEqualTo(Integer.toString(server.host().version()));
    return crashes.rowsIn(server.data().path());
  }

  private Data.Role role() {
    return server.poll().data().role();
  }

  private void run(Job job) throws IOException {
    requireNone(server.run(job).problem());
  }

  private static void requireNone(String problem) throws IOException {
    if (!problem.isEmpty()) {
      throw new IOException(problem);
    }
  }
}
