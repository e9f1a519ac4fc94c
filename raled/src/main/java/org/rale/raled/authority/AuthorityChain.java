package org.rale.raled.authority;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;

/**
 * The file ca.chain, which lets clients with an earlier ca.crt verify the servers. In each of its
 * certificates an authority vouches for its successor. The newest comes first, and a root last.
 *
 * @param formerMembers how many machines had left the cluster when the newest authority was made
 */
record AuthorityChain(List<X509Certificate> certificates, long formerMembers) {
  /** With a server's own certificate, this stays within the ten that Java's clients accept. */
  static final int MAX_CERTIFICATES = 9;

  static final String FILE = "ca.chain";

  private static final String HEADER = "# rale chain 1, former members ";
  private static final Pattern COUNT = Pattern.compile("(?m)^" + HEADER + "(\\d{1,9})");

  AuthorityChain {
    certificates = List.copyOf(certificates);
  }

  /**
   * Returns the lineage of an authority, which is only its own certificate before any rotation. An
   * interrupted one may have put a successor into the file, which is skipped.
   */
  static AuthorityChain of(X509Certificate authority, Path directory)
      throws IOException, BadValueException {
    Path file = directory.resolve(FILE);
    String text = Files.exists(file) ? Authority.text(file) : "";
    List<X509Certificate> certificates =
        text.isEmpty()
            ? List.of()
            : new PemFile(file, text)
                .certificates().stream()
                    .dropWhile(each -> !each.getPublicKey().equals(authority.getPublicKey()))
                    .toList();
    return certificates.isEmpty()
        ? new AuthorityChain(List.of(authority), 0)
        : new AuthorityChain(certificates, formerMembersIn(text));
  }

  static long formerMembersIn(String text) {
    Matcher count = COUNT.matcher(text);
    return count.find() ? Long.parseLong(count.group(1)) : 0;
  }

  /** Returns the certificate that servers go on presenting after later rotations. */
  X509Certificate newest() {
    return certificates.getFirst();
  }

  String text() {
    return HEADER + formerMembers + "\n" + pem(certificates);
  }

  static String pem(Collection<X509Certificate> certificates) {
    StringBuilder text = new StringBuilder();
    for (X509Certificate each : certificates) {
      try {
        text.append("-----BEGIN CERTIFICATE-----\n")
            .append(Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(each.getEncoded()))
            .append("\n-----END CERTIFICATE-----\n");
      } catch (CertificateEncodingException e) {
        throw new IllegalStateException("could not encode a parsed certificate", e);
      }
    }
    return text.toString();
  }
}
