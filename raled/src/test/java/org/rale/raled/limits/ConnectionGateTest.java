package org.rale.raled.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raled.limits.ConnectionGate.Verdict;

final class ConnectionGateTest {
  /** What a daemon has open without any client, and a little for the rest of its work. */
  private static final int LEAST = 60;

  @Test
  void S_16_twoDoorsShareThePlacesAndEachKeepsSomeForWhoComesLate() {
    Semaphore places = new Semaphore(3);
    ConnectionGate tcp = new ConnectionGate(2, 1, places);
    ConnectionGate control = new ConnectionGate(2, 1, places);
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

  @ParameterizedTest
  @ValueSource(ints = {100, 128, 160, 256, 1_024, 4_096, 65_536})
  void clientsLeaveDescriptorsToTheNode(int descriptors) {
    ConnectionSlots places = ConnectionSlots.within(descriptors);
    assertThat(places.served()).isPositive();
    assertThat(places.late()).isPositive();
    assertThat(places.served() + 2 * places.late()).isLessThan(descriptors - LEAST);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 50, 1_000, 100_000})
  void theLimitThatIsAdvisedIsEnoughForBothDoors(int connections) {
    ConnectionSlots places = ConnectionSlots.within(ConnectionSlots.descriptorsFor(connections));
    assertThat(places.served()).isGreaterThanOrEqualTo(2 * connections);
  }
}
