package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.Alone;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** The times of fast failover follow pause_tolerance and the distance. */
class PauseToleranceIT {
  private static final Duration PAUSE = Duration.ofSeconds(3);

  @ClusterTest
  @WithCluster(servers = 2, mode = "on", failover = "fast")
  @Alone
  void stallsWithinPauseToleranceCauseNoFailoverButCutOffPrimaryIsReplaced(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    cluster.servers().forEach(server -> server.reconfigureAgent("pause_tolerance = 5s"));
    Until.holds(
        "the longer lease is announced",
        () -> cluster.store().get(Key.LEASE_EXTENSION.path()).matches(".* ms=[5-7]..."));
    cluster.awaitHealthy();

    List<Supplier<Fault>> pauses =
        List.of(primary::pause, standby::pause, primary.disk()::hang, standby.disk()::hang);
    for (Supplier<Fault> pause : pauses) {
      Baseline before = cluster.baseline();
      pause.get().healAfter(PAUSE);
      cluster.awaitWritesAfter(PAUSE);
      before.assertUndisturbed();
      assertThat(before.longestGap()).isGreaterThan(PAUSE.dividedBy(2));
    }

    // The judges fail the test if the standby takes over before the longer lease has run out.
    primary.link().cut();
    cluster.awaitNewPrimary(primary);
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "on", failover = "fast")
  @Alone
  void pauseKeepsUnloggedRowsUnlessTheShortestToleranceIsChosen(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.sql("create unlogged table sessions as select 1");
    Advice.on(primary, "would lose the rows of unlogged tables");
    Until.holds("the lease is extended", () -> isExtended(cluster));

    Baseline before = cluster.baseline();
    primary.pause().healAfter(PAUSE);
    cluster.awaitWritesAfter(PAUSE);
    before.assertUndisturbed();
    assertThat(primary.sql("select count(*) from sessions")).isEqualTo("1");

    cluster.servers().forEach(server -> server.reconfigureAgent("pause_tolerance = 300ms"));
    Until.holds("the lease is short again", () -> !isExtended(cluster));
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "on", failover = "fast")
  @Alone
  void leaseLengthensWithNetworkLatencyAndShortensAfterwards(PgCluster cluster) {
    Server primary = cluster.primary();
    cluster.expectDisruption("a retransmission may cost the standby its place");
    Baseline before = cluster.baseline();
    Fault distance =
        Fault.all(List.of(primary.link().delay(Duration.ofMillis(80)), primary.link().lose(1)));
    Until.holds("the lease is extended", () -> isExtended(cluster));
    distance.healAfter(Duration.ofSeconds(30));
    Until.holds("the lease is short again", () -> !isExtended(cluster));
    before.assertSamePrimary();
  }

  /** Each pause costs the store its majority, and the lock must be renewed between two of them. */
  @ClusterTest
  @WithCluster(servers = 2, mode = "on", failover = "fast", agentSettings = "pause_tolerance = 5s")
  @Alone
  void repeatedPausesWithOneMachineGoneDoNotStopThePrimary(PgCluster cluster) {
    Server primary = cluster.primary();
    Machine witness = cluster.witness();
    cluster.standby().powerOff();
    cluster.awaitAlone();
    primary.awaitProblem(ProblemCode.STORE_ENDPOINT_UNUSABLE);
    Processes first = primary.raled();
    Processes second = witness.raled();
    List<Supplier<Fault>> pauses =
        List.of(
            first::suspend,
            second::suspend,
            first::suspend,
            second::suspend,
            primary.storeDisk()::hang,
            witness.storeDisk()::hang);

    Baseline before = cluster.baseline();
    Random random = new Random(Long.getLong("rale.lab.seed", 1));
    for (int round = 0; round < 24; round++) {
      // Pauses under a second raise the store's timeouts, and longer ones depose its leader.
      pauses
          .get(random.nextInt(pauses.size()))
          .get()
          .healAfter(round % 2 == 0 ? Duration.ofMillis(750) : PAUSE);
      Fault.SELF_HEALING.healAfter(Duration.ofMillis(500));
    }
    before.assertSamePrimary();
  }

  private static boolean isExtended(PgCluster cluster) {
    return cluster.store().state().has(Key.LEASE_EXTENSION);
  }
}
