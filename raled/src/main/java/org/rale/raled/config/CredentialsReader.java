package org.rale.raled.config;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.settings.BadValueException;
import org.rale.settings.EditorText;
import org.rale.settings.PemFile;
import org.rale.settings.Place;
import org.rale.settings.Problem;

/** Reads the files of TLS, and checks that they fit each other. */
final class CredentialsReader {
  private final List<Problem> problems;

  private CredentialsReader(List<Problem> problems) {
    this.problems = problems;
  }

  /** Returns nothing, and adds the reasons to {@code problems}, if the files are of no use. */
  static Optional<TlsCredentials> read(
      Path certificate, Path key, Path authorities, List<Problem> problems) {
    return new CredentialsReader(problems).read(certificate, key, authorities);
  }

  private Optional<TlsCredentials> read(Path certificate, Path key, Path authorities) {
    Optional<PemFile> certificateText = text(certificate);
    Optional<PemFile> keyText = text(key);
    Optional<PemFile> authoritiesText = text(authorities);
    if (certificateText.isEmpty() || keyText.isEmpty() || authoritiesText.isEmpty()) {
      return Optional.empty();
    }
    try {
      TlsCredentials credentials =
          new TlsCredentials(
              certificateText.get().certificates(),
              keyText.get().key(),
              authoritiesText.get().certificates());
      check(credentials, certificate, key, authorities);
      return Optional.of(credentials);
    } catch (BadValueException e) {
      fail(certificate, "TLS can't use its files", e.reason());
      return Optional.empty();
    }
  }

  private Optional<PemFile> text(Path file) {
    return EditorText.read(file, problems).map(text -> new PemFile(file, text));
  }

  private void check(TlsCredentials credentials, Path certificate, Path key, Path authorities) {
    X509Certificate own = credentials.certificate();
    if (!fits(credentials.key(), own)) {
      fail(key, "this is not the key of the certificate in " + certificate, null);
    }
    if (!NodeCertificate.isOne(own)) {
      fail(
          certificate,
          "this is no certificate of a node",
          "It lacks the extended key usage serverAuth, which tells nodes from clients.");
    }
    String reason = pathProblem(credentials);
    if (reason != null) {
      fail(certificate, "no authority in " + authorities + " has issued this certificate", reason);
    }
    Instant now = Instant.now();
    credentials
        .expiry(now)
        .ifPresent(message -> warn(certificate, message, "Others refuse an expired one."));
    if (now.isBefore(own.getNotBefore().toInstant())) {
      warn(
          certificate,
          "the certificate is valid only from " + own.getNotBefore().toInstant(),
          "Until then others refuse it. Is the clock right?");
    }
  }

  private static boolean fits(PrivateKey key, X509Certificate certificate) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> key.getAlgorithm();
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(certificate.getSignature());
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(certificate.getSignature());
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /**
   * Time does not count here: an expired certificate is worth a warning, and not a failed start.
   */
  private static @Nullable String pathProblem(TlsCredentials credentials) {
    try {
      PKIXParameters parameters =
          new PKIXParameters(
              credentials.authorities().stream()
                  .map(authority -> new TrustAnchor(authority, null))
                  .collect(Collectors.toSet()));
      parameters.setRevocationEnabled(false);
      Date latest =
          credentials.chain().stream()
              .map(X509Certificate::getNotBefore)
              .max(Date::compareTo)
              .orElseThrow();
      parameters.setDate(latest);
      CertPathValidator.getInstance("PKIX")
          .validate(
              CertificateFactory.getInstance("X.509").generateCertPath(credentials.chain()),
              parameters);
      return null;
    } catch (GeneralSecurityException e) {
      return e.getMessage() + ".";
    }
  }

  private void warn(Path file, String message, String detail) {
    problems.add(Problem.warning(new Place(file.toString(), 0), message, detail));
  }

  private void fail(Path file, String message, @Nullable String detail) {
    problems.add(Problem.error(new Place(file.toString(), 0), message, detail, null));
  }
}
