package org.rale.ralectrl.tls;

import static org.assertj.core.api.Assertions.assertThat;

import javax.net.ssl.SSLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TlsErrorsTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "(unknown_ca) "})
  void anAlertIsExplainedInTheWordingOfAnyJavaUpdate(String prefix) {
    assertThat(TlsErrors.reason(new SSLException(prefix + "Received fatal alert: unknown_ca")))
        .isEqualTo("the server does not trust the CA of the client certificate");
  }
}
