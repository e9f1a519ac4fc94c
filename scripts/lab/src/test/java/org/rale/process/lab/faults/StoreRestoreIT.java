package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Machine.RALED_CONF;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** The store forgets which server has the latest commits. */
@WithCluster(servers = 2, mode = "on")
class StoreRestoreIT {
  private static final String BACKUP = Machine.SHARED + "/rale.backup";

  @ClusterTest
  void serverWithAllCommitsIsAwaitedAfterRestoreOfBackupThatNamesAnother(PgCluster cluster) {
    Server stale = cluster.primary();
    cluster.witness().ralectrl("BACKUP", BACKUP).require();
    stale.stopAgent();
    Server latest = cluster.awaitWritesAfter(Duration.ofSeconds(1));
    long timeline = latest.timeline();
    latest.stopAgent();
    cluster.machines().forEach(Machine::stopRaled);
    restore(cluster, BACKUP);

    stale.startAgent();
    Pattern advice = Pattern.compile("waiting for " + latest + ".*failover --to " + stale);
    Until.holds(
        stale + " waits for " + latest,
        () -> advice.matcher(stale.ralePg("status").output()).find());
    assertThat(cluster.recover()).isSameAs(latest);
    assertThat(latest.timeline()).isGreaterThan(timeline);
    assertThat(latest.ralePg("history").require()).contains("restored or emptied");
  }

  @ClusterTest
  void runningAgentsGetAHigherTokenEachTimeOneBackupIsRestored(PgCluster cluster) {
    cluster.witness().ralectrl("BACKUP", BACKUP).require();
    cluster.switchOver();
    for (int round = 0; round < 2; round++) {
      long token = token(cluster);
      Processes postgres = cluster.primary().postgres();
      cluster.expectDisruption("the store is restored");
      cluster.machines().forEach(Machine::stopRaled);
      restore(cluster, BACKUP);
      postgres.awaitExit();
      cluster.awaitHealthy();
      assertThat(token(cluster)).isGreaterThan(token + 100_000);
    }
    cluster.switchOver();
  }

  /** The backup has the standby's lease, so the keys on that lease do not expire. */
  @ClusterTest
  void agentCorrectsWhatTheBackupSaysOfItsServer(PgCluster cluster) {
    Server standby = cluster.standby();
    String report = ConfigurationReport.path(standby.name());
    String settings = ClusterState.SETTINGS + standby.name();
    Callable<Boolean> current =
        () ->
            cluster.store().get(report).isEmpty()
                && cluster.store().get(settings).contains("work_mem=7168kB");
    Until.holds("the store has the report", () -> !cluster.store().get(report).isEmpty());
    cluster.witness().ralectrl("BACKUP", BACKUP).require();
    standby.configure("work_mem = 7MB");
    standby.configureAgent("shared_configuration = off");
    standby.ralePg("reload").require();
    Until.holds("the store has both changes", current);

    Processes postgres = cluster.primary().postgres();
    cluster.expectDisruption("the store is restored");
    cluster.machines().forEach(Machine::stopRaled);
    restore(cluster, BACKUP);
    postgres.awaitExit();
    cluster.awaitHealthy();
    Until.holds("the store has both changes again", current);
  }

  private static long token(PgCluster cluster) {
    String lock = cluster.witness().ralectrl("GET", "pg/main/primary", "-o", "json").require();
    return Long.parseLong(lock.replaceFirst("(?s).*\"revision\":(\\d+).*", "$1"));
  }

  /** Only the agents' keys go, since without their logins they could not reach the store. */
  @ClusterTest
  void runningServersChooseAPrimaryOnANewTimelineAfterTheStoreIsEmptied(PgCluster cluster) {
    Server former = cluster.primary();
    long timeline = former.timeline();
    Processes postgres = former.postgres();
    cluster.expectDisruption("the store is emptied");
    cluster.store().deleteAll();
    postgres.awaitExit();
    Server primary = cluster.awaitHealthy();
    assertThat(primary.timeline()).isGreaterThan(timeline);
    assertThat(primary.ralePg("history").require()).contains("restored or emptied");
    cluster.switchOver();
  }

  /** No raled may be running. */
  static void restore(PgCluster cluster, String backup) {
    replaceStore(cluster.witness(), "--restore " + backup);
    for (Server server : cluster.servers()) {
      replaceStore(server, "--rejoin --server " + cluster.witness().address() + ":7401");
    }
  }

  private static void replaceStore(Machine machine, String options) {
    machine.shell(
        "raled --config %s --pid-file %s/store/raled.pid %s --replace --exit-when-done"
            .formatted(RALED_CONF, Machine.HOME, options));
    machine.startRaled();
  }
}
