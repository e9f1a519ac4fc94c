package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** Clients cannot connect or commit, although the agent's own session works. */
@WithCluster(servers = 2, mode = "on")
class SessionHealthIT {
  @ClusterTest
  @Versions(since = 15) // Earlier versions log in without those files.
  void serversRestartAfterTheirSharedMemoryIsRemoved(PgCluster cluster) {
    Server primary = cluster.primary();

    cluster.expectDisruption("shared memory is removed");
    for (Server server : List.of(primary, cluster.standby())) {
      String started = server.sql("select pg_postmaster_start_time()");
      server.shell("rm /dev/shm/PostgreSQL.*");
      assertThat(server.yields("select 1", "1")).isFalse();
      server.awaitSql("select pg_postmaster_start_time() > '" + started + "'", "t");
      cluster.awaitHealthy();
    }
  }

  @ClusterTest
  void blockedCommitFailingLoginsAndConnectionLimitAreReportedWithoutFailover(PgCluster cluster) {
    Baseline before = cluster.baseline();
    holdUpCommit(cluster.primary(), cluster.standby());
    breakLogins(cluster.primary());
    fillConnectionSlots(cluster.primary());
    before.assertSamePrimary();
  }

  private static void holdUpCommit(Server primary, Server standby) {
    standby.sql("select pg_wal_replay_pause()");
    standby.awaitSql("select pg_get_wal_replay_pause_state()", "paused");
    Job commit = primary.startSql("set synchronous_commit = remote_apply; create table applied ()");
    assertThat(primary.awaitProblem(ProblemCode.WAITING_FOR_SYNC_STANDBY).severity())
        .isEqualTo(Severity.CRITICAL);
    assertThat(commit.isRunning()).isTrue();
    standby.sql("select pg_wal_replay_resume()");
    commit.await().require();
    primary.awaitNoProblem(ProblemCode.WAITING_FOR_SYNC_STANDBY);
  }

  private static void breakLogins(Server primary) {
    try (Session open = primary.connect("postgres")) {
      open.sql("alter role all set session_preload_libraries = missing");
      primary.awaitProblem(ProblemCode.NEW_SESSIONS_FAIL);
      primary.ralePg("check").requireExit(2);
      open.sql("alter role all reset session_preload_libraries");
    }
    primary.awaitNoProblem(ProblemCode.NEW_SESSIONS_FAIL);
  }

  private static void fillConnectionSlots(Server primary) {
    String hasRoom =
        "select count(*) < current_setting('max_connections')::int - 1 from pg_stat_activity"
            + " where backend_type = 'client backend'";
    List<Session> sessions = new ArrayList<>();
    try {
      do {
        sessions.add(primary.connect("postgres"));
      } while (sessions.get(0).sql(hasRoom).equals("t"));
      assertThat(primary.awaitProblem(ProblemCode.CONNECTION_LIMIT_REACHED).severity())
          .isEqualTo(Severity.WARNING);
    } finally {
      sessions.forEach(Session::close);
    }
    primary.awaitNoProblem(ProblemCode.CONNECTION_LIMIT_REACHED);
  }
}
