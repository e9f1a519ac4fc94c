package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.WithCluster;

/** Something stands in the way of a switchover. */
class HinderedSwitchoverIT {
  private static final String HANG = Machine.HOME + "/hang";

  @ClusterTest
  void switchoverIsCanceledIfSessionPreventsShutdown(PgCluster cluster) {
    Server primary = cluster.primary();
    try (Session session = primary.connect("postgres")) {
      primary.process(Long.parseLong(session.sql("select pg_backend_pid()"))).suspend();
      Result switchover = primary.ralePg("switchover");
      assertThat(switchover.output()).contains("canceled the switchover");
      assertThat(switchover.succeeded()).isFalse();
    }
    assertThat(cluster.awaitWrites()).isSameAs(primary);
  }

  @ClusterTest
  @WithCluster(
      settings = {
        "restore_command = 'test ! -e " + HANG + " || sleep 1000; exit 1'",
        "max_standby_streaming_delay = -1"
      })
  void switchoverSucceedsDespiteBlockedReplayAndHungRestoreCommandAndPgReceivewal(
      PgCluster cluster) {
    Server primary = cluster.primary();
    Server target = cluster.standby();
    primary.sql("create table held ()");
    target.awaitSql("select count(*) from held", "0");
    try (Session reader = target.connect("postgres")) {
      reader.sql("begin", "select from held");
      primary.sql("drop table held");
      target.awaitSql(
          "select wait_event_type from pg_stat_activity where backend_type = 'startup'", "Lock");
      primary.process(ForeignReceiverIT.receiveWal(primary, "pg_receivewal").pid()).suspend();
      target.write(HANG, "");

      Baseline before = cluster.baseline();
      primary.ralePg("switchover", "--to", target.name()).require();
      assertThat(cluster.awaitWrites()).isSameAs(target);
      assertThat(before.longestGap()).isLessThan(PgCluster.FAILOVER);
    }
  }

  @ClusterTest
  void switchoverSkipsTimelineIdsAlreadyReservedInStore(PgCluster cluster) {
    long reserved = Long.parseLong(cluster.store().get("timeline")) + 3;
    cluster.store().put("timeline", Long.toString(reserved));
    Server primary = StandardFault.SWITCHOVER.survive(cluster, Duration.ZERO);
    assertThat(primary.sql("select pg_walfile_name(pg_current_wal_lsn())"))
        .startsWith("%08X".formatted(reserved + 1));
  }

  /** PostgreSQL gives up on the target after wal_sender_timeout, and still shuts down cleanly. */
  @ClusterTest
  void switchoverIsCanceledIfTargetMissesEndOfWal(PgCluster cluster) {
    Server primary = cluster.primary();
    Server target = cluster.standby();
    Processes postmaster = primary.postmaster();
    try (Session session = primary.connect("postgres")) {
      // This session holds up the shutdown until the receiver is suspended too.
      Fault holdup =
          primary.process(Long.parseLong(session.sql("select pg_backend_pid()"))).suspend();
      Job switchover = primary.startRalePg("switchover", "--to", target.name());
      Until.holds(
          "the shutdown has begun",
          () -> primary.read(Server.DATA + "/postmaster.pid").contains("stopping"));
      target.walReceiver().suspend();
      holdup.heal();
      postmaster.awaitExit();
      // The WAL that waits in its socket is lost.
      target.postgres().kill();
      assertThat(switchover.await().requireExit(1)).contains("did not receive the end of the WAL");
    }
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
    assertThat(cluster.load().missingOn(primary)).isEmpty();
  }
}
