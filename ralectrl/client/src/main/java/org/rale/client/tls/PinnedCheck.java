package org.rale.client.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.tls.Authorities;
import org.rale.tls.ChainCheck;
import org.rale.tls.JoinToken;

/** Verifies a server against the authority that a token pins, which the server must present. */
final class PinnedCheck extends ChainCheck {
  private final JoinToken token;

  PinnedCheck(JoinToken token) {
    super(new Authorities(List.of()));
    this.token = token;
  }

  @Override
  protected void checkServer(X509Certificate[] chain, @Nullable String host)
      throws CertificateException {
    List<X509Certificate> pinned = Stream.of(chain).filter(token::pins).toList();
    if (pinned.isEmpty()) {
      throw new ServerCheck.Refused(
          "the server does not present the certificate authority that the token names: it belongs"
              + " to another cluster, or lacks tls_ca_key_file",
          new CertificateException("unknown authority"));
    }
    new ServerCheck(new Authorities(pinned), "the token").checkServer(chain, host);
  }
}
