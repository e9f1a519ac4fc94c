package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** Each command with --in-place is killed in each phase, and is then finished or undone (P-15). */
@WithCluster(limitSeconds = 1500)
class InPlaceIT {
  private static final String CONTROL = Server.DATA + "/global/pg_control";

  @ClusterTest
  void reinitAndRestoreKilledInAnyPhaseAreFinishedOrUndone(PgCluster cluster) {
    BackupRestoreIT.enableBackups(cluster, "never");
    Server standby = cluster.standby();
    standby.ralePg("reinit", "--in-place").requireExit(1);
    standby.ralePg("reinit", "--in-place", "--yes").require();
    standby.killAgentAndPostgres().heal();
    rebootWhileOverwritten(standby);
    cluster.awaitHealthy();
    assertThat(standby.agentLog().text()).contains("cloning from the backup");

    BackupRestoreIT.Moment target = BackupRestoreIT.Moment.now(cluster);
    String[] restore = {"restore", "--to", target.time(), "--in-place", "--yes"};
    for (Interruption phase :
        List.of(Interruption.PREPARING, Interruption.STOPPING, Interruption.OVERWRITING)) {
      assertThat(cluster.load().missingOn(phase.strike(cluster, restore)))
          .as("rows lost in %s", phase)
          .isEmpty();
    }
    Server primary = finish(cluster, restore);
    cluster.load().requireRestored(primary, target.before(), target.after());
  }

  @ClusterTest
  @Versions(upgrades = true)
  void upgradeKilledInAnyPhaseIsFinishedOrUndone(PgCluster cluster) {
    String[] upgrade = {"upgrade", "--to", cluster.spec().upgradeTarget(), "--in-place", "--yes"};
    int version = cluster.primary().majorVersion();
    for (Interruption phase :
        List.of(Interruption.PREPARING, Interruption.STOPPING, Interruption.CONVERTING)) {
      phase.strike(cluster, upgrade);
      assertThat(cluster.servers())
          .as("after %s", phase)
          .allMatch(server -> server.majorVersion() == version);
    }
    finish(cluster, upgrade);
    assertThat(cluster.servers()).allMatch(server -> server.majorVersion() > version);
  }

  /** Kills the command after its commit, and then the standby. */
  private static Server finish(PgCluster cluster, String[] command) {
    Server standby = cluster.standby();
    Interruption.COMMITTED.kill(cluster, command);
    rebootWhileOverwritten(standby);
    Server primary = cluster.awaitHealthy();
    assertThat(primary.ralePg(command).require()).contains("not replaced a second time");
    assertThat(cluster.servers())
        .noneMatch(server -> server.shell("ls " + Server.VOLUME).contains("data.kept"));
    return primary;
  }

  private static void rebootWhileOverwritten(Server standby) {
    Until.holds(
        standby + " is being overwritten", Duration.ofMinutes(3), () -> !standby.exists(CONTROL));
    standby.powerOff().heal();
  }
}
