package org.rale.client.tls;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client's PEM files.
 *
 * @param authorities the CAs that verify servers; null for Java's default trust store
 * @param certificate the client certificate with its chain; null if there is none
 * @param key the certificate's private key; null if it is in the same file
 */
public record TlsFiles(@Nullable Path authorities, @Nullable Path certificate, @Nullable Path key) {
  public List<Path> paths() {
    return Stream.of(authorities, certificate, key).filter(Objects::nonNull).toList();
  }
}
