package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.session.Tools;
import org.slf4j.helpers.NOPLogger;

@JobTests
final class StartJobIT {
  @Test
  void p01CrashedPrimaryStartsOnlyAsAStandbyWhateverItsFilesSay(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.insert("one");
    server.kill();
    server.configure("recovery_target = immediate", "recovery_target_action = promote");
    Files.deleteIfExists(server.data().file("standby.signal"));
    Files.createFile(server.data().file("promote"));
    server.data().autoConf().set(ServerCommands.GRANT, "7");
    server.data().autoConf().set("full_page_writes", "off");
    Path replacedMark = Files.createFile(server.data().file(DataDirectory.REPLACED_MARK));
    Path otherHistory =
        Files.writeString(server.data().file("pg_wal/00000002.history"), "1\t0/100028\n");
    Path notes = Files.writeString(server.data().file("notes"), "mine");
    new UnmanagedFiles(server.data().path()).setAside(0);

    assertThat(server.poll(new Command.Resume("")).failure()).contains("not shut down cleanly");
    server.poll(new Command.Start(null, Command.NOBODY));

    server.await("it has replayed its WAL", () -> server.rows().equals(List.of("one")));
    assertThat(server.value("select pg_is_in_recovery()")).isEqualTo("t");
    assertThat(
            server.sql(
                "select name from pg_settings where source = 'command line' and setting = ''"))
        .contains(
            "recovery_target",
            "recovery_target_lsn",
            "recovery_target_name",
            "recovery_target_time",
            "recovery_target_xid");
    assertThat(
            server.sql(
                "select source from pg_settings where name in ('promote_trigger_file',"
                    + " 'restore_command')"))
        .containsOnly("command line");
    assertThat(server.value("show " + ServerCommands.GRANT)).isEqualTo("0");
    assertThat(List.of("full_page_writes", "wal_log_hints"))
        .map(server.data().autoConf()::get)
        .containsOnly("on");
    assertThat(List.of(replacedMark, otherHistory)).noneMatch(Files::exists);
    assertThat(notes).hasContent("mine");
    assertThat(server.value("show synchronous_standby_names")).isEqualTo(Command.NOBODY);
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
  }

  @Test
  void p04PromotionTakesTheReservedTimelineAndIsRecorded(TestCluster cluster) throws Exception {
    TestServer server = cluster.standbyOf(cluster.primary(Layout.PLAIN));

    server.promote(5);

    server.kill();
    server.restartAgent();
    assertThat(server.poll().data().wal().end().timeline()).isEqualTo(5);
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
  }

