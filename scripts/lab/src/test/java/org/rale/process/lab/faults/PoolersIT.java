package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Examples;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.WithCluster;

/** Planned operations behind the examples for PgBouncer and HAProxy. */
@WithCluster(failover = "fast", agentSettings = "pgbouncers = 10.0.0.200:6432")
class PoolersIT {
  @ClusterTest
  void switchoversRestartsAndAgentStopCauseNoClientErrorBehindPgBouncer(PgCluster cluster) {
    Machine client = startPoolers(cluster);
    client.run("pgbench", "-iq", Examples.PGBOUNCER).require();
    Job pgbench = client.start("pgbench", "-nN", "-c8", "-R40", "-T3600", Examples.PGBOUNCER);

    awaitTransaction(cluster, pgbench).ralePg("switchover").require();

    Server primary = awaitTransaction(cluster, pgbench);
    try (Session blocker = primary.connect("postgres")) {
      blocker.sql("select pg_advisory_lock(1)");
      Job transaction =
          client.start("psql", "-Xc", "select pg_advisory_xact_lock(1)", Examples.PGBOUNCER);
      primary.awaitSql(
          "select count(*) from pg_stat_activity where wait_event = 'advisory' and now() -"
              + " xact_start > '1s'",
          "1");
      Job switchover = primary.startRalePg("switchover");
      cluster.store().awaitProblem(ProblemCode.POOLER_FAILED);
      blocker.sql("select pg_advisory_unlock(1)");
      transaction.await().require();
      switchover.await().require();
    }
    assertThat(awaitTransaction(cluster, pgbench)).isNotSameAs(primary);

    primary.ralePg("restart", "--all", "--switchover").require();
    awaitTransaction(cluster, pgbench).ralePg("restart").require();

    Server stopped = awaitTransaction(cluster, pgbench);
    Fault stop = stopped.stopAgent();
    cluster.awaitNewPrimary(stopped);
    stop.heal();
    awaitTransaction(cluster, pgbench);

    // The alarm ends the run as -T would.
    client.process(pgbench.pid()).signal("ALRM");
    pgbench.await().require();
  }

  @ClusterTest
  void successorResumesPoolerWhenPausingAgentDies(PgCluster cluster) {
    Machine client = startPoolers(cluster);
    Server former = cluster.primary();
    try (Session session = former.connect("postgres")) {
      // This holds up the shutdown, so that the pause lasts until the crash.
      Processes stuck = former.process(Long.parseLong(session.sql("select pg_backend_pid()")));
      stuck.suspend();
      former.startRalePg("switchover");
      former.log("postgresql").await("received fast shutdown request");
      assertThat(cluster.store().state().poolersPausedBy()).isEqualTo(former.name());
      former.killAgentAndPostgres();
    }
    assertThat(client.log("pgbouncer").count("PAUSE command issued")).isPositive();

    // This limit is below the 30 s after which any pause ends.
    Until.holds(
        "PgBouncer answers",
        PgCluster.FAILOVER,
        () -> client.run("timeout", "5", "psql", "-Xc", "select", Examples.PGBOUNCER).succeeded());
    cluster.store().awaitNoProblem(ProblemCode.POOLERS_PAUSED);
  }

  @ClusterTest
  void restartPausesOnlyOwnDatabaseInEveryPgBouncerProcessSharingAPort(PgCluster cluster) {
    admitAgents(cluster);
    Machine client = cluster.client();
    Server primary = cluster.primary();
    client.write(Machine.HOME + "/users", "\"app\" \"app\"\n\"rale_pg\" \"secret\"\n");
    List<String> processes = List.of("a", "b", "c", "d");
    for (String name : processes) {
      client.run("mkdir", name).require();
      client.write(
          Machine.HOME + "/" + name + ".ini",
          """
          [databases]
          postgres = host=%s
          other = host=127.0.0.1 port=1
          [pgbouncer]
          listen_addr = *
          so_reuseport = 1
          unix_socket_dir = %s/%s
          logfile = %s/%3$s.log
          auth_type = scram-sha-256
          auth_file = users
          admin_users = rale_pg
          pool_mode = transaction
          server_tls_sslmode = require
          server_login_retry = 0.1
          """
              .formatted(primary.address(), Machine.HOME, name, client.logs()));
      client.start("pgbouncer", "-q", name + ".ini");
      Until.holds(name + " has started", () -> console(client, name, "PAUSE other").succeeded());
    }

    String settings = primary.read(Server.AGENT_CONF);
    primary.configureAgent("pgbouncer_databases = mistyped");
    primary.ralePg("reload").require();
    // The agent may still report that PgBouncer was not running yet.
    Until.holds(
        "the database is reported",
        () -> primary.awaitProblem(ProblemCode.POOLER_FAILED).message().contains("mistyped"));
    primary.write(Server.AGENT_CONF, settings);
    primary.ralePg("reload").require();
    cluster.store().awaitNoProblem(ProblemCode.POOLER_FAILED);

    primary.ralePg("restart").require();
    cluster.store().awaitNoProblem(ProblemCode.POOLERS_PAUSED);

    for (String name : processes) {
      assertThat(client.log(name).count("PAUSE 'postgres' command issued")).isPositive();
      assertThat(client.log(name).count("PAUSE command issued")).isZero();
      console(client, name, "RESUME other").require();
      String connection = Examples.PGBOUNCER + " host=" + Machine.HOME + "/" + name;
      client.run("timeout", "20", "psql", "-Xc", "select", connection).require();
    }
  }

  private static Result console(Machine client, String process, String command) {
    return client.run(
        "psql",
        "-Xc",
        command,
        "host=%s/%s port=6432 dbname=pgbouncer user=rale_pg password=secret"
            .formatted(Machine.HOME, process));
  }

  private static void admitAgents(PgCluster cluster) {
    for (Server server : cluster.servers()) {
      server.shell("umask 077; echo '*:6432:*:rale_pg:secret' >poolers.pgpass");
      server.configureAgent("passfile = " + Machine.HOME + "/poolers.pgpass");
    }
    cluster.primary().ralePg("reload", "--all").require();
  }

  static Machine startPoolers(PgCluster cluster) {
    admitAgents(cluster);
    Examples examples = new Examples(cluster);
    examples.startHaproxy();
    examples.startPgBouncer();
    return cluster.client();
  }

  /** Waits until pgbench commits on a healthy cluster, and returns the primary. */
  private static Server awaitTransaction(PgCluster cluster, Job pgbench) {
    Server primary = cluster.awaitHealthy();
    String count = "select count(*) from pgbench_history";
    String before = primary.sql(count);
    Until.holds(
        "pgbench commits",
        () -> {
          assertThat(pgbench.isRunning()).as("pgbench runs: %s", pgbench.output()).isTrue();
          return !primary.sql(count).equals(before);
        });
    return primary;
  }
}
