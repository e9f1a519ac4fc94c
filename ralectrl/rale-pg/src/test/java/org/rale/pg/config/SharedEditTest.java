package org.rale.pg.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.client.output.Failure;

final class SharedEditTest {
  @Test
  void valuesGetOneSpelling() throws Failure {
    assertThat(
            SharedEdit.apply(
                Map.of("failover", "fast", "stand_in", "off"),
                List.of("Pause_Tolerance = 5000", "synchronous_mode='STRICT'", "FAILOVER")))
        .isEqualTo(
            Map.of("pause_tolerance", "5s", "synchronous_mode", "strict", "stand_in", "off"));
  }

  @Test
  void oneEntryIsAddedOrRemoved() throws Failure {
    Map<String, String> two =
        SharedEdit.apply(
            Map.of("accepted_warnings", "slot_stalled:a"),
            List.of("accepted_warnings+=Bad_Pages", "accepted_warnings += bad_pages"));

    assertThat(two).containsEntry("accepted_warnings", "bad_pages, slot_stalled:a");
    assertThat(SharedEdit.apply(two, List.of("accepted_warnings-=slot_stalled:a")))
        .containsEntry("accepted_warnings", "bad_pages");
    assertThat(SharedEdit.apply(two, List.of("accepted_warnings-=slot_stalled:a,bad_pages")))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "on_promote=reboot, is never shared",
    "may_lead, is never shared",
    "ttl=20, is never shared",
    "work_mem=8MB, both the agents' settings",
    "port=5433, both the agents' settings",
    "pause_tolerance=soon, invalid value for pause_tolerance",
    "pause_tolerance=, needs a value",
    "pause_tolerance+=1s, only accepted_warnings",
    "accepted_warnings+=no_primary, no warning that can be accepted"
  })
  void mistakeIsNamed(String operand, String message) {
    assertThatThrownBy(() -> SharedEdit.apply(Map.of(), List.of(operand)))
        .isInstanceOf(Failure.class)
        .hasMessageContaining(message);
  }

  @Test
  void longValueIsRefused() {
    assertThatThrownBy(() ->
            SharedEdit.apply(Map.of(), List.of("durability_exceptions=role:" + "x".repeat(1200))))
        .hasMessageContaining("at most 1200 characters");
  }
}
