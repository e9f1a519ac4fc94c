package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.rale.pg.site.SiteDirectory.Password;

final class SitePasswordTest {
  private static final Password PASSWORD = new Password("0123456789abcdef01234567", "secret");

  @Test
  void loginDoesNotRevealThePairingsSalt() {
    // The form is SCRAM-SHA-256$ITERATIONS:SALT$STORED_KEY:SERVER_KEY.
    byte[] sent = Base64.getDecoder().decode(SitePassword.scram(PASSWORD).split("[$:]", -1)[2]);

    assertThat(new String(sent, StandardCharsets.ISO_8859_1)).doesNotContain(PASSWORD.salt());
  }

  @Test
  void everyServerComputesTheSameVerifier() {
    assertThat(SitePassword.scram(PASSWORD)).isEqualTo(SitePassword.scram(PASSWORD));
  }
}
