package org.rale.raled.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raled.limits.ConnectionGate.Verdict;

final class ConnectionGateTest {
  /** The file descriptors that a daemon needs without clients, plus a small margin. */
  private static final int LEAST = 60;

  @Test
  void S_16_listenersShareConnectionSlotsButEachHasItsOwnOverflowSlots() {
    Semaphore slots = new Semaphore(3);
    ConnectionGate tcp = new ConnectionGate(2, 1, slots);
    ConnectionGate control = new ConnectionGate(2, 1, slots);
    assertThat(tcp.enter()).isEqualTo(Verdict.SERVE);
    assertThat(tcp.enter()).isEqualTo(Verdict.SERVE);
    assertThat(tcp.enter()).isEqualTo(Verdict.LATE);
    assertThat(tcp.enter()).isEqualTo(Verdict.CLOSE);
    assertThat(control.enter()).isEqualTo(Verdict.SERVE);
    assertThat(control.enter()).isEqualTo(Verdict.LATE);
    assertThat(control.enter()).isEqualTo(Verdict.CLOSE);
    assertThat(control.open()).isEqualTo(2);

    tcp.leave(Verdict.SERVE);
    control.leave(Verdict.LATE);
    assertThat(control.enter()).isEqualTo(Verdict.SERVE);
    assertThat(tcp.enter()).isEqualTo(Verdict.CLOSE);
    tcp.leave(Verdict.LATE);
    assertThat(tcp.enter()).isEqualTo(Verdict.LATE);
  }

  @Test
  void S_29_halfOfTheLateConnectionsMayStay() {
    ConnectionGate gate = new ConnectionGate(1, 4, new Semaphore(1));
    assertThat(gate.takeReserve()).isTrue();
    assertThat(gate.takeReserve()).isTrue();
    assertThat(gate.takeReserve()).isFalse();
    gate.giveReserve();
    assertThat(gate.takeReserve()).isTrue();
  }

  @Test
  void usageIsMeasuredAgainstTheLowerLimit() {
    Semaphore slots = new Semaphore(4);
    ConnectionGate gate = new ConnectionGate(10, 1, slots);
    assertThat(gate.enter()).isEqualTo(Verdict.SERVE);
    assertThat(gate.usage()).isEqualTo(new ConnectionGate.Usage(1, 4));
    assertThat(gate.usage().share()).isEqualTo(0.25);
    assertThat(new ConnectionGate(2, 1, slots).usage().limit()).isEqualTo(2);
    assertThat(new ConnectionGate(2, 1, new Semaphore(0)).usage().share()).isOne();
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 128, 160, 256, 1_024, 4_096, 65_536})
  void clientConnectionLimitsLeaveFileDescriptorsReservedForTheNode(int descriptors) {
    ConnectionSlots slots = ConnectionSlots.within(descriptors);
    assertThat(slots.served()).isPositive();
    assertThat(slots.late()).isPositive();
    assertThat(slots.served() + 2 * slots.late()).isLessThan(descriptors - LEAST);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 50, 1_000, 100_000})
  void recommendedOpenFileLimitCoversMaxConnectionsOnTcpAndControlSocket(int connections) {
    ConnectionSlots slots = ConnectionSlots.within(ConnectionSlots.descriptorsFor(connections));
    assertThat(slots.served()).isGreaterThanOrEqualTo(2 * connections);
  }
}
