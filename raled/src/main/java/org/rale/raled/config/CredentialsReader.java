package org.rale.raled.config;

import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raled.security.TlsCredentials;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigProblem;
import org.rale.settings.PemFile;
import org.rale.settings.Place;
import org.rale.tls.Authorities;
import org.rale.tls.Certificates;

/** Reads the TLS files and checks that they match each other. */
record CredentialsReader(List<ConfigProblem> problems) {

  /** Returns empty, and adds the reasons to {@code problems}, if the files are unusable. */
  Optional<TlsCredentials> read(Path certificate, Path key, Path authorities) {
    Optional<PemFile> certificateText = text(certificate, ConfigKeys.TLS_CERT_FILE);
    Optional<PemFile> keyText = text(key, ConfigKeys.TLS_KEY_FILE);
    Optional<PemFile> authoritiesText = text(authorities, ConfigKeys.TLS_CA_FILE);
    if (certificateText.isEmpty() || keyText.isEmpty() || authoritiesText.isEmpty()) {
      return Optional.empty();
    }
    try {
      List<X509Certificate> found = certificateText.get().certificates();
      PrivateKey privateKey = keyText.get().key();
      List<X509Certificate> trusted = authoritiesText.get().certificates();
      Optional<List<X509Certificate>> own = Certificates.ownFirst(found, privateKey);
      if (own.isEmpty()) {
        fail(key, "this private key does not match the certificate in " + certificate, null);
        return Optional.empty();
      }
      TlsCredentials credentials =
          new TlsCredentials(
              new Authorities(trusted).chainToSend(own.get(), Instant.now()), privateKey, trusted);
      check(credentials, certificate, authorities);
      return Optional.of(credentials);
    } catch (BadValueException e) {
      fail(certificate, "could not load the TLS files", e.reason());
      return Optional.empty();
    }
  }

  private Optional<PemFile> text(Path file, ConfigKey<Path> key) {
    return PemFile.read(file, missingFileHint(key), problems);
  }

  static String missingFileHint(ConfigKey<?> key) {
    return "Correct "
        + key.name()
        + ", or create the file. A relative path is resolved against the working directory.";
  }

  private void check(TlsCredentials credentials, Path certificate, Path authorities) {
    X509Certificate own = credentials.certificate();
    if (!Certificates.isForServers(own)) {
      fail(
          certificate,
          "this certificate is not valid for a node",
          "Its extended key usage lacks serverAuth.");
    }
    String reason = pathProblem(credentials);
    if (reason != null) {
      fail(certificate, "this certificate was not issued by any CA in " + authorities, reason);
    }
    Instant now = Instant.now();
    credentials
        .expiry(now)
        .ifPresent(message ->
            warn(certificate, message, "Nodes and clients reject an expired certificate."));
    if (now.isBefore(own.getNotBefore().toInstant())) {
      warn(
          certificate,
          "the certificate is not valid until " + own.getNotBefore().toInstant(),
          "Nodes and clients reject it until then. Check the clock.");
    }
  }

  /** Ignores the current time: an expired certificate deserves a warning, not a failed start. */
  private static @Nullable String pathProblem(TlsCredentials credentials) {
    Authorities authorities = new Authorities(credentials.authorities());
    List<X509Certificate> path =
        authorities.path(credentials.chain(), Instant.now()).orElse(credentials.chain());
    Instant latestStart =
        path.stream()
            .limit(Math.max(1, path.size() - 1))
            .map(each -> each.getNotBefore().toInstant())
            .max(Instant::compareTo)
            .orElseThrow();
    try {
      authorities.verify(path, latestStart);
      return null;
    } catch (CertificateException e) {
      return e.getMessage() + ".";
    }
  }

  private void warn(Path file, String message, String detail) {
    problems.add(ConfigProblem.warning(new Place(file.toString(), 0), message, detail));
  }

  private void fail(Path file, String message, @Nullable String detail) {
    problems.add(ConfigProblem.error(new Place(file.toString(), 0), message, detail, null));
  }
}
