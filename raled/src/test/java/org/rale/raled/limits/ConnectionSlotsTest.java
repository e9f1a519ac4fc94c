package org.rale.raled.limits;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConnectionSlotsTest {
  @Test
  void S_16_lowOpenFileLimitWarnsWithTheRequiredValue() {
    assertThat(ConnectionSlots.warning(1024, 1000))
        .hasValueSatisfying(
            text -> assertThat(text).contains("open files is 1024", "LimitNOFILE=2368"));
    assertThat(ConnectionSlots.warning(2368, 1000)).isEmpty();
  }
}
