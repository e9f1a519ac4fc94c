package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SiteUnionTest {
  @ParameterizedTest
  @CsvSource({
    "following, version=1 pairing=id,    true,  true",
    "writing,   version=1 pairing=id,    true,  false",
    "unpaired,  version=1 pairing=id,    false, false",
    "following, version=1 pairing=other, false, false",
    "following, version=2 pairing=id,    false, false"
  })
  void unionHoldsOnlyForThePairingForWhichItWasMade(
      String role, String union, boolean exists, boolean receives) {
    ClusterState state =
        States.of("site=role=" + role + " number=2 pairing=id", Key.UNITED.path() + "=" + union);
    assertThat(SiteUnion.exists(state)).isEqualTo(exists);
    assertThat(SiteUnion.receives(state)).isEqualTo(receives);
  }
}
