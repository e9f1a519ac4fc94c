package org.rale.tls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SigningSecretTest {
  @Test
  void eachGeneratedSecretIsNewAndSigns() {
    String secret = SigningSecret.generate();

    assertThat(SigningSecret.matches(secret)).isTrue();
    assertThat(SigningSecret.generate()).isNotEqualTo(secret);
  }

  @Test
  void secretOfAnotherFormDoesNotSign() {
    assertThat(SigningSecret.matches("ab".repeat(32))).isFalse();
    assertThat(SigningSecret.matches("rale2-" + "ab".repeat(31))).isFalse();
    assertThat(SigningSecret.matches("rale2-" + "ab".repeat(33))).isFalse();
  }
}
