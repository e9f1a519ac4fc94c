package org.rale.raled.authority;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.rale.access.Users;
import org.rale.agentkeys.ClusterState;
import org.rale.request.ErrorCode;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.rale.tls.Certificates;

/**
 * The certificates that members have issued, and what a rotation means for their holders. raled can
 * keep accepting an individual certificate, without its authority; PostgreSQL can't.
 *
 * @param replaced the common names of those that are used in place, and so can be replaced, and of
 *     those from an added authority, which stay valid
 * @param others those that are used elsewhere
 */
record ClientCertificates(Set<String> replaced, List<X509Certificate> others) {
  /** The users that rale-pg setup makes have this prefix, and then the name of their cluster. */
  private static final String AGENTS = "rale_";

  private static final String REPLACED = "replaced ";

  /** Returns the reply to the phase CHECK. */
  String text() {
    return replaced.stream().map(name -> REPLACED + name + "\n").collect(Collectors.joining())
        + AuthorityChain.pem(others);
  }

  /** Parses any number of {@link #text}s. */
  static ClientCertificates parse(Path source, String text) throws BadValueException {
    return new ClientCertificates(
        text.lines()
            .filter(line -> line.startsWith(REPLACED))
            .map(line -> line.substring(REPLACED.length()))
            .collect(Collectors.toSet()),
        text.contains("-----BEGIN") ? new PemFile(source, text).certificates() : List.of());
  }

  /**
   * Returns the certificates with which users of the store may still log in.
   *
   * @throws RefusalException if a client would be locked out, unless that is forced
   */
  List<X509Certificate> toKeep(Users users, ClusterReader cluster, boolean force)
      throws RefusalException {
    List<X509Certificate> kept = new ArrayList<>();
    Set<String> lockedOut = new TreeSet<>();
    for (X509Certificate each : others) {
      String name = nameOf(each);
      if (users.user(name) == null || name.startsWith(AGENTS) || Certificates.isForServers(each)) {
        lockedOut.add(name);
      } else {
        kept.add(each);
      }
    }
    for (Users.User user : users.users().values()) {
      String name = user.name();
      if (user.passwords().isEmpty()
          && !replaced.contains(name)
          && kept.stream().noneMatch(each -> nameOf(each).equals(name))
          && (!name.startsWith(AGENTS)
              || cluster.hasKeys(
                  "pg/" + name.substring(AGENTS.length()) + "/" + ClusterState.NODE))) {
        lockedOut.add(name);
      }
    }
    if (!lockedOut.isEmpty() && !force) {
      throw new RefusalException(
          ErrorCode.FORBIDDEN,
          "a rotation would invalidate the certificates of " + String.join(", ", lockedOut),
          "run ralectrl ROTATE --force, and issue new ones with rale-certificates");
    }
    return kept;
  }

  static String nameOf(X509Certificate certificate) {
    return Certificates.commonName(certificate).orElse("");
  }
}
