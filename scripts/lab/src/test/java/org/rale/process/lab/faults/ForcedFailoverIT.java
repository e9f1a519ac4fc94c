package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Server.DATA;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** An administrator accepts the loss of commits, which the former primary must then keep. */
@WithCluster(servers = 2, mode = "on")
class ForcedFailoverIT {
  @ClusterTest
  void failoverThatLosesCommitsAsksFirstAndTheirDataIsKept(PgCluster cluster) {
    Server former = cluster.primary();
    Server standby = cluster.standby();
    // The judges rightly object to a lost commit, so they make none while the primary is alone.
    Fault unjudged = cluster.load().detach(former);
    standby.stopAgent();
    former.sql("create table orders as select 'lost' as item");
    long end = Long.parseLong(former.sql("select pg_current_wal_flush_lsn() - '0/0'"));
    Until.holds(
        "the primary has reported its position",
        () -> Long.parseLong(cluster.store().get("position").replaceFirst(".* ", "")) >= end);
    former.ralePg("check").requireExit(1);
    former.stopAgent();
    unjudged.heal();

    startAndAwaitRefusal(standby);
    standby.ralePg("check").requireExit(2);
    assertThat(failOver(standby, "no").requireExit(1)).contains("of WAL would be lost");
    failOver(standby, "yes").require();
    assertThat(cluster.recover()).isSameAs(standby);
    assertThat(standby.ralePg("history").require())
        .containsPattern(former + " .*" + standby + " .*forced");
    assertLostRowIsKept(former);
  }

  /** The survivor has diverged, so it can't replay what its successor has archived. */
  @ClusterTest
  void adviceBeforeAForcedFailoverBringsTheArchivedCommitsBack(PgCluster cluster) {
    Server survivor = BackupRestoreIT.enableBackups(cluster, "never");
    Fault crash = survivor.divergeAndKill();
    Server lost = cluster.awaitNewPrimary(survivor);
    Fault unjudged = Fault.all(cluster.servers().stream().map(cluster.load()::detach).toList());
    String segment =
        lost.sql(
            "create table orders as select 'archived'",
            "select pg_walfile_name(pg_switch_wal() - 1)");
    lost.awaitSql("select last_archived_wal >= '" + segment + "' from pg_stat_archiver", "t");
    lost.killAgentAndPostgres();
    crash.heal();

    Advice advice = Advice.on(survivor, "The archive may have later commits");
    assertThat(failOver(survivor, "no").requireExit(1)).contains("rale-pg restore --to latest");
    new Advice(survivor, "", advice.text().substring(advice.text().indexOf("Only if")))
        .run("rale-pg backup")
        .run("rale-pg failover")
        .run("rale-pg forget")
        .run("rale-pg restore");
    assertThat(survivor.sql("table orders")).isEqualTo("archived");
    unjudged.heal();
  }

  /** Both servers begin a timeline of the same number at the same position. */
  @ClusterTest
  void commitsAreKeptIfTheNewPrimaryWasPromotedByHandToATimelineThatLooksAlike(PgCluster cluster) {
    Server first = cluster.primary();
    Server second = cluster.standby();
    Fault unjudged = Fault.all(cluster.servers().stream().map(cluster.load()::detach).toList());
    first.stopAgent();
    cluster.awaitNewPrimary(first).sql("create table orders as select 'lost' as item");
    String history = "%s/pg_wal/%08X.history".formatted(DATA, second.timeline());
    second.stopAgent();
    first.shell(
        """
        pg_ctl -D %1$s -l %2$s/by-hand.log -o "-h '' -k $PGHOST -c synchronous_commit=local" start
        pg_ctl -D %1$s promote
        psql -Xc 'create table filler as select generate_series(1, 20000)'
        pg_ctl -D %1$s stop
        """
            .formatted(DATA, first.logs()));
    assertThat(first.read(history)).isEqualTo(second.read(history));
    unjudged.heal();

    startAndAwaitRefusal(first);
    failOver(first, "yes").require();
    assertThat(cluster.recover()).isSameAs(first);
    assertThat(second.agentLog().text()).contains("have different WAL");
    assertLostRowIsKept(second);
  }

  private static void startAndAwaitRefusal(Server server) {
    server.startAgent();
    Until.holds(
        server + " refuses to take over",
        () -> server.ralePg("status").output().contains("may not be promoted"));
  }

  private static Result failOver(Server server, String answer) {
    return server.run(
        "sh",
        "-c",
        "echo %s | rale-pg --config %s failover --to %s"
            .formatted(answer, Server.AGENT_CONF, server));
  }

  private static void assertLostRowIsKept(Server server) {
    server.awaitProblem(ProblemCode.DIVERGED_DATA_KEPT);
    server.ralePg("check").requireExit(1);
    assertThat(
            server.shell(
                """
                rm -f %1$s.kept-*/standby.signal
                postgres --single -D %1$s.kept-* -c synchronous_standby_names= postgres <<<'table orders'
                """
                    .formatted(DATA)))
        .contains("\"lost\"");
  }
}
