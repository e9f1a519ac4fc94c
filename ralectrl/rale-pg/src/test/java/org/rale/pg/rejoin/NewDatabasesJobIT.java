package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Disk;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** A database that the primary has made meanwhile is the same on a returning server (P-16). */
@JobTests
final class NewDatabasesJobIT {
  private static final String PRICES = "create table public.prices as select 1 id";
  private static final String MORE_PRICES = "insert into public.prices values (2)";

  @ParameterizedTest
  @ValueSource(strings = {"filled", "new", "dropped", "copy of a copy", "moved", "moved back"})
  void p16ServerIsClonedIfReplayWouldCopyADatabaseFromTheRewoundFiles(
      String story, TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.LINKED);
    if (!story.equals("new")) {
      server.sql("create database seed");
    }
    TestServer primary = cluster.divergeFrom(server);
    if (story.equals("new")) {
      primary.sql("create database seed");
    }
    in("seed", primary, PRICES);
    primary.sql(
        story.startsWith("moved")
            ? "alter database seed set tablespace space"
            : copy(primary, "tenant", "seed"));
    switch (story) {
      case "filled", "new" -> in("seed", primary, MORE_PRICES);
      case "dropped" -> primary.sql("drop database seed");
      case "copy of a copy" -> {
        primary.sql(copy(primary, "last", "tenant"));
        primary.sql("drop database tenant");
      }
      case "moved back" -> primary.sql("alter database seed set tablespace pg_default");
      default -> {}
    }

