package org.rale.ralectrl.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalMoveTest {
  @ParameterizedTest
  @CsvSource({
    "10.0.0.1:7401, true",
    "10.0.0.1:7401 10.0.0.2:7401 10.0.0.3:7401, false",
    "unix:/run/rale/raled.sock 10.0.0.2:7401, false",
    "10.0.0.2:7401, false"
  })
  void onlyAnAgentWhoseFileTheSetupEditsIsMoved(String rale, boolean moved) {
    assertThat(LocalMove.isOfSetup(Map.of("host", "10.0.0.1", "rale", rale))).isEqualTo(moved);
  }
}
