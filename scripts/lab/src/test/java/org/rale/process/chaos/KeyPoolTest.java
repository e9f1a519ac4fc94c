package org.rale.process.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** No key's history grows too long to check. */
class KeyPoolTest {
  private final KeyPool keys = new KeyPool();
  private final Random random = new Random(1);

  @Test
  void keyIsRetiredWhenItsHistoryIsLong() {
    Map<String, Integer> uses = new HashMap<>();
    for (int i = 0; i < 10_000; i++) {
      uses.merge(keys.toChange(random), 1, Integer::sum);
    }
    assertThat(uses.values()).allMatch(count -> count <= 150);
    assertThat(uses).hasSizeBetween(10_000 / 150, 10_000 / 150 + 6);
    assertThat(keys.all()).containsAll(uses.keySet());
  }

  @Test
  void keyIsRetiredAfterTooManyUnknownOutcomes() {
    String key = keys.toChange(random);
    for (int i = 0; i < 4; i++) {
      assertThat(keys.all()).hasSize(6);
      keys.leftOpen(key);
    }
    assertThat(keys.all()).hasSize(7).contains(key);
    for (int i = 0; i < 500; i++) {
      assertThat(keys.toChange(random)).isNotEqualTo(key);
    }
  }
}
