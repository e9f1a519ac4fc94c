package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProductCanaryTest {
  @ParameterizedTest
  @EnumSource
  void patchStillAppliesAndChangesOnePlace(ProductCanary canary) throws IOException {
    canary.patchedSources().forEach((file, text) -> assertThat(file).content().isNotEqualTo(text));
    assertThat(canary.patch().hunks()).isOne();
  }
}