  @Test
  void p07WritesWithoutAnAgentAreRememberedAfterAStartAsAStandby(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.standbyOf(cluster.primary(Layout.PLAIN));
    server.stop();
    Files.delete(server.data().file("standby.signal"));
    PrivateServer.tryStart(
        new Tools(server.host(), new Runner(server.host())),
        server.data().path(),
        server.data().path());

    server.poll(new Command.Start(null, ""));
    server.await("it is a standby", () -> server.poll().server() instanceof Server.Standby);
    server.stop();

    server.restartAgent();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.UNMANAGED);
  }

  @Test
  void p07MovedDataKeepTheirRoleButAStrayCopyDoesNotGetIt(TestCluster cluster) throws Exception {
    TestServer original = cluster.primary(Layout.PLAIN);

    original.stop();
    TestServer stray = cluster.add(Installation.CURRENT);
    Disk.copyInto(original.data().path(), stray.disk());
    original.resume();
    original.kill();
    TestServer moved = cluster.add(Installation.CURRENT);
    Disk.copyInto(original.data().path(), moved.disk());

    Files.delete(stray.data().beside(Sibling.LOCK));
    Files.delete(moved.data().beside(Sibling.LOCK));
    original.data().markIncomplete();
    assertThatThrownBy(() -> MovedDirectory.adoptMarks(moved.host()))
        .hasMessageContaining("data.rewinding");
    original.data().markComplete();

    MovedDirectory.adoptMarks(stray.host());
    MovedDirectory.adoptMarks(moved.host());
    assertThat(stray.poll().data().role()).isEqualTo(Data.Role.UNMANAGED);
    assertThat(moved.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
  }

  @Test
  void sizeOfSegmentsIsTheServersInATrialAndForOtherPrograms(TestCluster cluster) throws Exception {
    cluster.use(new Initdb(32, /* checksums= */ true, 0));
    TestServer server = cluster.primary(Layout.PLAIN);
    assertThat(server.host().withPrograms(Installation.OLDER.programs()).data().control())
        .extracting(ControlFile::segmentSize, ControlFile::pageSize)
        .containsExactly(32L << 20, 8192);

    server.complete(new Job.TrialStart());
    server.configure("min_wal_size = 48MB");
    assertThat(server.run(new Job.TrialStart()).problem()).contains("must be at least 64MB");
  }

  @Test
  void newAgentUndoesHalfAnExchangeBeforeItLooksAtTheData(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.stop();
    Data before = server.poll().data();
    // What a clone of release 0.5 leaves between its two renames.
    Files.writeString(server.data().file("rale-pg.replaced"), server.data().version());
    Files.move(server.data().path(), server.disk().resolve("data.replaced"));
    Files.createDirectory(server.disk().resolve("data.new"));
    Files.createFile(server.disk().resolve("data.making"));

    try (LocalServer agent =
        LocalServer.open(
            server.host().settings(),
            TestServer.SCRIPTS,
            NOPLogger.NOP_LOGGER,
            input -> {},
            cluster::state)) {
      assertThat(agent.inheritance()).isNull();
      assertThat(server.poll().data()).isEqualTo(before);
    }
  }

  @Test
  void agentAsksForAModeOnlyUntilItHasManagedTheDatabase(TestCluster cluster) throws Exception {
    TestServer server = cluster.add(Installation.CURRENT);
    Disk.copyInto(Installation.CURRENT.template(server.host()), server.disk());
    ModeQuestion.requireAnswer(server.host());
    Files.writeString(server.data().file("own.conf"), "synchronous_standby_names = 's1'\n");
    server.configure("include = 'own.conf'");

    assertThatThrownBy(() ->
            LocalServer.open(
                server.host().settings(),
                TestServer.SCRIPTS,
                NOPLogger.NOP_LOGGER,
                input -> {},
                cluster::state))
        .hasMessageContaining("synchronous_standby_names = 's1'");

    server.resume();
    server.sql("alter system reset all");
    server.kill();
    assertThat(server.host().configured(ModeQuestion.NAMES)).isEqualTo("s1");
    ModeQuestion.requireAnswer(server.host());
  }

  @Test
  void dataWithARecoveryTargetIsNeitherStartedNorReplacedUntilTheSignalIsGone(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.stop();
    Job rewind = new Job.Rewind(server.address(), server.poll().data().wal().end());
    Path signal = Files.createFile(server.data().file("recovery.signal"));
    Path settings = server.data().autoConf().file();
    Files.delete(server.data().file("standby.signal"));
    Files.writeString(settings, "recovery_target_timeline = latest\nrecovery_target_time = ''\n");
    assertThat(server.poll().server()).isInstanceOf(Server.Stopped.class);

    for (String target :
        List.of(
            "recovery_target = 'immediate'",
            "recovery_target_lsn = '0/1000000'",
            "recovery_target_name = 'before'",
            "recovery_target_xid = '700'",
            "recovery_target_timeline = 'current'",
            "recovery_target_time = '2020-01-01 00:00+00'")) {
      Files.writeString(settings, target);
      assertThat(server.poll().server())
          .isInstanceOfSatisfying(
              Server.Foreign.class, foreign -> assertThat(foreign.problem()).contains(target));
    }
    assertThat(
            List.of(
                server.poll(new Command.Start(null, "")).failure(),
                server.poll(new Command.Resume("")).failure(),
                server.run(rewind).problem(),
                server.run(server.cloneOf(server, /* keep= */ false)).problem()))
        .allMatch(refusal -> refusal.contains("Restore by hand"));
    assertThat(server.data().file("standby.signal")).doesNotExist();

    Files.delete(signal);
    server.resume();
  }

  @Test
  void p05PrimaryResumesOnlyOnItsOwnStoppedDataAndWaitsForItsStandby(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Command resume = new Command.Resume("pg2");
    assertThat(server.poll(resume).failure()).contains("previous processes are running");
    server.stop();

    Path label = Files.createFile(server.data().file("backup_label"));
    assertThat(server.poll(resume).failure()).contains("must start in recovery");
    Files.delete(label);
    server.configure("data_directory = '%s'".formatted(cluster.shared("other")));
    assertThat(server.poll(resume).failure()).contains("names another data_directory");
    server.configure("data_directory = '%s'".formatted(server.data().path()));

    Path recovery = Files.createFile(server.data().file("recovery.signal"));
    assertThat(server.poll(resume).failure()).isEmpty();
    assertThat(recovery).doesNotExist();
    assertThat(server.value("show synchronous_standby_names")).isEqualTo("\"pg2\"");
  }

  @Test
  void missingPreloadedLibraryIsNamed(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.stop();
    server.configure("shared_preload_libraries = 'no_such_extension'");

    server.poll(new Command.Start(null, ""));

    server.await(
        "the library is named",
        () ->
            server.poll().notes().warnings().stream()
                .anyMatch(
                    each -> each.message().contains("without the library no_such_extension")));
  }
}
