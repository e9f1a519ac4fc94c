package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.stream.Stream;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;
import tools.jackson.databind.JsonNode;

/** The commands backup and restore, with pgBackRest and a shared directory. */
@WithCluster(limitSeconds = 1500)
class BackupRestoreIT {
  static final String REPOSITORY = Machine.SHARED + "/repository";

  record Moment(long before, String time, long after) {
    static Moment now(PgCluster cluster) {
      cluster.awaitWritesAfter(Duration.ofSeconds(1));
      Moment moment = new Moment(System.nanoTime(), Instant.now().toString(), System.nanoTime());
      cluster.awaitWrites();
      return moment;
    }

    String[] restore() {
      return new String[] {"restore", "--to", time, "--yes"};
    }
  }

  static Server enableBackups(PgCluster cluster, String schedule) {
    cluster.expectDisruption("archive_mode needs a restart");
    cluster.primary().shell("mkdir " + REPOSITORY);
    cluster
        .standby()
        .ralePg("backup", "enable", "--repository", REPOSITORY, "--at", schedule, "--yes")
        .require();
    return cluster.awaitHealthy();
  }

  @ClusterTest
  @Versions(oldestAndNewest = true)
  void restoreToTimeBeforeFailoverCanBeFollowedByRestoreToTimeAfterIt(PgCluster cluster) {
    Server former = enableBackups(cluster, "02:00");
    Moment early = Moment.now(cluster);
    former.writeWalSegments(1);
    Fault crash = former.killAgentAndPostgres();
    cluster.awaitNewPrimary(former);
    crash.heal();
    Server primary = cluster.awaitHealthy();

    primary.sql("create table between_targets ()");
    Moment late = Moment.now(cluster);
    primary.sql("create table after_targets ()", "alter system set work_mem = '7MB'");

    former.ralePg(early.restore()).require();
    cluster.load().requireRestored(primary, early.before, early.after);
    assertThat(primary.sql("show work_mem")).isEqualTo("7MB");
    assertThat(former.ralePg("history").require()).contains("restore of the database");
    cluster.servers().forEach(server -> server.awaitProblem(ProblemCode.DIVERGED_DATA_KEPT));

    former.ralePg("backup", "verify", "--yes").require();

    former.ralePg(late.restore()).require();
    cluster.load().requireRestored(primary, late.before, late.after);
    assertThat(former.sql("select relname from pg_class where relname like '%targets'"))
        .isEqualTo("between_targets");

    JsonNode list = former.ralePg("backup", "list", "--output", "json").json();
    assertThat(list.get("ranges")).hasSize(1);
    assertThat(list.get("gaps")).isEmpty();
    assertThat(former.ralePg("check").output())
        .contains("the last backup ended")
        .doesNotContain("archive");
  }

  @ClusterTest
  void canceledRestoreKeepsEveryRow(PgCluster cluster) {
    enableBackups(cluster, "never");
    Moment target = Moment.now(cluster);
    Server first = cluster.primary();
    Job canceled = first.startRalePg(target.restore());
    Fault stuck = Interruption.holdShutdown(cluster, first, canceled);
    Job cancel = first.startRalePg("restore", "--cancel", "--yes");
    Until.holds(
        "the restore is canceled", () -> cluster.store().get("cutover").contains("phase=canceled"));
    stuck.heal();
    cancel.await().require();
    assertThat(canceled.await().requireExit(1)).contains("an administrator asked");
    cluster.awaitHealthy();
  }

  @ClusterTest
  void restoreKilledInAnyPhaseLeavesTheOldOrTheNewDatabase(PgCluster cluster) {
    enableBackups(cluster, "never");
    Moment target = Moment.now(cluster);
    for (Interruption phase : EnumSet.range(Interruption.PREPARING, Interruption.CONVERTING)) {
      assertThat(cluster.load().missingOn(phase.strike(cluster, target.restore())))
          .as("rows lost in %s", phase)
          .isEmpty();
    }
    Server primary = Interruption.COMMITTED.strike(cluster, target.restore());
    cluster.load().requireRestored(primary, target.before, target.after);
    cluster.store().awaitProblem(ProblemCode.CUTOVER_UNFINISHED);
    assertThat(
            primary
                .ralePg(
                    Stream.concat(Stream.of(target.restore()), Stream.of("--dry-run"))
                        .toArray(String[]::new))
                .require())
        .contains("not replaced a second time");
    Advice.on(primary, "has not finished").follow("rale-pg restore");
    cluster.store().awaitNoProblem(ProblemCode.CUTOVER_UNFINISHED);
  }

