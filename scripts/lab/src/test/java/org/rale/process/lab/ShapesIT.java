package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.process.lab.Unchecked.unchecked;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.rale.process.Until;

/** Each shape and each fault of a disk or a link has its effect. A busy machine only adds time. */
@WithCluster(mode = "on", servers = 2)
class ShapesIT {
  private static final int PAGES = 1024;

  @ClusterTest
  void injectedDiskRateLimitsSlowDownCheckpointAndReads(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.sql("create extension pg_buffercache", "create extension pg_prewarm");
    primary.dirtyBuffers(8);
    String dirty =
        primary.sql(
            "select count(*) from pg_buffercache where isdirty and relfilenode ="
                + " pg_relation_filenode('ballast')");
    assertThat(Integer.parseInt(dirty)).isGreaterThanOrEqualTo(PAGES);

    primary.disk().limitPageWrites(PAGES / 2);
    assertThat(millis(() -> primary.sql("checkpoint"))).isGreaterThan(1900);

    Runnable read = () -> primary.sql("select pg_prewarm('ballast', 'read')");
    Fault limit = primary.disk().limitPageReads(PAGES / 2);
    assertThat(millis(read)).isGreaterThan(1900);
    limit.heal();
    Until.holds("reads are fast again", () -> millis(read) < 500);
  }

  @ClusterTest
  void injectedBandwidthLimitDelayLossCutAndClosedPortTakeEffect(PgCluster cluster) {
    Link link = cluster.client().link();
    Server primary = cluster.primary();
    try (Session session = Session.remote(cluster.client(), cluster.jdbcUrl())) {
      Runnable download = () -> session.sql("select repeat('x', 1200000)");
      Fault limit = link.limit(8);
      assertThat(millis(download)).isGreaterThan(1000);
      limit.heal();
      Until.holds("the link is fast again", () -> millis(download) < 500);

      Fault delay = link.delay(Duration.ofMillis(300));
      assertThat(millis(() -> session.sql("select"))).isGreaterThanOrEqualTo(300);
      delay.heal();
      Until.holds("the link is short again", () -> millis(() -> session.sql("select")) < 100);
    }
    assertThat(datagramsDelivered(cluster.client(), primary)).isEqualTo(200);
    Fault loss = link.lose(30);
    assertThat(datagramsDelivered(cluster.client(), primary)).isBetween(100, 180);
    loss.heal();

    Fault cut = link.cutFrom(primary);
    assertThat(datagramsDelivered(cluster.client(), primary)).isZero();
    assertThat(datagramsDelivered(cluster.client(), cluster.standby())).isEqualTo(200);
    cut.heal();

    Fault closed = primary.link().closePort(8008);
    assertThatThrownBy(() -> primary.httpStatus("/primary"))
        .hasRootCauseInstanceOf(java.net.SocketTimeoutException.class);
    closed.heal();
    assertThat(primary.httpStatus("/primary")).isEqualTo(200);
  }

  /** With failover = lease, these short faults change no role. */
  @ClusterTest
  @WithCluster(failover = "lease")
  void injectedDiskFaultsAndMachinePauseTakeEffect(PgCluster cluster) {
    Server primary = cluster.primary();
    for (Supplier<Fault> pause : List.<Supplier<Fault>>of(primary.disk()::hang, primary::pause)) {
      Baseline before = cluster.baseline();
      pause.get().healAfter(Duration.ofSeconds(2));
      before.assertSamePrimary();
      assertThat(before.longestGap()).isGreaterThan(Duration.ofMillis(1500));
    }
    Fault slow = primary.disk().delaySyncs(Duration.ofMillis(500));
    assertThat(millis(() -> primary.sql("create table slow ()"))).isGreaterThanOrEqualTo(500);
    slow.heal();

    Fault full = primary.disk().fill();
    assertThat(primary.run("fallocate", "-l", "1M", Server.VOLUME + "/more").output())
        .contains("No space left");
    full.heal();

    primary.disk().fail();
    primary.log("postgresql").await("Input/output error");
  }

  private static int datagramsDelivered(Machine from, Machine to) {
    return unchecked(() -> {
      InetSocketAddress address = new InetSocketAddress(to.address(), 9000);
      int received = 0;
      try (DatagramSocket receiver = to.inNetwork(() -> new DatagramSocket(address));
          DatagramSocket sender = from.inNetwork(DatagramSocket::new)) {
        for (int sent = 0; sent < 200; sent++) {
          sender.send(new DatagramPacket(new byte[1], 1, address));
        }
        receiver.setSoTimeout(1500);
        for (; received < 200; received++) {
          receiver.receive(new DatagramPacket(new byte[1], 1));
        }
      } catch (java.net.SocketTimeoutException e) {
        // The others were lost.
      }
      return received;
    });
  }

  private static long millis(Runnable action) {
    long start = System.nanoTime();
    action.run();
    return (System.nanoTime() - start) / 1_000_000;
  }
}
