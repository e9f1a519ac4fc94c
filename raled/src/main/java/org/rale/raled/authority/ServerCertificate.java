package org.rale.raled.authority;

import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.SharedNames;
import org.rale.agentkeys.Text;

/**
 * The certificate that rale-pg setup has issued to this machine's PostgreSQL.
 *
 * @param sharedNames the {@link SharedNames} that it has. rale-certificates puts them after the
 *     loopback addresses, and lists each address as a DNS name too
 */
record ServerCertificate(String cluster, List<String> sharedNames) {
  private static final int DNS_NAME = 2;
  private static final String LAST_OWN_NAME = "0:0:0:0:0:0:0:1";

  /** Recognizes pg-CLUSTER-NODE-server.crt, for NODE-postgresql. Both names may contain hyphens. */
  static Optional<ServerCertificate> of(Path file, X509Certificate certificate) {
    String name = file.getFileName().toString();
    String node = ClientCertificates.nameOf(certificate).replaceFirst("-postgresql$", "");
    String suffix = "-" + node + "-server.crt";
    if (!name.startsWith("pg-") || !name.substring("pg-".length()).endsWith(suffix)) {
      return Optional.empty();
    }
    String cluster = name.substring("pg-".length(), name.length() - suffix.length());
    try {
      Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
      return alternatives == null || !Text.isName(cluster)
          ? Optional.empty()
          : Optional.of(new ServerCertificate(cluster, shared(alternatives)));
    } catch (CertificateParsingException _) {
      return Optional.empty();
    }
  }

  private static List<String> shared(Collection<List<?>> alternatives) {
    List<String> names = new ArrayList<>();
    for (List<?> each : alternatives) {
      if (each.get(0).equals(DNS_NAME)) {
        names.add(each.get(1).toString());
      } else if (each.get(1).equals(LAST_OWN_NAME)) {
        names.clear();
      }
    }
    return names;
  }
}