  @ClusterTest
  void impossibleRestoreIsRefusedWhileTheDatabaseRuns(PgCluster cluster) {
    Server primary = enableBackups(cluster, "never");
    String started = primary.startTime();
    assertThat(primary.ralePg("restore", "--to", "2020-01-01 00:00 UTC", "--yes").requireExit(1))
        .contains("the earliest time");

    Moment target = Moment.now(cluster);
    primary.shell("mv %1$s %1$s.away".formatted(REPOSITORY));
    assertThat(primary.ralePg(target.restore()).requireExit(1))
        .contains("the repository is reachable");
    cluster.standby().agent().signal("HUP");
    cluster.standby().awaitProblem(ProblemCode.ARCHIVE_UNUSABLE);
    primary.shell("mv %1$s.away %1$s".formatted(REPOSITORY));

    Fault full = cluster.standby().disk().nearlyFill();
    assertThat(primary.ralePg(target.restore()).requireExit(1)).contains("disk space is needed");
    full.heal();
    cluster.awaitHealthy();

    primary.writeWalSegments(1);
    String segment =
        primary.sql("select pg_walfile_name(pg_logical_emit_message(true, 'lab', ''))");
    primary.writeWalSegments(2);
    primary.awaitSql("select last_archived_wal > '" + segment + "' from pg_stat_archiver", "t");
    // As if the agent had just taken a backup after another gap.
    String key = Key.GAP_BACKUP.path();
    cluster.store().put(key, Long.toString(Instant.now().getEpochSecond()));
    primary.shell("rm %s/archive/main/*/*/%s-*".formatted(REPOSITORY, segment));
    assertThat(primary.ralePg("restore", "--to", "latest", "--yes").requireExit(1))
        .contains("lacks the WAL segment " + segment);
    assertThat(primary.awaitProblem(ProblemCode.ARCHIVE_GAP).message()).contains(segment);
    primary.ralePg("backup", "take", "--yes").require();
    primary.awaitNoProblem(ProblemCode.ARCHIVE_GAP);
    assertThat(primary.startTime()).isEqualTo(started);
  }

  @ClusterTest
  void agentTakesABackupAfterAGapAndRecordsThat(PgCluster cluster) {
    Server primary = enableBackups(cluster, "never");
    String segment =
        primary.sql("select pg_walfile_name(pg_logical_emit_message(true, 'lab', ''))");
    primary.writeWalSegments(2);
    primary.awaitSql("select last_archived_wal > '" + segment + "' from pg_stat_archiver", "t");
    primary.shell("rm %s/archive/main/*/*/%s-*".formatted(REPOSITORY, segment));

    // A new agent reads the repository at once.
    primary.restartAgent();

    Until.holds("the backup is recorded", () -> cluster.store().state().has(Key.GAP_BACKUP));
    primary.awaitNoProblem(ProblemCode.ARCHIVE_GAP);
    primary.ralePg("backup", "verify", "--yes").require();
  }

  @ClusterTest
  void restoreFailsForTablespaceNewerThanBackupAndSucceedsAfterNextBackup(PgCluster cluster) {
    Server primary = enableBackups(cluster, "never");
    String location = Server.VOLUME + "/space";
    cluster.servers().forEach(server -> server.shell("mkdir " + location));
    primary.sql(
        "create tablespace space location '" + location + "'",
        "create table spaced tablespace space as select 1 as n");
    Moment uncovered = Moment.now(cluster);
    primary.sql("update spaced set n = 2", "checkpoint");
    assertThat(primary.ralePg(uncovered.restore()).requireExit(1))
        .contains("could not create symbolic link");

    // A schedule makes the agent take the backup that the tablespace needs.
    primary.ralePg("backup", "enable", "--at", "02:00", "--yes").require();
    primary.agentLog().await("took the backup");
    Moment covered = Moment.now(cluster);
    primary.sql("update spaced set n = 3");
    primary.ralePg("backup", "verify", "--yes").require();
    primary.ralePg(covered.restore()).require();
    cluster.load().requireRestored(primary, covered.before, covered.after);
    cluster.servers().forEach(server -> assertThat(server.sql("table spaced")).isEqualTo("2"));

    primary.ralePg("backup", "disable", "--yes").require();
    assertThat(cluster.awaitHealthy().sql("show archive_mode")).isEqualTo("off");
  }
}
