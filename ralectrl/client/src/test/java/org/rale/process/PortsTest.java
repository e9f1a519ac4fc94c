package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PortsTest {
  @Test
  void twoAllocatorsNeverReturnTheSamePort() throws Exception {
    Set<Integer> given = new HashSet<>();
    try (Ports one = new Ports();
        Ports other = new Ports()) {
      for (int i = 0; i < 500; i++) {
        assertThat(given.add(one.next())).isTrue();
        assertThat(given.add(other.next())).isTrue();
      }
    }
  }

  @Test
  void portInUseIsSkipped() throws Exception {
    try (Ports ports = new Ports();
        ServerSocket taken =
            new ServerSocket(ports.next() + 1, 1, InetAddress.getLoopbackAddress())) {
      assertThat(ports.next()).isEqualTo(taken.getLocalPort() + 1);
    }
  }
}
