package org.rale.dstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PrefixCacheTest {
  private final PrefixCache cache = new PrefixCache();

  @Test
  void matchesKeysUnderAddedPrefixesUntilCleared() {
    String longPrefix = "x".repeat(70);
    List<String> covered = List.of("/jobs/", "/jobs/7/a", "/jobs/8", longPrefix + "y");
    List.of("/jobs/", "/jobs/7/", longPrefix).forEach(this::add);

    assertThat(covered).allMatch(this::covers);
    assertThat(List.of("", "/jobs", "/jobs0", "/service/a", "x".repeat(69)))
        .noneMatch(this::covers);

    cache.clear();
    assertThat(covered).noneMatch(this::covers);
    add("");
    assertThat(List.of("", "/service/a")).allMatch(this::covers);
  }

  @Test
  void fullCacheGivesNoFalsePositives() {
    IntStream.range(0, 100_000).forEach(i -> add("a" + i + "/"));

    assertThat(covers("a99999/key")).isTrue();
    assertThat(IntStream.range(0, 10_000)).noneMatch(i -> covers("b" + i + "/key"));
  }

  private void add(String prefix) {
    cache.add(prefix.getBytes(UTF_8));
  }

  private boolean covers(String key) {
    return cache.covers(key.getBytes(UTF_8));
  }
}
