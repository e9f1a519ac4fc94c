package org.rale.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.settings.BadValueException;

/** Whatever an administrator has made of a ca.crt, its update begins with the cluster's text. */
final class TrustFileFuzzTest {
  private static final Path FILE = Path.of("ca.crt");
  private static final String CERTIFICATE =
      """
      -----BEGIN CERTIFICATE-----
      MIIBLjCB4aADAgECAhRwmQZTMC2vLAVBwr7NOESvNy68/DAFBgMrZXAwDDEKMAgG
      A1UEAwwBYTAgFw0yNjEyMzEyMzEwMDNaGA8yMTI2MTIwNzIzMTAwM1owDDEKMAgG
      A1UEAwwBYTAqMAUGAytlcAMhAHJRMK60i7wHzoKPxIHnTyHon0Gjj9lRxvkFFzKa
      r5pqo1MwUTAdBgNVHQ4EFgQUC+KNYDjtG8dUvBoDxYMM2eAoAPUwHwYDVR0jBBgw
      FoAUC+KNYDjtG8dUvBoDxYMM2eAoAPUwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXAD
      QQBEXk5XZLAooaDELf9A4lVqV0PIv3IkO7HE2bvqUx2QCDvNPf5n/cBdmqKQwPHa
      vIHNI75p49LmRsukq4MEQr8F
      -----END CERTIFICATE-----
      """;

  static Stream<byte[]> seeds() throws BadValueException {
    String mark = TrustFile.marks(new TrustFile(FILE, CERTIFICATE).certificates());
    return Stream.of(CERTIFICATE, mark + CERTIFICATE + "# added\r\n" + CERTIFICATE)
        .map(text -> text.getBytes(ISO_8859_1));
  }

  @MethodSource("seeds")
  @FuzzTest
  void file(byte[] input) {
    TrustFile copy = new TrustFile(FILE, new String(input, ISO_8859_1));

    assertThat(copy.updatedTo(CERTIFICATE, warning -> {})).startsWith(CERTIFICATE);
  }
}
