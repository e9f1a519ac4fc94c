package org.rale.raled.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class CachedValueTest {
  @Test
  void pendingAndLaterReadersShareOneComputation() {
    Deque<Runnable> tasks = new ArrayDeque<>();
    int[] made = new int[1];
    CachedValue<Integer> recent = new CachedValue<>(() -> ++made[0], Long.MAX_VALUE, tasks::add);
    List<Integer> got = new ArrayList<>();
    for (int reader = 0; reader < 100; reader++) {
      recent.get().thenAccept(got::add);
    }
    assertThat(tasks).hasSize(1);
    tasks.remove().run();
    recent.get().thenAccept(got::add);
    assertThat(tasks).isEmpty();
    assertThat(got).hasSize(101).containsOnly(1);
  }

  @Test
  void anOldValueIsComputedAgain() {
    int[] made = new int[1];
    CachedValue<Integer> recent = new CachedValue<>(() -> ++made[0], 0, Runnable::run);
    List<Integer> got = new ArrayList<>();
    recent.get().thenAccept(got::add);
    recent.get().thenAccept(got::add);
    assertThat(got).containsExactly(1, 2);
  }
}
