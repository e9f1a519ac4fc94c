package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.rale.agentkeys.AgentReport;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import tools.jackson.databind.JsonNode;

/** An administrator's routine work: status, edits, reloads and restarts. */
class RoutineIT {
  /** This is no fault, so the verdict also requires that nothing was stopped. */
  @ClusterTest
  void sighupReloadsAndStopsNothing(PgCluster cluster) {
    Server primary = cluster.primary();
    Processes guard = primary.guard();
    primary.configure("work_mem = 5MB");
    primary.agent().and(guard).signal("HUP");
    primary.awaitSql("show work_mem", "5MB");
    cluster.awaitWritesAfter(Duration.ofSeconds(2));
    assertThat(guard.isAlive()).isTrue();
    assertThat(primary.agent().isAlive()).isTrue();
  }

  @ClusterTest
  void restartAllRestartsPrimaryLastAndKeepsItsRoleAndUnloggedTables(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Server primary = cluster.primary();
    String began =
        primary.sql("create unlogged table scratch as select 42 as answer", "select now()");
    cluster.standby().ralePg("restart", "--all").require();
    assertThat(primary.isPrimary()).isTrue();
    assertThat(primary.sql("select answer from scratch")).isEqualTo("42");
    String inOrder =
        "select pg_postmaster_start_time() between '%s' and '%s'"
            .formatted(began, primary.startTime());
    assertThat(cluster.servers()).allMatch(server -> server.yields(inOrder, "t"));
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
    assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
  }

  @ClusterTest
  void statusShowsPausedReplayPendingRestartAndDifferingSetting(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    standby.sql(
        "select pg_wal_replay_pause()",
        "alter system set work_mem = '7MB'",
        "alter system set max_files_per_process = 999");
    primary.ralePg("reload", "--node", standby.name()).require();
    awaitReport(
        cluster, standby, member -> member.lagSeconds() > 1 && !member.pendingRestart().isEmpty());
    Until.holds(
        "the setting is reported",
        () -> cluster.store().get("settings/" + standby).contains("7168"));
    JsonNode status = status(primary);
    JsonNode paused = node(status, standby);
    assertThat(paused.get("lag_bytes").asLong()).isPositive();
    assertThat(paused.get("lag_seconds").asLong()).isPositive();
    assertThat(paused.get("replay_paused")).hasToString("true");
    assertThat(paused.get("pending_restart")).hasToString("[\"max_files_per_process\"]");
    assertThat(status.at("/differs/work_mem/" + standby).asString()).isEqualTo("7MB");

    // After a RESET, PostgreSQL would still report the restart as pending.
    standby.sql(
        "select pg_wal_replay_resume()",
        "alter system reset work_mem",
        "alter system set max_files_per_process = 1000");
    standby.ralePg("reload").require();
    awaitReport(
        cluster, standby, member -> member.lagSeconds() == 0 && member.pendingRestart().isEmpty());
    JsonNode resumed = node(status(primary), standby);
    assertThat(resumed.get("lag_seconds")).hasToString("0");
    assertThat(resumed.get("replay_paused")).hasToString("false");
    assertThat(resumed.get("pending_restart")).isEmpty();

    String withoutStore = "rale = unix:" + Machine.HOME + "/missing.sock\n";
    assertThat(runWith(primary, withoutStore, "cat", "status").requireExit(1))
        .contains("missing.sock");
  }

  @ClusterTest
  void settingsFileAcceptsCrLfUtf16AndBomAndMistakesAreReported(PgCluster cluster) {
    Server primary = cluster.primary();
    String original = primary.read(Server.AGENT_CONF);
    // The last value counts, so the cluster is found only if the last line is understood.
    String edited =
        original
            + """
            cluster = other
            rale = %s:7401 \\
                %s:7401
            CLUSTER='main'   # the name
            """
                .formatted(primary.address(), cluster.standby().address());
    for (String filter :
        List.of("cat", "sed 's/$/\\r/'", "tr '\\n' '\\r'", "sed '1s/^/\\xef\\xbb\\xbf/'")) {
      assertThat(runWith(primary, edited, filter, "status").require())
          .as(filter)
          .startsWith("cluster main: primary " + primary + ",");
    }

    for (String filter : List.of("iconv -t UTF-16", "iconv -t UTF-16BE")) {
      assertThat(runWith(primary, edited, filter, "status").requireExit(2))
          .contains("edited.conf: the file is not UTF-8 text", "iconv -f UTF-16");
    }

    Result unclosed = runWith(primary, edited + "passfile = \"/a\n", "cat", "status");
    assertThat(unclosed.succeeded()).isFalse();
    assertThat(unclosed.output()).contains("the quote \" is not closed");

    String old = Machine.HOME + "/13";
    primary.shell("mkdir " + old);
    primary.write(old + "/postgres", "#!/bin/sh\necho 'postgres (PostgreSQL) 13.23'\n");
    primary.shell("chmod +x " + old + "/postgres");
    assertThat(runWith(primary, original + "bin_directory = " + old, "cat", "run").requireExit(1))
        .contains("has PostgreSQL 13: rale-pg needs 14 or later");
  }

  /** Runs a command of rale-pg with other settings, which a shell command converts first. */
  private static Result runWith(Server server, String settings, String filter, String command) {
    server.write("settings.txt", settings);
    server.shell(filter + " <settings.txt >edited.conf");
    return server.run(
        server.release().script("postgresql/rale-pg"), "--config", "edited.conf", command);
  }

  private static void awaitReport(
      PgCluster cluster, Server server, Predicate<AgentReport> condition) {
    Until.holds(
        server + " has reported the change",
        () -> {
          AgentReport member = cluster.store().state().member(server.name());
          return member != null && condition.test(member);
        });
  }

  private static JsonNode status(Server server) {
    Result result = server.ralePg("status", "--output", "json");
    result.require();
    return result.json();
  }

  private static JsonNode node(JsonNode status, Server server) {
    return status.get("nodes").findParents("node").stream()
        .filter(node -> node.get("node").asString().equals(server.name()))
        .findAny()
        .orElseThrow();
  }
}
