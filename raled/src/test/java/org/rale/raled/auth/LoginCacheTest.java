package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LoginCacheTest {
  private final LoginCache cache = new LoginCache(new SecureRandom());

  @Test
  void markDependsOnEachPartAndOnTheCachesRandomKey() {
    assertThat(
            List.of(
                cache.mark("ab", "c", "d"),
                cache.mark("a", "c", "bd"),
                cache.mark("ab", "dc", ""),
                cache.mark("ab", "x", "d"),
                new LoginCache(new SecureRandom()).mark("ab", "c", "d")))
        .doesNotHaveDuplicates();
  }

  @Test
  void fullCacheForgetsTheLeastRecentlyUsedLogin() {
    for (int i = 0; i < 10_000; i++) {
      cache.add("mark" + i);
    }
    assertThat(cache.has("mark0")).isTrue();
    cache.add("another");
    assertThat(cache.has("mark0")).isTrue();
    assertThat(cache.has("mark1")).isFalse();
  }
}
