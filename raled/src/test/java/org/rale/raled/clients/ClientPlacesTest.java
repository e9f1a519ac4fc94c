package org.rale.raled.clients;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ClientPlacesTest {
  @Test
  void S_16_whoHasTooFewOpenFilesForMaxConnectionsIsToldHowManyAreEnough() {
    assertThat(ClientPlaces.warning(1024, 1000))
        .hasValueSatisfying(
            text -> assertThat(text).contains("1024 files open", "LimitNOFILE=2368"));
    assertThat(ClientPlaces.warning(2368, 1000)).isEmpty();
  }
}
