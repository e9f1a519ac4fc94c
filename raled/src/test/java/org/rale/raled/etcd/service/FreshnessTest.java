package org.rale.raled.etcd.service;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FreshnessTest {
  private long nanos = -5;
  private final Freshness freshness = new Freshness(() -> nanos);

  @Test
  void aReadCountsForTwoSecondsFromItsStart() {
    long began = freshness.now();
    assertThat(freshness.isFresh()).isFalse();

    nanos += 1_999_999_999;
    freshness.confirm(began);
    freshness.confirm(began - 7);
    assertThat(freshness.isFresh()).isTrue();

    nanos++;
    assertThat(freshness.isFresh()).isFalse();
  }
}
