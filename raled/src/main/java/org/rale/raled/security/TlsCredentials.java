package org.rale.raled.security;

import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.rale.tls.Authorities;
import org.rale.tls.Certificates;

/**
 * The contents of the three TLS files.
 *
 * @param chain this node's certificate, then the intermediate certificates
 * @param key of the first certificate
 * @param authorities the certificates that nodes and clients are checked against
 */
public record TlsCredentials(
    List<X509Certificate> chain, PrivateKey key, List<X509Certificate> authorities) {
  /** How long before its expiry a certificate causes a warning. */
  private static final Duration WARNING = Duration.ofDays(30);

  public TlsCredentials {
    chain = List.copyOf(chain);
    authorities = List.copyOf(authorities);
  }

  public X509Certificate certificate() {
    return chain.getFirst();
  }

  /** The same credentials, with a chain that ends in the trusted certificate that issued it. */
  public TlsCredentials withAuthorityInChain() {
    List<X509Certificate> path =
        new Authorities(authorities).path(chain, Instant.now()).orElse(chain);
    PublicKey authority = path.getLast().getPublicKey();
    // After a rotation, the chain has that key in a certificate from the previous authority.
    boolean isLinked =
        chain.stream()
            .anyMatch(each -> !path.contains(each) && each.getPublicKey().equals(authority));
    return isLinked ? this : new TlsCredentials(path, key, authorities);
  }

  /** The earliest expiry in the node's chain, including its authority. */
  public Instant expires() {
    Instant end = Instant.MAX;
    for (X509Certificate each : chain) {
      end = earlier(end, each);
      // While an authority is being renewed, the file has it twice.
      Optional<X509Certificate> authority =
          authorities.stream()
              .filter(
                  issuer -> issuer.getSubjectX500Principal().equals(each.getIssuerX500Principal()))
              .max(Comparator.comparing(X509Certificate::getNotAfter));
      if (authority.isPresent()) {
        return earlier(end, authority.get());
      }
    }
    return end;
  }

  /** Whether an authority {@link #expires} before the node's own certificate. */
  public boolean isLimitedByAuthority() {
    return expires().isBefore(certificate().getNotAfter().toInstant());
  }

  private static Instant earlier(Instant end, X509Certificate certificate) {
    Instant own = certificate.getNotAfter().toInstant();
    return own.isBefore(end) ? own : end;
  }

  /** A warning if the certificate has expired or will expire within 30 days. */
  public Optional<String> expiry(Instant now) {
    Instant end = expires();
    if (now.plus(WARNING).isBefore(end)) {
      return Optional.empty();
    }
    return Optional.of(
        (isLimitedByAuthority() ? "the certificate authority" : "the certificate of this node")
            + (now.isBefore(end) ? " expires on " : " expired on ")
            + end
            + (isLimitedByAuthority()
                ? ": replace it (ralectrl ROTATE)"
                : ": renew it (rale-certificates renew)"));
  }

  /** Why others would refuse the certificate from a node at this host now. */
  public Optional<String> fault(String host, Instant now) {
    Instant from = certificate().getNotBefore().toInstant();
    Instant until = certificate().getNotAfter().toInstant();
    if (now.isBefore(from) || now.isAfter(until)) {
      return Optional.of("is valid only from " + from + " to " + until);
    }
    return Certificates.names(certificate(), host)
        ? Optional.empty()
        : Optional.of("does not name " + host);
  }

  /** Without the key: this text may get into a log. */
  @Override
  public String toString() {
    return certificate().getSubjectX500Principal() + ", valid until " + expires();
  }
}
