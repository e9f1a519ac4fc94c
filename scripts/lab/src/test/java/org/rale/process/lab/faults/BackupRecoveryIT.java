package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Machine.SHARED;

import java.time.Duration;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** A base backup and the WAL archive restore the last commit, whatever happened in between. */
class BackupRecoveryIT {
  private static final String BACKUP = SHARED + "/backup";

  /** While this file exists, a promotion stops after it has begun its timeline. */
  private static final String HOLD = SHARED + "/hold";

  private static final String HELD = SHARED + "/held";

  /** The archive overwrites nothing, and accepts only a segment a second time. */
  @ClusterTest
  @WithCluster(
      settings = {
        "archive_mode = on",
        "archive_command = 'f="
            + SHARED
            + "/%f; test ! -e $f && cp %p $f.new && mv $f.new $f"
            + " || { expr %f : \"[0-9A-F]*$\" && cmp %p $f; }'",
        "recovery_end_command = 'while test -e "
            + HOLD
            + "; do hostname >>"
            + HELD
            + "; sleep 0.2; done'"
      })
  void archiveRecoveryReachesLatestDataAcrossSkippedTimelinesAndInterruptedPromotion(
      PgCluster cluster) {
    Server former = cluster.primary();
    former.run("pg_basebackup", "-X", "none", "-c", "fast", "-D", BACKUP).require();
    int first = Integer.parseInt(cluster.store().get("timeline"));
    cluster.store().put("timeline", Integer.toString(first + 2));

    former.write(HOLD, "");
    Fault crash = former.killAgentAndPostgres();
    Until.holds("a promotion has begun", () -> !former.read(HELD).isEmpty());
    cluster
        .server(former.read(HELD).lines().findFirst().orElseThrow())
        .postgres()
        .kill()
        .awaitExit();
    former.shell("rm " + HOLD);
    cluster.awaitNewPrimary(former);
    crash.heal();

    Server primary = cluster.awaitHealthy();
    String segment =
        primary.sql(
            "create table latest as select 42 as answer",
            "select pg_walfile_name(pg_switch_wal())");
    int last = Integer.parseInt(segment.substring(0, 8), 16);
    assertThat(last)
        .as("the timeline after two unused ones and the interrupted one")
        .isGreaterThan(first + 3);
    for (int timeline = first + 1; timeline <= last; timeline++) {
      awaitArchived(primary, "%08X.history".formatted(timeline));
    }
    awaitArchived(primary, segment);
    assertThat(restoreAndQuery(cluster.client(), "select answer from latest")).isEqualTo("42");
  }

  private static void awaitArchived(Server primary, String file) {
    Until.holds(
        file + " is archived", Duration.ofSeconds(150), () -> primary.exists(SHARED + "/" + file));
  }

  private static String restoreAndQuery(Machine machine, String query) {
    machine.append(
        BACKUP + "/postgresql.auto.conf",
        "restore_command = 'cp " + SHARED + "/%f %p'",
        "archive_mode = off",
        "listen_addresses = ''",
        "unix_socket_directories = '/run/postgresql'");
    machine.shell(
        "cd %s; rm -f standby.signal; touch recovery.signal; pg_ctl -D . -l %s/postgresql.log start"
            .formatted(BACKUP, machine.logs()));
    Until.holds("recovery has ended", () -> !machine.exists(BACKUP + "/recovery.signal"));
    return machine.run("psql", "-XAt", "-c", query).require();
  }
}
