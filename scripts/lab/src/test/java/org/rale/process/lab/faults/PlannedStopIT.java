package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Alone;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/**
 * Planned work waits for neither the archive nor the disk. The archive never overwrites a file, so
 * a command that is killed halfway leaves a gap. test.log has the times without writes.
 */
@WithCluster(
    mode = "on",
    limitSeconds = 600,
    settings = {
      "shared_buffers = 640MB",
      "archive_mode = on",
      "archive_command = 'test ! -e ../hang || sleep 1000; f="
          + Machine.SHARED
          + "/%f; test ! -e $f && touch $f"
          + " && { test ! -e ../slow || sleep 6; } && wc -c <%p >$f'"
    })
@Alone
class PlannedStopIT {
  private static final int ROUNDS = Integer.getInteger("rale.lab.rounds", 1);
  private static final Duration LIMIT = Duration.ofSeconds(5);

  @ClusterTest
  void stopHandsOverAtOnceDespiteHungArchiveAndDirtyBuffers(PgCluster cluster) {
    for (int round = 0; round < ROUNDS; round++) {
      Server primary = awaitRetention(cluster);
      Fault archive = hinderArchive(primary, "hang");
      List<String> pending = completeSegments(primary, 10);
      primary.dirtyBuffers(512);
      String end = primary.sql("select pg_current_wal_flush_lsn()");
      cluster.standby().awaitSql("select pg_last_wal_replay_lsn() >= '" + end + "'", "t");
      stop(cluster, List.of(archive, primary.disk().limitPageWrites(1500)));
      awaitArchived(cluster, pending);
    }
  }

  @ClusterTest
  void restartKeepsUnloggedTablesAndHandoversLeaveNoGap(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.sql("create unlogged table scratch as select 1");
    Fault archive = hinderArchive(primary, "hang");
    List<String> pending = completeSegments(primary, 3);
    primary.ralePg("restart").require();
    assertThat(primary.sql("select count(*) from scratch")).isEqualTo("1");

    archive.heal();
    Fault slow = hinderArchive(primary, "slow");
    primary.processes("^sleep 1000").kill();
    cluster.awaitHealthy();
    stop(cluster, List.of(slow));
    cluster.awaitHealthy().ralePg("switchover").require();
    pending.addAll(completeSegments(cluster.awaitHealthy(), 1));
    awaitArchived(cluster, pending);
  }

  private static Server awaitRetention(PgCluster cluster) {
    Server primary = cluster.awaitHealthy();
    Until.holds(
        "the standby keeps the backlog",
        () ->
            ArchiveRetention.of(cluster.store().state(), cluster.standby().name())
                == ArchiveRetention.ALL);
    return primary;
  }

  private static Fault hinderArchive(Server server, String hindrance) {
    server.write(Server.VOLUME + "/" + hindrance, "");
    return () -> server.shell("rm " + Server.VOLUME + "/" + hindrance);
  }

  private static List<String> completeSegments(Server primary, int count) {
    List<String> names = new ArrayList<>();
    while (names.size() < count) {
      names.add(WalArchiveIT.switchSegment(primary));
    }
    return names;
  }

  private static void stop(PgCluster cluster, List<Fault> hindrances) {
    Server former = cluster.awaitWrites();
    Baseline before = cluster.baseline();
    Fault stop = former.stopAgent();
    cluster.awaitNewPrimary(former);
    cluster.awaitWrites();
    cluster.note("no writes for " + before.longestGap().toMillis() + " ms");
    assertThat(before.longestGap()).as("time without writes").isLessThan(LIMIT);
    hindrances.forEach(Fault::heal);
    stop.heal();
  }

  private static void awaitArchived(PgCluster cluster, List<String> segments) {
    Server primary = cluster.primary();
    for (String name : segments) {
      Until.holds(
          name + " is archived",
          () -> primary.run("test", "-s", Machine.SHARED + "/" + name).succeeded());
    }
    cluster.store().awaitNoProblem(ProblemCode.ARCHIVE_GAP);
    cluster.store().awaitNoProblem(ProblemCode.ARCHIVE_FAILING);
  }
}
