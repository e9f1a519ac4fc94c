package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.session.Tools;

@JobTests
final class ResetJobIT {
  @Test
  void p25CrashedPrimaryWithoutItsWalIsFoundAndKeptBesideItsClone(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.insert("checkpointed");
    TestServer standby = cluster.standbyOf(server);
    server.insert("acknowledged");
    standby.catchUp(server);
    server.kill();
    standby.stop();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
    assertThat(standby.poll().data().role()).isEqualTo(Data.Role.STANDBY);

    Disk.delete(server.data().file("pg_wal"));
    Files.createDirectories(server.data().file("pg_wal/archive_status"));
    Files.createDirectories(server.data().file("pg_wal/summaries"));
    reset(server, "--force", "--epoch=1");
    runByHand(server, "select 1");

    assertThat(server.poll().data()).isEqualTo(Data.afterReset(standby.poll().data().system()));
    standby.poll(new Command.Start(null, ""));
    standby.await("it has replayed its WAL", () -> standby.rows().size() == 2);
    standby.promote(2);
    assertThat(server.run(server.cloneOf(standby, Job.Clone.Method.IN_PLACE)).problem())
        .contains("is not overwritten");
    assertThat(server.run(server.cloneOf(standby, /* keep= */ false)).problem())
        .contains("must be kept");
    server.complete(server.cloneOf(standby, /* keep= */ true));
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.STANDBY);
    server.follow(standby);
    assertThat(server.rows()).containsExactly("checkpointed", "acknowledged");
    assertThat(server.keptWarnings()).singleElement().asString().contains("whose WAL was reset");
  }

  @Test
  void p25ResetIsFoundAfterItsFirstSegmentIsGone(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "wal_keep_size = 0");
    String work = "select pg_switch_wal()\ncheckpoint\nselect pg_switch_wal()\ncheckpoint";
    server.stop();
    runByHand(server, work);
    assertThat(server.poll().data().role()).as("a start by hand").isEqualTo(Data.Role.PRIMARY);

    reset(server);
    Path first = server.data().file("pg_wal").resolve(firstSegment(server));
    runByHand(server, work);

    assertThat(first).doesNotExist();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.RESET);
  }

  @Test
  void p25ChosenServerNeedsNoStartByHandAndOnlyANewResetCounts(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "archive_mode = on");
    server.insert("one");
    TestServer standby = cluster.standbyOf(server);
    standby.stop();
    server.stop();
    reset(server);
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.RESET);
    reset(server, "--next-wal-file=000000050000000100000000");

    assertThat(server.poll(new Command.Start(null, "")).failure()).isEmpty();
    server.await("it is a standby", () -> server.poll().server() instanceof Server.Standby);
    assertThat(new WalDirectory(server.data().file("pg_wal")).readySegments()).isZero();
    server.restartAgent();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.RESET);
    server.promote(6);
    assertThat(server.rows()).containsExactly("one");
    standby.complete(standby.cloneOf(server, /* keep= */ true));
    assertThat(standby.data().kept().getFirst().resolve(DataDirectory.PRECAUTION_MARK))
        .doesNotExist();
    assertThat(standby.poll().data().role()).isEqualTo(Data.Role.STANDBY);
    server.kill();
    server.restartAgent();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);

    reset(server, "--force");
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.RESET);
  }

  @Test
  void p25ResetIsFoundAlthoughAPollOrAStartHasComeInBetween(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.poll();
    server.stop();
    Path wal = server.data().file("pg_wal");
    Path before = cluster.shared("wal").resolve("before");
    Path after = before.resolveSibling("after");
    Tools tools = new Tools(server.host(), new Runner(server.host()));
    tools.require(List.of("cp", "-a", wal.toString(), before.toString()));
    reset(server);
    // pg_resetwal has replaced the control file, and has yet to touch the WAL.
    Files.move(wal, after);
    Files.move(before, wal);
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
    Disk.delete(wal);
    Files.move(after, wal);

    Report report = server.poll(new Command.Start(null, ""));
    assertThat(report.failure()).contains("pg_resetwal").doesNotContain("--single");
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.RESET);
  }

  private static String firstSegment(TestServer server) {
    return new WalDirectory(server.data().file("pg_wal")).names().getFirst();
  }

  private static void reset(TestServer server, String... options) throws Exception {
    Files.deleteIfExists(server.data().file("postmaster.pid"));
    List<String> command = new ArrayList<>(List.of(server.host().program("pg_resetwal")));
    command.addAll(List.of(options));
    command.add(server.data().path().toString());
    new Tools(server.host(), new Runner(server.host())).require(command);
  }

  private static void runByHand(TestServer server, String statements) throws Exception {
    Files.deleteIfExists(server.data().file("standby.signal"));
    new Tools(server.host(), new Runner(server.host()))
        .require(
            List.of(
                "sh",
                "-c",
                "echo \"$2\" | \"$1\" --single -D \"$0\" -c exit_on_error=on postgres",
                server.data().path().toString(),
                server.host().program("postgres"),
                statements));
  }
}
