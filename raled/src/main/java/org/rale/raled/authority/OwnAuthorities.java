package org.rale.raled.authority;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.rale.raled.security.SharedSecret;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.rale.tls.Authorities;
import org.rale.tls.Certificates;
import org.rale.tls.TrustFile;

/**
 * The part of a node's ca.crt that is the cluster's. The administrator has added the rest.
 *
 * @param certificates the authorities, and the clients' certificates that a rotation has kept
 */
record OwnAuthorities(TrustFile file, List<X509Certificate> certificates) {
  static OwnAuthorities read(Path directory) throws IOException, BadValueException {
    Path path = directory.resolve("ca.crt");
    TrustFile file = new TrustFile(path, Authority.text(path));
    List<X509Certificate> known = new ArrayList<>();
    known.add(present(file, directory.resolve("ca.key")));
    Path chain = directory.resolve(AuthorityChain.FILE);
    if (Files.isRegularFile(chain) && Files.size(chain) > 0) {
      known.addAll(new PemFile(chain, Authority.text(chain)).certificates());
    }
    // Release 0.4 left no marks, and an authority that it had begun to trust must not stay.
    if (!file.hasMarks() && isRotating(directory.resolve("secret"))) {
      known.addAll(file.generated());
    }
    return new OwnAuthorities(file, file.ofCluster(known));
  }

  /** The key may have been taken off the node; its certificate is usually the first. */
  private static X509Certificate present(TrustFile file, Path key)
      throws IOException, BadValueException {
    List<X509Certificate> all = file.certificates();
    return all.size() > 1 && Files.isReadable(key)
        ? Certificates.ownFirst(all, new PemFile(key, Authority.text(key)).key())
            .orElse(all)
            .getFirst()
        : all.getFirst();
  }

  private static boolean isRotating(Path secrets) throws IOException {
    List<String> lines =
        Files.isReadable(secrets)
            ? Authority.text(secrets)
                .lines()
                .filter(line -> !line.strip().startsWith("#"))
                .filter(line -> !line.isBlank() && line.length() <= SharedSecret.MAX_CHARS)
                .toList()
            : List.of();
    return lines.size() > 1 && lines.stream().anyMatch(line -> new SharedSecret(line).isRotated());
  }

  /** Returns whether the first certificate of this chain is from the cluster. */
  boolean haveIssued(List<X509Certificate> chain) {
    return new Authorities(certificates).path(chain, Instant.now()).isPresent();
  }

  /**
   * Returns the added authorities above one of the cluster's, as when INIT was given an
   * intermediate. Whoever trusts them goes on accepting what a former member issues.
   */
  List<X509Certificate> parentAuthorities() throws BadValueException {
    List<X509Certificate> all = file.certificates();
    List<X509Certificate> found = new ArrayList<>();
    for (X509Certificate own : certificates) {
      List<X509Certificate> chain = new ArrayList<>(all);
      chain.addFirst(own);
      for (X509Certificate other : all) {
        if (!certificates.contains(other)
            && new Authorities(List.of(other)).path(chain, Instant.now()).isPresent()) {
          found.add(other);
        }
      }
    }
    return found;
  }
}
