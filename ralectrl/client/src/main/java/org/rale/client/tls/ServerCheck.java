package org.rale.client.tls;

import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.tls.Authorities;
import org.rale.tls.ChainCheck;

/** Verifies a server's certificate, and explains any failure in one sentence. */
final class ServerCheck extends ChainCheck {
  /** The type codes of the subject alternative names that name a host: DNS name and IP address. */
  private static final List<Integer> NAME_OR_ADDRESS = List.of(2, 7);

  private final String authorities;

  /**
   * @param authorities where the trusted certificates come from, for messages
   */
  ServerCheck(Authorities trusted, String authorities) {
    super(trusted);
    this.authorities = authorities;
  }

  /** Thrown with a message for the user. */
  static final class Refused extends CertificateException {
    Refused(String message, CertificateException cause) {
      super(message, cause);
    }
  }

  @Override
  protected void checkServer(X509Certificate[] chain, @Nullable String host)
      throws CertificateException {
    try {
      super.checkServer(chain, host);
    } catch (CertificateException e) {
      throw new Refused(reason(chain, e, host), e);
    }
  }

  private String reason(
      X509Certificate[] chain, CertificateException failure, @Nullable String host)
      throws CertificateParsingException {
    if (failure instanceof OtherHostException) {
      return "the server's certificate does not match %s: it is valid for %s"
          .formatted(host, names(chain[0]));
    }
    if (failure instanceof OtherPurposeException) {
      return "the certificate %s is not a server certificate".formatted(name(chain[0]));
    }
    if (failure instanceof Authorities.UnknownIssuerException) {
      return "the certificate %s was issued by \"%s\", which is not in %s"
          .formatted(name(chain[0]), issuer(chain), authorities);
    }
    Instant now = Instant.now();
    for (X509Certificate each : chain) {
      if (now.isAfter(each.getNotAfter().toInstant())) {
        return "the certificate %s expired at %s"
            .formatted(name(each), each.getNotAfter().toInstant());
      }
      if (now.isBefore(each.getNotBefore().toInstant())) {
        return "the certificate %s is not valid until %s, but this machine's clock shows %s"
            .formatted(name(each), each.getNotBefore().toInstant(), now);
      }
    }
    return "the chain of the certificate %s is not valid: %s"
        .formatted(name(chain[0]), failure.getMessage());
  }

  private static String name(X509Certificate certificate) {
    return '"' + certificate.getSubjectX500Principal().getName() + '"';
  }

  private static String issuer(X509Certificate[] chain) {
    return chain[chain.length - 1].getIssuerX500Principal().getName();
  }

  private static String names(X509Certificate certificate) throws CertificateParsingException {
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    return names == null
        ? "no host"
        : names.stream()
            .filter(name -> NAME_OR_ADDRESS.contains(name.get(0)))
            .map(name -> String.valueOf(name.get(1)))
            .collect(Collectors.joining(", "));
  }
}
