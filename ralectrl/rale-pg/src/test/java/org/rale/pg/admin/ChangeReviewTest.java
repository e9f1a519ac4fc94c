package org.rale.pg.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.States;
import org.rale.client.output.Failure;

class ChangeReviewTest {
  private static final ClusterState TWO_SERVERS = States.healthy(States.STANDBY);

  private final ChangeReview review = new ChangeReview(TWO_SERVERS, Map.of());

  @ParameterizedTest
  @CsvSource({
    "default_transaction_read_only, on",
    "default_transaction_read_only, TRUE",
    "default_transaction_read_only, 1",
    "max_wal_senders, 2",
    "max_wal_senders, 3"
  })
  void deliberateRestrictionGetsWarning(String name, String value) throws Failure {
    assertThat(review.check(Map.of(name, value))).singleElement().asString().contains(name);
  }

  @ParameterizedTest
  @CsvSource({
    "default_transaction_read_only, off",
    "max_wal_senders, 4",
    "max_wal_senders, 0x10",
    "synchronous_commit, remote_apply"
  })
  void harmlessChangeGetsNoWarning(String name, String value) throws Failure {
    assertThat(review.check(Map.of(name, value))).isEmpty();
  }

  @Test
  void tooFewSendersAreRefusedUnlessPrimaryHasNoMoreAlready() throws Failure {
    Map<String, String> one = Map.of("max_wal_senders", "1");
    assertThatThrownBy(() -> review.check(one)).hasMessageContaining("max_wal_senders = 2");
    assertThat(new ChangeReview(TWO_SERVERS, one).check(one)).hasSize(1);
  }
}
