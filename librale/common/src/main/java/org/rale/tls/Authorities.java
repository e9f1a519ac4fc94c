package org.rale.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * The trusted certificates. As with {@code openssl verify -partial_chain}, each of them ends a
 * chain, whether it is a root or not, and the issuers of a certificate may come in any order and
 * among unrelated certificates.
 */
public final class Authorities {
  /** The maximum number of certificates that a peer may send in a handshake. */
  private static final int MAX_CHAIN = 32;

  /** Bounds the work for a maliciously expensive chain. */
  private static final int MAX_SIGNATURE_CHECKS = 2 * MAX_CHAIN;

  private final List<X509Certificate> trusted;

  public Authorities(List<X509Certificate> trusted) {
    this.trusted = List.copyOf(trusted);
  }

  /**
   * Raises the JDK's limit of 10 certificates. It has an effect only before the first use of TLS.
   */
  public static void allowLongChains() {
    System.getProperties()
        .putIfAbsent("jdk.tls.maxCertificateChainLength", Integer.toString(MAX_CHAIN));
  }

  /** Thrown if no chain of signatures leads from a certificate to an authority. */
  public static final class UnknownIssuerException extends CertificateException {
    private final boolean generated;

    UnknownIssuerException(X509Certificate certificate) {
      super(
          "no chain leads from its issuer, "
              + certificate.getIssuerX500Principal()
              + ", to a trusted CA");
      generated = Authorities.isGenerated(certificate);
    }

    /** Whether the issuer is named like those that rale-certificates makes. */
    public boolean isGenerated() {
      return generated;
    }
  }

  static boolean isGenerated(X509Certificate certificate) {
    return isGeneratedName(certificate.getIssuerX500Principal());
  }

  /** Returns whether this is the name of an authority that rale-certificates has made. */
  public static boolean isGeneratedName(X500Principal issuer) {
    return issuer.getName().startsWith("CN=RALE authority ");
  }

  public X509Certificate[] toArray() {
    return trusted.toArray(X509Certificate[]::new);
  }

  /**
   * Checks the signatures, dates and constraints of a certificate's chain, but neither its names
   * nor its purpose.
   *
   * @param presented the certificate, then any others that may be its issuers
   * @throws CertificateException if the chain is not valid at that time; its causes say why
   */
  public void verify(List<X509Certificate> presented, Instant time) throws CertificateException {
    List<X509Certificate> path =
        path(presented, time).orElseThrow(() -> new UnknownIssuerException(presented.getFirst()));
    int last = path.size() - 1;
    if (last == 0) {
      path.getFirst().checkValidity(Date.from(time));
      return;
    }
    try {
      PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(path.get(last), null)));
      parameters.setRevocationEnabled(false);
      parameters.setPolicyQualifiersRejected(false);
      parameters.setDate(Date.from(time));
      CertPathValidator.getInstance("PKIX")
          .validate(
              CertificateFactory.getInstance("X.509").generateCertPath(path.subList(0, last)),
              parameters);
    } catch (GeneralSecurityException e) {
      throw new CertificateException(e.getMessage(), e);
    }
  }

  /**
   * Returns the certificate and its issuers, up to and including an authority; empty if the
   * signatures lead to none.
   *
   * @param presented see {@link #verify}
   * @param time of several possible issuers, one that is valid at this time is preferred
   */
  public Optional<List<X509Certificate>> path(List<X509Certificate> presented, Instant time) {
    Search search =
        new Search(validFirst(trusted, time), validFirst(presented, time), presented.getFirst());
    return trusted.contains(presented.getFirst()) || search.reachesAuthority()
        ? Optional.of(List.copyOf(search.path))
        : Optional.empty();
  }

  /**
   * Returns the chain to send in a handshake: the certificate, then its issuers in order, without
   * the root. The chain continues beyond a trusted intermediate, for clients that trust only the
   * root. If {@code own} has a certificate in which an earlier root vouches for the present one, it
   * continues to that root, and includes it, because a join token may name it.
   *
   * @param own see {@link #verify}
   */
  public List<X509Certificate> chainToSend(List<X509Certificate> own, Instant time) {
    List<X509Certificate> chain = new ArrayList<>(path(own, time).orElse(own.subList(0, 1)));
    X509Certificate end = chain.getLast();
    Optional<X509Certificate> link =
        own.stream()
            .filter(each ->
                isSelfIssued(end)
                    && !isSelfIssued(each)
                    && each.getPublicKey().equals(end.getPublicKey()))
            .findFirst();
    link.ifPresent(each -> chain.set(chain.size() - 1, each));
    List<X509Certificate> left = new ArrayList<>(own);
    left.addAll(trusted);
    left.removeAll(chain);
    while (!isSelfIssued(chain.getLast())) {
      X509Certificate last = chain.getLast();
      Optional<X509Certificate> issuer =
          validFirst(left, time).stream()
              .filter(each -> mayHaveIssued(each, last) && hasSigned(each, last))
              .findFirst();
      if (issuer.isEmpty()) {
        return List.copyOf(chain);
      }
      chain.add(issuer.get());
      left.removeIf(issuer.get()::equals);
    }
    X509Certificate top = chain.getLast();
    boolean isRoot = chain.size() > 1 && link.isEmpty() && hasSigned(top, top);
    return List.copyOf(isRoot ? chain.subList(0, chain.size() - 1) : chain);
  }

  /** A depth-first search, since an issuer may be cross-signed by several authorities. */
  private static final class Search {
    private final List<X509Certificate> trusted;
    private final List<X509Certificate> presented;
    private final List<X509Certificate> path = new ArrayList<>();
    private int checksLeft = MAX_SIGNATURE_CHECKS;

    Search(List<X509Certificate> trusted, List<X509Certificate> presented, X509Certificate first) {
      this.trusted = trusted;
      this.presented = presented;
      path.add(first);
    }

    boolean reachesAuthority() {
      X509Certificate last = path.getLast();
      for (X509Certificate authority : trusted) {
        if (issued(authority, last)) {
          path.add(authority);
          return true;
        }
      }
      for (X509Certificate issuer : presented) {
        if (!path.contains(issuer) && issued(issuer, last)) {
          path.add(issuer);
          if (reachesAuthority()) {
            return true;
          }
          path.removeLast();
        }
      }
      return false;
    }

    private boolean issued(X509Certificate issuer, X509Certificate certificate) {
      return mayHaveIssued(issuer, certificate)
          && checksLeft-- > 0
          && hasSigned(issuer, certificate);
    }
  }

  private static boolean mayHaveIssued(X509Certificate issuer, X509Certificate certificate) {
    return issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())
        && Certificates.isAuthority(issuer);
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  private static boolean isSelfIssued(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
  }

  private static List<X509Certificate> validFirst(List<X509Certificate> all, Instant time) {
    return all.stream()
        .sorted(Comparator.comparing(each -> !Certificates.isValidAt(each, time)))
        .toList();
  }
}
