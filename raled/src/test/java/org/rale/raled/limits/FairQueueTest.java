package org.rale.raled.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private final List<Runnable> thread = new ArrayList<>();
  private final List<String> done = new ArrayList<>();
  private final FairQueue queue = new FairQueue(thread::add, 2, 3);

  private boolean offer(String address, String task) {
    return queue.offer(new InetSocketAddress(address, thread.size()), () -> done.add(task));
  }

  @Test
  void hostsTakeTurnsAndAnIpv6NetworkIsOneHost() {
    offer("2001:db8::1", "a1");
    offer("2001:db8::2", "a2");
    offer("2001:db8::3", "a3");
    offer("2001:db8:0:1::1", "b1");
    thread.forEach(Runnable::run);
    assertThat(done).containsExactly("a1", "b1", "a2", "a3");
  }

  @Test
  void S_16_tasksBeyondThePerHostLimitOrTheHostLimitAreRejected() {
    for (int i = 0; i < 3; i++) {
      assertThat(offer("192.0.2.1", "a")).isTrue();
    }
    assertThat(offer("192.0.2.1", "a")).isFalse();
    assertThat(offer("192.0.2.2", "b")).isTrue();
    assertThat(offer("192.0.2.3", "c")).isFalse();
    thread.forEach(Runnable::run);
    assertThat(offer("192.0.2.3", "c")).isTrue();
  }
}
