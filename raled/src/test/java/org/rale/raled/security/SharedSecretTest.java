package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

final class SharedSecretTest {
  private static SharedSecret ofLength(int chars) {
    return new SharedSecret("x".repeat(chars));
  }

  @Test
  void lengthDecidesWhetherASecretIsValidAndSafe() {
    assertThatIllegalArgumentException().isThrownBy(() -> ofLength(0));
    assertThatIllegalArgumentException().isThrownBy(() -> ofLength(SharedSecret.MAX_CHARS + 1));
    assertThat(ofLength(SharedSecret.SAFE_CHARS - 1).canBeGuessed()).isTrue();
    assertThat(ofLength(SharedSecret.SAFE_CHARS).canBeGuessed()).isFalse();
    assertThat(ofLength(SharedSecret.MAX_CHARS).isRotated()).isFalse();
  }

  @Test
  void rotatedSecretIsRecognizedButNeverShown() {
    assertThat(SharedSecret.rotated().isRotated()).isTrue();
    assertThat(SharedSecret.rotated()).hasToString("(a secret)");
  }
}
