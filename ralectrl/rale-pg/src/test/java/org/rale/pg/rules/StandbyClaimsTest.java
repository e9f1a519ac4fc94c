package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.X;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport.Delay;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Server.Replay;

/** For how long a standby claims to be synchronous, to know its lag, or only to wait (P-23). */
final class StandbyClaimsTest {
  private static final long UNKNOWN = RoleStatus.UNKNOWN_LAG;
  private static final String FAST = "sync=pg1 any1(pg2) term=7";

  private final SiteFixture f = new SiteFixture();
  private final Freshness freshness = new Freshness();
  private final DelayWait delay = new DelayWait();

  private Address source = X;
  private boolean streaming = true;
  private boolean delayed;
  private Replay replay = Replay.IDLE;
  private long replayed = 400;
  private long sourceSilentMs;
  private long callSilentMs = -1;

  @BeforeEach
  void follow() {
    f.put("primary=pg1 i 3", "sync=pg1 pg2");
    f.member("pg1", "state=primary");
  }

  private Server.Standby standby() {
    return new Server.Standby(
        new Server.Vitals(0, 0, 0, 0, 0, source, 0),
        true,
        replayed,
        streaming,
        sourceSilentMs,
        replay,
        delayed,
        false,
        new Server.UpstreamLink(0, 0, callSilentMs, false, false, true));
  }

  /** Polls the server after this time, and reads the store unless that is cut off. */
  private void poll(long afterMs) {
    f.now += afterMs;
    f.server = standby();
    if (f.fresh) {
      freshness.storeAnswered(f.seen(), f.now);
    }
    freshness.observe(f.seen());
    delay.observe(f.seen());
  }

  private long lag() {
    return freshness.lagBytes(f.seen(), standby(), 900);
  }

