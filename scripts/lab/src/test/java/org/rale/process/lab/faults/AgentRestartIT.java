package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Examples;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.WithCluster;

/** A new agent finds a running server. */
class AgentRestartIT {
  @ClusterTest
  void postgresKeepsRunningWhileAgentsRestart(PgCluster cluster) {
    Server primary = cluster.primary();
    List<String> started = cluster.servers().stream().map(Server::startTime).toList();
    for (Server server : cluster.servers()) {
      restartAgent(server, "USR1");
      Until.holds(
          server + " has its role again",
          () -> server.httpStatus(server == primary ? "/primary" : "/replica") == 200);
    }
    restartAgent(primary, "KILL");
    // By then every deadline of the earlier agents has passed.
    cluster.awaitWritesAfter(PgCluster.TTL.plusSeconds(1));
    assertThat(cluster.servers()).map(Server::startTime).isEqualTo(started);
  }

  @ClusterTest
  @WithCluster(agentSettings = "http_port = 8008")
  void sessionsThroughHaproxySurviveSlowAgentRestarts(PgCluster cluster) {
    new Examples(cluster).startHaproxy();
    Baseline before = cluster.baseline();
    try (Session writer = throughHaproxy(cluster, 5000);
        Session reader = throughHaproxy(cluster, 5001)) {
      List<Fault> overload = new ArrayList<>();
      for (Server server : cluster.servers()) {
        server.endAgent("USR1").heal();
        Until.holds("the launcher runs", () -> !server.processes("pg.Main.* run").pids().isEmpty());
        overload.add(server.agent().suspend());
      }
      cluster.awaitWritesAfter(PgCluster.TTL.plusSeconds(3));
      Fault.all(overload).heal();
      cluster.servers().forEach(server -> server.awaitInCharge(server.startAgent()));
      cluster.awaitWritesAfter(Duration.ofSeconds(4));
      assertThat(writer.sql("select pg_is_in_recovery()")).isEqualTo("f");
      assertThat(reader.sql("select pg_is_in_recovery()")).isEqualTo("t");
    }
    before.assertUndisturbed();
  }

  @ClusterTest
  void primaryIsReplacedIfItsAgentDoesNotComeBack(PgCluster cluster) {
    Server former = cluster.primary();
    former.endAgent("USR1");
    cluster.awaitNewPrimary(former);
    assertThat(former.processes("_caretaker").pids()).isEmpty();
  }

  private static Session throughHaproxy(PgCluster cluster, int port) {
    return Session.remote(cluster.client(), "jdbc:postgresql://127.0.0.1:" + port + "/postgres");
  }

  @ClusterTest
  void agentRestartsWhileCatalogLockBlocksLoginsNeitherCauseNorPreventFailover(PgCluster cluster) {
    Server primary = cluster.primary();
    Baseline before = cluster.baseline();
    try (Session session = primary.connect("postgres")) {
      // This blocks every login.
      session.sql("begin", "lock pg_authid");
      awaitBlockedLogin(primary);
      restartAgent(primary, "USR1");
      Until.remains("PostgreSQL runs", PgCluster.TTL.plusSeconds(8), primary.postmaster()::isAlive);
      session.sql("commit");
      cluster.awaitHealthy();
      before.assertSamePrimary();

      // This blocks those to one database.
      session.sql("begin", "lock pg_class", "select pg_switch_wal()");
      for (Server standby : cluster.standbys()) {
        awaitBlockedLogin(standby);
        restartAgent(standby, "USR1");
      }
      primary.killAgentAndPostgres();
      cluster.awaitNewPrimary(primary);
    }
  }

  @ClusterTest
  void secondAgentWithSameDirectoryOrNameIsRefused(PgCluster cluster) {
    Server primary = cluster.primary();
    String twin = Machine.HOME + "/twin";
    primary.run("mkdir", twin).require();
    assertThat(refusal(primary, Server.STATE, twin + "/data"))
        .contains("state_directory of its own");
    assertThat(refusal(primary, twin + "/state", Server.DATA))
        .contains("data_directory of its own");
    assertThat(refusal(primary, twin + "/state", twin + "/data"))
        .contains("change the setting \"node\"");
    assertThat(primary.path(twin + "/data")).doesNotExist();
  }

  private static String refusal(Server server, String state, String data) {
    String file = Machine.HOME + "/twin.conf";
    server.write(
        file, server.read(Server.AGENT_CONF).replaceAll("(?m)^(state|data)_directory.*", ""));
    server.append(file, "state_directory = " + state, "data_directory = " + data);
    Result result = server.run("timeout", "80", "rale-pg", "--config", file, "run");
    assertThat(result.exitCode()).as(result.output()).isOne();
    return result.output();
  }

  private static void restartAgent(Server server, String signal) {
    server.endAgent(signal);
    server.awaitInCharge(server.startAgent());
  }

  private static void awaitBlockedLogin(Server server) {
    Job login =
        server.start("sh", "-c", "until timeout 2 psql -Xc ''; [ $? = 124 ]; do sleep 0.2; done");
    Until.holds("a login to " + server + " waits", () -> !login.isRunning());
  }
}
