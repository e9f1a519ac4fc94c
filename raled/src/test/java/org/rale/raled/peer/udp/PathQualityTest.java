package org.rale.raled.peer.udp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.wire.Datagram.Stamps;

/** Two peers with unrelated clocks. */
final class PathQualityTest {
  private static final long WAY = 300;

  private long now = 1_000;
  private long sequence;
  private final PathQuality one = new PathQuality(() -> now);
  private final PathQuality two = new PathQuality(() -> now + 5_000_000_000L);

  private void pass(long micros) {
    now += micros;
  }

  private void send(PathQuality from, PathQuality to) {
    Stamps stamps = from.stampsToSend();
    pass(WAY);
    to.arrived(++sequence, stamps);
  }

  @Test
  void roundTripExcludesThePeersHoldTime() {
    send(one, two);
    assertThat(two.measured(0).rttMicros()).isEqualTo(PathQuality.UNKNOWN);
    pass(40_000);
    send(two, one);
    assertThat(one.measured(0).rttMicros()).isEqualTo(2 * WAY);
    pass(10_000);
    send(one, two);
    assertThat(two.measured(0).rttMicros()).isEqualTo(2 * WAY);
    assertThat(two.measured(0).jitterMicros()).isZero();
  }

  @Test
  void newestTimestampIsEchoedEvenIfDatagramsArriveOutOfOrder() {
    Stamps older = one.stampsToSend();
    pass(100);
    Stamps newer = one.stampsToSend();
    two.arrived(2, newer);
    pass(50);
    two.arrived(1, older);
    assertThat(two.stampsToSend().echo()).isEqualTo(newer.clock());
    assertThat(two.stampsToSend().held()).isEqualTo(50);
  }

  @Test
  void datagramIsFreshOnlyIfItsRoundTripIsShort() {
    Stamps first = one.stampsToSend();
    assertThat(two.isFresh(first)).as("nothing to echo").isFalse();
    two.arrived(++sequence, first);
    pass(30_000_000);
    Stamps answer = two.stampsToSend();
    pass(PathQuality.FRESH_MICROS);
    assertThat(one.isFresh(answer)).isTrue();
    pass(1);
    assertThat(one.isFresh(answer)).as("somebody has held it back").isFalse();
  }

  @Test
  void timestampOlderThanAMinuteIsNotEchoed() {
    send(one, two);
    pass(Stamps.MAX_HELD);
    assertThat(two.stampsToSend().held()).isEqualTo(Stamps.MAX_HELD);
    pass(1);
    assertThat(two.stampsToSend().echo()).isZero();
    assertThat(two.stampsToSend().clock()).isPositive();
  }

  @Test
  void invalidTimestampsGiveNoRoundTrip() {
    one.arrived(1, Stamps.NONE);
    one.arrived(2, new Stamps(Long.MAX_VALUE, Long.MAX_VALUE, Stamps.MAX_HELD));
    one.arrived(3, new Stamps(5, now + 1, 0));
    one.arrived(4, new Stamps(5, now, 1));
    one.arrived(5, new Stamps(5, 1, 0));
    assertThat(one.measured(0).rttMicros()).isEqualTo(PathQuality.UNKNOWN);
    assertThat(one.stampsToSend().echo()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void echoFromBeforeAResetIsNotMeasured() {
    send(one, two);
    pass(100);
    Stamps answer = two.stampsToSend();
    one.forget();
    pass(WAY);
    one.arrived(1, answer);
    assertThat(one.measured(0).rttMicros()).isEqualTo(PathQuality.UNKNOWN);
    assertThat(one.measured(0).jitterMicros()).isEqualTo(PathQuality.UNKNOWN);
    send(one, two);
    send(two, one);
    assertThat(one.measured(0).rttMicros()).isEqualTo(2 * WAY);
  }

  @Test
  void resetClearsAllMeasurements() {
    for (int i = 0; i < DatagramLoss.MIN_DATAGRAMS; i++) {
      send(one, two);
      send(two, one);
    }
    assertThat(one.measured(0).lossPermille()).isNotEqualTo(PathQuality.UNKNOWN);
    one.forget();
    assertThat(one.measured(0).rttMicros()).isEqualTo(PathQuality.UNKNOWN);
    assertThat(one.measured(0).rttDeviationMicros()).isEqualTo(PathQuality.UNKNOWN);
    assertThat(one.measured(0).jitterMicros()).isEqualTo(PathQuality.UNKNOWN);
    assertThat(one.measured(0).lossPermille()).isEqualTo(PathQuality.UNKNOWN);
    assertThat(one.stampsToSend().echo()).isZero();
  }
}
