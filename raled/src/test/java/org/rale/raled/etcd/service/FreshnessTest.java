package org.rale.raled.etcd.service;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FreshnessTest {
  private long nanos = -5;
  private long term = 2;
  private final Freshness freshness = new Freshness(() -> nanos, () -> term);

  @Test
  void confirmationIsFreshForTwoSecondsFromTheStartOfTheRead() {
    Freshness.Moment began = freshness.now();
    assertThat(freshness.isFresh()).isFalse();

    nanos += 1_999_999_999;
    freshness.confirm(began);
    freshness.confirm(new Freshness.Moment(term, began.nanos() - 7));
    assertThat(freshness.isFresh()).isTrue();

    nanos++;
    assertThat(freshness.isFresh()).isFalse();
  }

  @Test
  void S_08_readBegunInAnEarlierTermConfirmsNothing() {
    Freshness.Moment asFollower = freshness.now();
    term++;
    nanos++;
    freshness.confirm(asFollower);
    assertThat(freshness.isFresh()).isFalse();

    freshness.confirm(freshness.now());
    assertThat(freshness.isFresh()).isTrue();
  }
}
