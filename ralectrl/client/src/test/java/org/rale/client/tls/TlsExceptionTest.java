package org.rale.client.tls;

import static org.assertj.core.api.Assertions.assertThat;

import javax.net.ssl.SSLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TlsExceptionTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "(unknown_ca) "})
  void unknownCaAlertIsExplainedWithOrWithoutTheJdkMessagePrefix(String prefix) {
    assertThat(TlsException.of(new SSLException(prefix + "Received fatal alert: unknown_ca")))
        .hasMessage("the server does not trust the CA of the client certificate");
  }
}
