package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.rejoin.LostWal.BUFFERS;
import static org.rale.pg.rejoin.LostWal.crashDuring;
import static org.rale.pg.rejoin.LostWal.startAsStandby;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Key;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** What a crashed primary has put on its disk ahead of its WAL never reaches a table (P-16). */
@JobTests
final class StrayFilesJobIT {
  private static final String SLOW_CHECKPOINTS = "checkpoint_timeout = 1d\nmax_wal_size = 100GB";
  private static final String ACCOUNTS =
      "create table accounts (id int primary key); insert into accounts select generate_series(1,"
          + " 2000)";
  private static final String REWRITE = "cluster accounts using accounts_pkey";
  private static final String PAYMENTS =
      "create table payments (id int); insert into payments values (1), (2)";

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void p16StrayRowsDoNotAppearInTheSuccessorsTable(boolean ranAsStandby, TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, BUFFERS);
    TestServer primary = standbyWithNoOidReserved(cluster, server);
    crashDuring(REWRITE, server, primary);
    if (ranAsStandby) {
      startAsStandby(server);
    }
    primary.promote(2);
    String file = createPayments(primary, server);
    // As COPY does. Neither the WAL nor pg_rewind would overwrite the stray rows with these pages.
    Files.write(primary.data().file(file), new byte[3 * 8192], StandardOpenOption.APPEND);

    assertThat(server.poll().data().crashed()).isTrue();
    assertThat(server.inspect(primary).endsAtFork()).isFalse();
    server.stop();
    assertThat(server.poll().data().crashed()).isTrue();
    server.complete(server.rewindTo(primary));