  private void assertSynchronousFor(long ms) {
    poll(ms - 1);
    assertThat(freshness.knowsSync(f.seen())).isTrue();
    poll(1);
    assertThat(freshness.knowsSync(f.seen())).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"sync=pg1 pg2, 13000", FAST + ", 10000"})
  void standbyThatFollowsNoServerClaimsNothingAfterTheTimeOfAFailover(String sync, long ms) {
    f.put(sync);
    poll(0);
    streaming = false;

    assertSynchronousFor(ms);
    assertThat(lag()).isEqualTo(UNKNOWN);
  }

  @Test
  void walFromTheArchiveCountsAsFollowingButThatOnItsDiskDoesNot() {
    streaming = false;
    poll(0);
    assertThat(lag()).isEqualTo(UNKNOWN);

    f.wal = SiteFixture.wal("2:100,3:600");
    poll(1000);
    assertThat(lag()).isEqualTo(500);
  }

  @ParameterizedTest
  @CsvSource({
    // The key sync, the silence of the WAL sender and of the guard, and what is left of the claim.
    "sync=pg1 pg2, 1000, -1, 7000",
    "sync=pg1 pg2, 9000, -1, 3000",
    FAST + ", 0, -1, 3000"
  })
  void standbyThatIsCutOffStaysSynchronousOnlyBriefly(
      String sync, long sender, long guard, long ms) {
    f.put(sync);
    sourceSilentMs = sender;
    callSilentMs = guard;
    poll(0);
    f.fresh = false;
    streaming = false;

    assertSynchronousFor(ms);
  }

  @ParameterizedTest
  @CsvSource({"0, 3000", "500, 2500"})
  void callsOfTheGuardKeepAStandbySynchronousWithoutTheStore(long silentMs, long ms) {
    f.put(FAST);
    f.fresh = false;
    callSilentMs = silentMs;
    poll(0);
    callSilentMs = -1;

    assertSynchronousFor(ms);
  }

  @ParameterizedTest
  @CsvSource({"8, 9999, 10000", "7, 9000, 1000"})
  void onlyTheFirstSuccessorExtendsTheTimeToFollow(long token, long afterMs, long leftMs) {
    f.put(FAST);
    poll(0);
    streaming = false;
    f.now += afterMs;
    readLock(token);
    f.now += 500;
    readLock(token == 7 ? 7 : token + 1);

    assertSynchronousFor(leftMs - 500);
  }

  @Test
  void successorThatComesTooLateRevivesNoClaim() {
    f.put(FAST);
    poll(0);
    f.now += 10_000;
    readLock(8);

    assertThat(freshness.knowsSync(f.seen())).isFalse();
  }

  private void readLock(long token) {
    ClusterState cluster =
        new ClusterState(Map.of("primary", new StoredValue(token, "pg3 i 3")), null);
    freshness.storeAnswered(f.seen().withCluster(cluster), f.now);
  }

  @Test
  void withoutTheStoreOnlyAStreamShowsTheLag() {
    f.wal = SiteFixture.wal("2:100,3:1000");
    poll(0);
    assertThat(lag()).isEqualTo(500);

    f.fresh = false;
    sourceSilentMs = 9999;
    poll(20_000);
    assertThat(lag()).isEqualTo(600);

    sourceSilentMs = 10_000;
    poll(1);
    assertThat(lag()).isEqualTo(UNKNOWN);
  }

  @Test
  void delayedStandbyWithoutAStreamHasNoLagOnlyWhileItKeepsItsDelayBehindAPrimary() {
    streaming = false;
    delayed = true;
    replay = Replay.DELAYED;
    poll(0);
    replay = Replay.BUSY;
    poll(9999);
    assertThat(lag()).isZero();

    delayed = false;
    assertThat(lag()).as("the delay was lifted").isEqualTo(UNKNOWN);
    delayed = true;
    f.put("primary");
    assertThat(lag()).as("there is no primary").isEqualTo(UNKNOWN);
    f.put("primary=pg1 i 3");
    poll(1);
    assertThat(lag()).as("replay has fallen behind").isEqualTo(UNKNOWN);
  }

  @Test
  void otherWarningsDoNotHideTheLag() {
    f.warnings = List.of(Problem.of(ProblemCode.TASK_FAILED, "any"));
    poll(0);

    assertThat(lag()).isEqualTo(500);
  }

  @Test
  void toleratedPauseEndsNoClaim() {
    Policy usual = f.seen().policy();
    Policy cautious =
        new Policy(
            usual.node(),
            usual.address(),
            10_000,
            1500,
            usual.mode(),
            5000,
            1500,
            30_000,
            0,
            true,
            true,
            true,
            usual.traits().withTolerance(5000),
            "",
            true,
            0);

    assertThat(Freshness.promiseMs(cautious)).isEqualTo(Freshness.promiseMs(usual) + 5000);
  }

  @Test
  void restartEndsAWaitForTheDelay() {
    streaming = false;
    delayed = true;
    replay = Replay.DELAYED;
    poll(0);
    f.stop();
    assertThat(delay.onlyWaits(f.seen())).isFalse();

    freshness.observe(f.seen());
    delay.observe(f.seen());
    replay = Replay.IDLE;
    replayed++;
    poll(1);
    assertThat(reportedDelay()).isEqualTo(Delay.SET);
  }

  private Delay reportedDelay() {
    return delay.describe(f.seen(), standby());
  }

  @ParameterizedTest
  @CsvSource({
    // Replay, its progress since the last poll, and the delay that the others are told of.
    "DELAYED, 0, WAITING",
    "PAUSED,  0, WAITING",
    "BUSY,    1, WAITING",
    "BUSY,    0, SET",
    "IDLE,    0, SET"
  })
  void delayExplainsTheLackOfAStreamOnlyWhileReplayWorks(Replay state, long progress, Delay told) {
    streaming = false;
    delayed = true;
    poll(0);
    assertThat(reportedDelay()).as("one poll shows no progress").isEqualTo(Delay.SET);

    replay = state;
    replayed += progress;
    poll(1000);
    replay = Replay.IDLE;
    poll(4999);
    assertThat(reportedDelay()).isEqualTo(told);

    poll(1);
    assertThat(reportedDelay()).isEqualTo(Delay.SET);
  }

  @Test
  void standbyOnlyWaitsWhileItHasADelayAndASourceButNoStream() {
    delayed = true;
    replay = Replay.DELAYED;
    poll(0);
    assertThat(reportedDelay()).isEqualTo(Delay.SET);

    streaming = false;
    source = null;
    poll(0);
    assertThat(reportedDelay()).isEqualTo(Delay.SET);

    source = X;
    delayed = false;
    poll(0);
    assertThat(reportedDelay()).isEqualTo(Delay.NONE);
    assertThat(delay.onlyWaits(f.seen())).isFalse();
  }
}