    assertThat(server.run(server.rewindTo(primary))).isInstanceOf(Job.Result.NeedsClone.class);

    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
  }

  @Test
  void p16DatabasesThatReplayGetsRightCostNoClone(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "wal_compression = on");
    server.sql("create database seed");
    TestServer primary = cluster.divergeFrom(server);
    in("seed", primary, PRICES);
    primary.sql("create database plain");
    primary.sql(copy(primary, "gone", "seed"));
    primary.sql("drop database gone");
    if (server.host().version() >= 15) {
      primary.sql("create database logged template seed strategy wal_log");
    }
    in("seed", primary, MORE_PRICES);
    primary.switchWal();
    primary.sql(copy(primary, "tenant", "seed"));
    in("tenant", primary, "insert into public.prices values (3)");
    assertThat(in("seed", primary, "select id from public.prices")).containsExactly("1", "2");

    server.complete(server.rewindTo(primary));

    server.follow(primary);
    assertThat(in("tenant", server, "select id from public.prices")).containsExactly("1", "2", "3");
  }

  @Test
  void p16PrimarysWalIsNeededOnlyIfADatabaseHasChanged(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.sql("create database seed");
    server.sql(copy(server, "tenant", "seed"));
    TestServer primary = cluster.divergeFrom(server);
    primary.sql("vacuum freeze pg_database");
    Files.delete(primary.data().file("pg_wal").resolve(primary.switchWal()));
    primary.insert("later");
    Job.Rewind rewind = server.rewindTo(primary);
    server.complete(new Job.Recover(rewind.fork()));
    Runner runner = new Runner(server.host());
    Source source = new Source(server.host(), runner, primary.address());

    assertThat(NewDatabases.after(rewind.fork(), server.host(), runner, source).findMiscopied())
        .isEmpty();

    primary.sql("create database later");
    assertThat(server.run(rewind).problem()).contains("could not rule out");
    assertThat(server.data().file("base/pgsql_tmp")).isEmptyDirectory();
  }

  @Test
  void p16DatabaseThatBothCreatedUnderOneOidIsCloned(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, LostWal.BUFFERS);
    assumeTrue(server.host().version() >= 15, "the option OID is new in PostgreSQL 15");
    // It lies behind the counter, so that it does not count as reusable.
    String oid = server.value("select pg_nextoid('pg_class', 'oid', 'pg_class_oid_index')");
    TestServer primary = cluster.standbyOf(server);
    LostWal.crashDuring("select 1", server, primary);
    Path stray = Files.createDirectory(server.data().file("base/" + oid));
    for (Path file : Disk.list(server.data().file("base/1"))) {
      Disk.copyInto(file, stray);
    }
    primary.promote(2);
    primary.sql("create database shop oid " + oid);

    assertThat(server.inspect(primary).endsAtFork()).isFalse();
    assertThat(server.run(server.rewindTo(primary)).problem()).contains("OID " + oid);
  }

  @Test
  void p16RewoundServerIsNotStartedIfATemplateWasCopiedAndChangedMeanwhile(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.divergeFrom(server);
    server.wrapProgram("pg_rewind", copyAndChangeTemplate(primary));

    assertThat(server.run(server.rewindTo(primary))).isInstanceOf(Job.Result.NeedsClone.class);

    assertThat(server.poll().data().role()).isEqualTo(Data.Role.HALF_REWOUND);
  }

  @Test
  void p16CloneIsRepeatedIfATemplateWasCopiedAndChangedMeanwhile(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer server = cluster.standbyOf(primary);
    server.stop();
    Path done = cluster.shared("marks").resolve("done");
    // The label comes first, and the primary can't end the backup while nothing reads the rest.
    server.wrapProgram(
        "pg_basebackup",
        """
        if mkdir %1$s; then
          "$real" "$@" & copy=$!
          until test -e "$2/backup_label"; do kill -0 $copy || exit; done
          kill -STOP $copy
          %2$s
          kill -CONT $copy
          wait $copy
          exit
        fi
        """
            .formatted(done, copyAndChangeTemplate(primary)));
    Job.Clone clone = server.cloneOf(primary, /* keep= */ false);

    assertThat(server.run(clone).problem()).contains("template that has changed");

    server.complete(clone);
    server.follow(primary);
    assertThat(in("tenant", server, "select id from public.prices")).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"changed", "moved", "unchanged", "restartpoint", "not replayed"})
  void p16CrashedStandbyIsClonedOnlyIfItsRecoveryWouldMiscopyADatabase(
      String story, TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.LINKED);
    primary.sql("create database seed");
    in("seed", primary, PRICES);
    TestServer server = cluster.standbyOf(primary);
    if (story.equals("not replayed")) {
      server.sql("select pg_wal_replay_pause()");
    }
    primary.sql(copy(primary, "tenant", "seed"));
    if (List.of("changed", "restartpoint").contains(story)) {
      in("seed", primary, MORE_PRICES);
      // Its replay writes the template's pages.
      primary.sql(copy(primary, "second", "seed"));
    } else if (!story.equals("unchanged")) {
      primary.sql("alter database seed set tablespace space");
    }
    String end = primary.value("select pg_current_wal_flush_lsn()");
    String function = story.equals("not replayed") ? "receive" : "replay";
    String arrived = "select pg_last_wal_%s_lsn() >= '%s'".formatted(function, end);
    server.await("it has the WAL", () -> server.value(arrived).equals("t"));
    if (story.equals("restartpoint")) {
      server.sql("checkpoint");
    }
    server.kill();

    if (List.of("changed", "moved").contains(story)) {
      assertThat(server.poll(new Command.Start(primary.address(), "")).failure()).contains("OID");
      assertThat(server.poll().reinit()).isTrue();
      assertThat(server.warnings()).contains(ProblemCode.REINIT_PENDING);
      server.complete(server.cloneOf(primary, /* keep= */ false));
    }

    server.follow(primary);
    assertThat(server.poll().reinit()).isFalse();
    assertThat(in("tenant", server, "select id from public.prices")).containsExactly("1");
    assertThat(in("seed", server, "select id from public.prices")).contains("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"changed", "moved", "unchanged", "restartpoint"})
  void p16StandbyThatRecoversByItselfIsClonedOnlyIfThatMiscopiesADatabase(
      String story, TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.LINKED);
    primary.sql("create database seed");
    in("seed", primary, PRICES);
    TestServer server = cluster.standbyOf(primary);
    primary.sql(copy(primary, "tenant", "seed"));
    if (story.equals("moved")) {
      primary.sql("alter database tenant set tablespace space");
    } else if (!story.equals("unchanged")) {
      in("seed", primary, MORE_PRICES);
      // Its replay writes the template's pages.
      primary.sql(copy(primary, "second", "seed"));
    }
    server.catchUp(primary);
    if (story.equals("restartpoint")) {
      server.sql("checkpoint");
    }

    String writer = "select pid from pg_stat_activity where backend_type = 'background writer'";
    ProcessHandle.of(Long.parseLong(server.value(writer))).orElseThrow().destroyForcibly();
    server.await(
        "it has recovered",
        () ->
            server.poll().server() instanceof Server.Standby standby
                && standby.vitals().crashes() > 0
                && standby.hot());
    server.awaitBackground("it has checked the recovery", () -> true);

    boolean wrong = List.of("changed", "moved").contains(story);
    assertThat(server.poll().reinit()).isEqualTo(wrong);
    if (story.equals("changed")) {
      assertThat(in("tenant", server, "select id from public.prices")).containsExactly("1", "2");
    }
    if (wrong) {
      server.stop();
      server.complete(server.cloneOf(primary, /* keep= */ false));
      server.follow(primary);
      assertThat(server.poll().reinit()).isFalse();
    }
    assertThat(in("tenant", server, "select id from public.prices")).containsExactly("1");
  }

  @Test
  void p16SuccessorThatCrashesBeforeItsCheckpointIsNotRewoundButMayStart(TestCluster cluster)
      throws Exception {
    TestServer first = cluster.primary(Layout.LINKED);
    first.sql("create database seed");
    TestServer server = cluster.standbyOf(first);
    TestServer primary = cluster.standbyOf(first);
    first.sql("alter database seed set tablespace space");
    // These pages keep its first checkpoint busy.
    first.sql("insert into twin select 'x' from generate_series(1, 10000)");
    first.stop();
    primary.poll(new Command.Follow(server.address()));
    server.promoteWithoutCheckpoint(2);
    primary.catchUp(server);
    server.kill();
    primary.promote(3);

    assertThat(server.run(server.rewindTo(primary))).isInstanceOf(Job.Result.NeedsClone.class);

    assertThat(server.poll(new Command.Start(null, "")).failure()).contains("OID");
    new ReinitRequest(server.host().settings()).complete();
    assertThat(server.poll(new Command.Start(null, "")).failure()).as("withdrawn").isEmpty();
  }

  /** Makes a template, and returns the shell command that copies it and then changes it. */
  private static String copyAndChangeTemplate(TestServer primary) throws SQLException {
    primary.sql("create database seed");
    in("seed", primary, PRICES);
    return "%s -Xq -h %s -p %s -U postgres -d seed -c '%s' -c '%s'"
        .formatted(
            primary.host().program("psql"),
            primary.host().settings().socketDirectory(),
            primary.address().port(),
            copy(primary, "tenant", "seed"),
            MORE_PRICES);
  }

  private static String copy(TestServer server, String name, String template) {
    return "create database %s template %s %s"
        .formatted(name, template, server.host().version() >= 15 ? "strategy file_copy" : "");
  }

  private static List<String> in(String database, TestServer server, String statement)
      throws SQLException {
    try (SqlSession session = SqlSession.openRegular(server.host(), database)) {
      session.setTimeout(0);
      return session.query(statement).stream().map(row -> row.text()).toList();
    }
  }
}
