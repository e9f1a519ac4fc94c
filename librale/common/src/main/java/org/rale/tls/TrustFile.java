package org.rale.tls;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;

/**
 * The text of a ca.crt, which the cluster shares with the administrator. The cluster replaces its
 * own certificates, and keeps everything else as it was written.
 *
 * @param file where the text comes from, for messages
 */
public record TrustFile(Path file, String text) {
  /**
   * Precedes the signature of each of the cluster's certificates while a rotation is unfinished.
   * After an interruption, nothing else would tell them from added ones.
   */
  private static final String MARK = "# rale rotation 1, signature ";

  /** Matches a byte order mark, whether the text was decoded or not. */
  private static final String BOM = "\uFEFF|\u00EF\u00BB\u00BF";

  /** Returns the lines that mark these certificates as the cluster's. */
  public static String marks(Collection<X509Certificate> certificates) {
    return certificates.stream().map(each -> mark(each) + "\n").collect(Collectors.joining());
  }

  private static String mark(X509Certificate certificate) {
    return MARK + HexFormat.of().formatHex(certificate.getSignature());
  }

  public boolean hasMarks() {
    return text.contains(MARK);
  }

  public List<X509Certificate> certificates() throws BadValueException {
    return new PemFile(file, text).certificates();
  }

  /** Returns the certificates whose issuer was made by rale-certificates, for any cluster. */
  public List<X509Certificate> generated() throws BadValueException {
    return certificates().stream().filter(Authorities::isGenerated).toList();
  }

  /**
   * Returns the cluster's authorities, and the clients' certificates that have outlived theirs.
   *
   * @param known authorities that the cluster has or had
   */
  public List<X509Certificate> ofCluster(List<X509Certificate> known) throws BadValueException {
    Authorities issuers = new Authorities(known);
    List<X509Certificate> found = new ArrayList<>();
    for (X509Certificate each : certificates()) {
      boolean recognized =
          Certificates.isAuthority(each)
              ? known.stream().anyMatch(own -> own.getPublicKey().equals(each.getPublicKey()))
              : Authorities.isGenerated(each)
                  || issuers.path(List.of(each), Instant.now()).isPresent();
      if (recognized || text.contains(mark(each))) {
        found.add(each);
      }
    }
    return found;
  }

  /** Returns the text without these certificates, in a form that can follow other certificates. */
  public String without(Collection<X509Certificate> removed) throws BadValueException {
    // OpenSSL overlooks a block that does not begin its line.
    String rest =
        new PemFile(file, text)
            .without(removed)
            .replaceAll(BOM, "")
            .replaceAll(MARK + "\\p{XDigit}*\\s*", "")
            .strip();
    return rest.isEmpty() ? "" : rest + "\n";
  }

  /**
   * Returns a member's ca.crt, followed by what the administrator has added to this older copy. The
   * copy may have missed any number of rotations, so every generated authority counts as retired.
   * If it has none, or is damaged, nothing shows what was added, and nothing is kept.
   *
   * @param warnings told of each certificate that only the copy has, since it may have been
   *     withdrawn
   */
  public String updatedTo(String current, Consumer<String> warnings) {
    try {
      List<X509Certificate> removed = new ArrayList<>(ofCluster(generated()));
      if (removed.isEmpty()) {
        return current;
      }
      removed.addAll(new PemFile(file, current).certificates());
      for (X509Certificate each : certificates()) {
        if (!removed.contains(each)) {
          warnings.accept(
              "%s still trusts \"%s\", which is not in the cluster's ca.crt: if it was withdrawn, delete its certificate from this file too"
                  .formatted(file, each.getSubjectX500Principal().getName()));
        }
      }
      return removed.containsAll(certificates())
          ? current
          : current.stripTrailing() + "\n" + without(removed);
    } catch (BadValueException _) {
      return current;
    }
  }
}