    assertThat(server.poll().data().crashed()).isFalse();
    server.follow(primary);
    assertThat(server.sql("select id from payments")).containsExactly("1", "2");
    assertThat(server.value("select count(*) from accounts")).isEqualTo("2000");
  }

  @Test
  void p16StrayInitForkDoesNotEmptyTheSuccessorsTable(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, BUFFERS);
    TestServer primary = standbyWithNoOidReserved(cluster, server);
    crashDuring("create unlogged table scratch (id int)", server, primary);
    primary.promote(2);
    primary.sql(PAYMENTS);
    assertThat(server.data().file(fileOfPayments(primary) + "_init")).exists();

    assertThat(server.inspect(primary).endsAtFork()).isFalse();
    server.complete(server.rewindTo(primary));

    server.follow(primary);
    primary.stop();
    server.promote(3);
    assertThat(server.sql("select id from payments")).containsExactly("1", "2");
  }

  /** An orphan's number was reserved, but the counter reaches it again after a wraparound. */
  @Test
  void p16OnlyFilesThatTheWalDoesNotExplainCostARewind(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.LINKED, BUFFERS);
    server.sql(ACCOUNTS + "; create unlogged table cache as select 1");
    TestServer primary = cluster.standbyOf(server);
    server.sql("create table dropped as select 1; create table recent as select 1");
    server.sql("drop table dropped");
    Path table = server.data().file(server.value("select pg_relation_filepath('accounts')"));
    Path orphan = table.resolveSibling(server.value("select 'recent'::regclass::oid::int + 1"));
    crashDuring("select 1", server, primary);
    primary.promote(2);
    primary.sql(PAYMENTS);
    primary.sql("create database later");
    assertThat(server.inspect(primary).endsAtFork()).isTrue();
    startAsStandby(server);
    assertThat(server.inspect(primary).endsAtFork()).as("as a standby").isTrue();
    server.stop();

    Path link = Disk.list(server.data().file("pg_tblspc")).get(0);
    for (Path removed : List.of(link, table)) {
      Path away = Files.move(removed, server.disk().resolve("away"));
      assertThat(server.inspect(primary).endsAtFork()).as("without %s", removed).isFalse();
      Files.move(away, removed);
    }
    for (Path stray : List.of(Disk.withSuffix(table, "_init"), orphan)) {
      Files.copy(table, stray);
      assertThat(server.inspect(primary).endsAtFork()).as("with %s", stray).isFalse();
      Files.delete(stray);
    }
    assertThat(server.inspect(primary).endsAtFork()).isTrue();
    primary.sql("revoke all on function pg_ls_dir(text, boolean, boolean) from replicator");
    assertThat(server.inspect(primary).endsAtFork()).as("without a comparison").isFalse();
  }

  @Test
  void p16LiveTablesAheadOfTheOidCounterSurviveARewind(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, BUFFERS);
    server.insert("old");
    server.stop();
    // This is where the counter is after a wraparound. The start that follows restores wal_level.
    Files.delete(server.data().file("standby.signal"));
    Runner.Output reset =
        new Runner(server.host())
            .run(
                60,
                "sh",
                "-c",
                "\"$1\" --next-oid=16384 \"$0\" && \"$2\" --single -D \"$0\" template1 </dev/null",
                server.data().path().toString(),
                server.host().program("pg_resetwal"),
                server.host().program("postgres"));
    assertThat(reset.succeeded()).as(reset.error()).isTrue();
    // The agent finds the reset, and the start as the primary then accepts it.
    server.poll();
    server.resume();
    TestServer primary = cluster.divergeFrom(server);

    server.complete(server.rewindTo(primary));

    server.follow(primary);
    assertThat(server.rows()).containsExactly("old", "shared", "new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void p16SuccessorsWalIsRestoredFromTheArchiveOnlyWithoutStrayFiles(
      boolean stray, TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, BUFFERS);
    TestServer primary = standbyWithNoOidReserved(cluster, server);
    crashDuring(stray ? REWRITE : "select 1", server, primary);
    primary.promote(2);
    primary.sql(PAYMENTS);
    primary.switchWal();
    Path requests = server.disk().resolve("requests");
    server.configure(
        "wal_retrieve_retry_interval = 10ms",
        "restore_command = 'echo %%f >>%s; expr %%f : 00000002 >/dev/null && cp %s/%%f %%p'"
            .formatted(requests, primary.data().file("pg_wal")));

    server.poll(new Command.Start(null, ""));

    // At the end of its WAL, recovery asks for a later timeline after each request for a segment.
    server.await("it keeps asking", () -> Disk.read(requests).lines().count() > 30);
    assertThat(server.poll().data().wal().end().timeline()).isEqualTo(stray ? 1 : 2);
    assertThat(server.poll().data().crashed()).isEqualTo(stray);
  }

  /** Otherwise the files would be reused after its next clean shutdown. */
  @Test
  void p16PrimaryThatRecoversInPlaceUsesUpTheNumbersOfItsStrayFiles(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, BUFFERS);
    TestServer primary = standbyWithNoOidReserved(cluster, server);
    crashDuring(REWRITE, server, primary);
    startAsStandby(server);
    server.promote(2);
    server.awaitBackground("it has skipped them", () -> !server.data().hasCrashMark());
    // Otherwise the standby may take up its slot now, reconnect, and miss the shutdown checkpoint.
    cluster.put(Key.SWITCHOVER.path(), "to=" + primary.name());
    primary.catchUp(server);
    server.stop();
    primary.promote(3);

    primary.sql(PAYMENTS);

    assertThat(server.inspect(primary).endsAtFork()).isTrue();
    server.follow(primary);
    assertThat(server.sql("select id from payments")).containsExactly("1", "2");
  }

  @Test
  void p16HalfReplayedPrimaryIsRewoundCompletely(TestCluster cluster) throws Exception {
    TestServer first = cluster.primary(Layout.PLAIN, SLOW_CHECKPOINTS, "shared_buffers = 2MB");
    first.sql("create table balances as select 0 amount");
    TestServer server = cluster.standbyOf(first);
    TestServer primary = cluster.standbyOf(first);
    switchOverWithoutCheckpoint(first, server, primary);
    server.insert("shared");
    primary.catchUp(server);
    primary.promote(3);
    server.sql("update balances set amount = 999");
    server.sql("create table filler (a text) with (fillfactor = 10)");
    server.sql("insert into filler select repeat('x', 700) from generate_series(1, 2000)");
    server.kill();
    server.configure("recovery_min_apply_delay = 1h");
    server.poll(new Command.Start(null, ""));
    server.await(
        "it counts as consistent",
        () -> Disk.read(server.data().file("postmaster.pid")).matches("(?s).*(ready|standby).*"));
    server.stop();
    Job.Rewind rewind = server.rewindTo(primary);
    assertThat(server.data().control().minRecoveryPoint()).isLessThan(rewind.fork().lsn());
    server.configure("recovery_min_apply_delay = 0");

    server.complete(rewind);

    server.follow(primary);
    assertThat(server.value("select amount from balances")).isEqualTo("0");
  }

  /** Its last restart point has the OIDs that were reserved before its predecessor's shutdown. */
  @Test
  void p16OidsThatAShutdownGaveBackAreReusable(TestCluster cluster) throws Exception {
    TestServer first = cluster.primary(Layout.PLAIN, SLOW_CHECKPOINTS, BUFFERS);
    first.sql(ACCOUNTS);
    TestServer server = cluster.standbyOf(first);
    TestServer primary = cluster.standbyOf(first);
    switchOverWithoutCheckpoint(first, server, primary);
    crashDuring(REWRITE, server, primary);
    primary.promote(3);
    Path stray = server.data().file(createPayments(primary, server));
    long next = Long.parseLong(Disk.name(stray));

    WalReader reader =
        new WalReader(new WalDirectory(server.data().file("pg_wal")), server.data().control(), 2);
    reader.readToEnd(() -> false);

    assertThat(reader.nextOid()).isBetween(server.host().version() <= 18 ? next : 0, next);
    assertThat(server.inspect(primary).endsAtFork()).isFalse();
  }

  @Test
  void p16FormerPrimaryIsNotTakenForRewoundIfPgRewindDoesNothing(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.failOverFrom(server);
    Path doubtful = Files.write(server.data().file("base/1/900000"), new byte[8192]);

    assertThat(server.run(server.rewindTo(primary))).isInstanceOf(Job.Result.Failed.class);

    assertThat(doubtful).exists();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
  }

  /** In mode strict, the commits that hold them would wait for this server. */
  @Test
  void crashedPrimaryIsInspectedAlthoughItsSuccessorHasNoFreeConnection(TestCluster cluster)
      throws Exception {
    TestServer server =
        cluster.primary(
            Layout.PLAIN, "max_connections = 12", "superuser_reserved_connections = 10");
    TestServer primary = cluster.standbyOf(server);
    crashDuring("select 1", server, primary);
    primary.promote(2);
    try (SqlSession one = primary.session();
        SqlSession two = primary.session()) {
      Source source = new Source(server.host(), new Runner(server.host()), primary.address());
      assertThat(List.of(one, two)).noneMatch(SqlSession::isWalSender);
      assertThatThrownBy(source::inspect).isInstanceOf(OperationException.class);

      assertThat(server.inspect(primary).endsAtFork()).isTrue();
    }
  }

  /** The successor's control file keeps its restart point, and the promotion's recovery point. */
  private static void switchOverWithoutCheckpoint(
      TestServer first, TestServer successor, TestServer standby) throws Exception {
    // These pages keep its first checkpoint busy.
    first.sql("insert into twin select 'x' from generate_series(1, 10000); delete from twin");
    first.stop();
    standby.poll(new Command.Follow(successor.address()));
    successor.promoteWithoutCheckpoint(2);
  }

  /** A clean shutdown gives back the reserved OIDs. */
  private static TestServer standbyWithNoOidReserved(TestCluster cluster, TestServer server)
      throws Exception {
    server.sql(ACCOUNTS);
    server.stop();
    server.resume();
    return cluster.standbyOf(server);
  }

  /** Returns the table's file, of which the former primary has a namesake. */
  private static String createPayments(TestServer primary, TestServer former) throws Exception {
    primary.sql(PAYMENTS);
    assertThat(former.data().file(fileOfPayments(primary))).isNotEmptyFile();
    return fileOfPayments(primary);
  }

  private static String fileOfPayments(TestServer server) throws Exception {
    return server.value("select pg_relation_filepath('payments')");
  }
}
