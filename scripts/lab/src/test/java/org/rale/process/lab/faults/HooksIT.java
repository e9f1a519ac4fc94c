package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.agentkeys.Key;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.WithCluster;

/** The hooks on_promote and on_demote can't hold up a change of role. */
class HooksIT {
  private static final String PROMOTE =
      "on_promote = echo $RALE_PG_NODE $RALE_PG_TOKEN >$HOME/promoted; ";
  private static final String DEMOTE = "on_demote = echo $RALE_PG_NODE >$HOME/demoted; ";

  @ClusterTest
  @WithCluster(
      servers = 2,
      mode = "on",
      failover = "fast",
      agentSettings = {PROMOTE + "sleep 600", DEMOTE + "sleep 700"})
  void hangingHooksDelayNoFailoverAndEndWithTheirAgent(PgCluster cluster) {
    Server first = cluster.primary();
    Server second = cluster.standby();
    changeRoles(cluster, () -> first.postgres().kill().awaitExit());
    Processes hook = second.processes("^sleep 600");
    assertThat(hook.isAlive()).as("on_promote still runs after the first commit").isTrue();
    hook.awaitExit();
    cluster.awaitHealthy();

    changeRoles(
        cluster,
        () -> {
          second.stopAgent();
          assertThat(second.processes("^sleep 700").pids())
              .as("on_demote, which a supervisor would kill")
              .isEmpty();
        });
  }

  @ClusterTest
  @WithCluster(agentSettings = {PROMOTE + "exit 1", DEMOTE + "exit 1"})
  void failingHooksPreventNeitherFailoverNorSwitchover(PgCluster cluster) {
    changeRoles(cluster, () -> StandardFault.CUT.survive(cluster, PgCluster.TTL.plusSeconds(2)));
    changeRoles(cluster, () -> StandardFault.SWITCHOVER.survive(cluster, Duration.ZERO));

    Server primary = cluster.primary();
    Advice.on(primary, "on_promote exited with status 1").follow("rm ");
    Advice.on(primary, "on_demote exited with status 1").follow("rm ");
  }

  private static void changeRoles(PgCluster cluster, Runnable cause) {
    cluster.servers().forEach(server -> server.shell("rm -f promoted demoted"));
    Server former = cluster.primary();
    Baseline before = cluster.baseline();
    cause.run();
    Server primary = cluster.awaitWrites();
    assertThat(primary).isNotSameAs(former);
    if (cluster.spec().writesWithoutOneServer()) {
      assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
    }

    long token = cluster.store().state().get(Key.PRIMARY).revision();
    Until.holds(
        "on_promote has run",
        () -> primary.read(Machine.HOME + "/promoted").equals(primary + " " + token + "\n"));
    Until.holds(
        "on_demote has run", () -> former.read(Machine.HOME + "/demoted").equals(former + "\n"));
  }
}
