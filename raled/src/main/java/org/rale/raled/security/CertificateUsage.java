package org.rale.raled.security;

import io.netty.channel.Channel;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Remembers when clients and other nodes last used their certificates here, so that an operator can
 * find the holders of old ones. Any thread may call all methods.
 */
public final class CertificateUsage {
  /** Beyond this number, the least recently used certificate is forgotten. */
  private static final int MAX = 1_000;

  /** The fields by which an operator recognises a certificate. */
  public record Name(String subject, String issuer, Instant expires) {}

  private record Use(int connections, Instant last) {}

  private final SequencedMap<Name, Use> uses =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  CertificateUsage() {}

  /** Notes a connection whose handshake has succeeded. */
  void connected(Channel connection) {
    Tls.certificate(connection)
        .ifPresent(shown -> {
          Name name =
              new Name(
                  shown.getSubjectX500Principal().getName(),
                  shown.getIssuerX500Principal().getName(),
                  shown.getNotAfter().toInstant());
          count(name, 1);
          connection.closeFuture().addListener(_ -> count(name, -1));
        });
  }

  synchronized void count(Name name, int more) {
    Use before = uses.get(name);
    uses.put(
        name,
        new Use(Math.max(0, more + (before == null ? 0 : before.connections())), Instant.now()));
    if (uses.size() > MAX) {
      uses.pollFirstEntry();
    }
  }

  /** When each certificate was last used; now, if it has an open connection. */
  public synchronized Map<Name, Instant> lastUsed() {
    Instant now = Instant.now();
    Map<Name, Instant> last = new LinkedHashMap<>();
    uses.forEach((name, use) -> last.put(name, use.connections() > 0 ? now : use.last()));
    return last;
  }
}
