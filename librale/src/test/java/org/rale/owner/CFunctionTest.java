package org.rale.owner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class CFunctionTest {
  private static final int EBADF = 9;

  @Test
  void passesAndReturnsBothWidths() throws IOException {
    assertThat(CFunction.named("abs").callChecked(-7)).isEqualTo(7);
    assertThat(CFunction.named("labs").call(-1L << 40).register()).isEqualTo(1L << 40);
  }

  @Test
  void failureHasItsErrorNumberAndReason() {
    CFunction close = CFunction.named("close");

    assertThat(close.call(-1).errno()).isEqualTo(EBADF);
    assertThatIOException()
        .isThrownBy(() -> close.callChecked(-1))
        .withMessageMatching("close: .+");
  }

  @Test
  void missingFunctionIsNotFound() {
    assertThat(CFunction.find("rale_no_such_function")).isEmpty();
  }

  @Test
  void seventhArgumentIsRefused() {
    assertThatIllegalArgumentException().isThrownBy(() -> CFunction.named("abs").call(new long[7]));
  }
}
