package org.rale.raled.security;

import java.util.List;
import java.util.Optional;

/**
 * How the node protects itself. All of it is reloadable.
 *
 * @param tls what TLS on {@code dstore_port} and {@code http_port} needs; empty if it is off
 * @param secrets the cluster's secret: the first is used, all are accepted. Empty if there is none
 * @param requireAuth whether clients over TCP must log in
 * @param allowPlain whether nodes and clients without TLS, or without the secret, are accepted too,
 *     and a node that refuses the protected way is dialled in the plain one
 */
public record SecuritySettings(
    Optional<TlsCredentials> tls,
    List<SharedSecret> secrets,
    boolean requireAuth,
    boolean allowPlain) {

  /** As if no key of security was set. */
  public static final SecuritySettings OFF =
      new SecuritySettings(Optional.empty(), List.of(), false, false);

  public SecuritySettings {
    secrets = List.copyOf(secrets);
  }

  /** Whether there is neither TLS nor a secret. */
  public boolean isOpen() {
    return tls.isEmpty() && secrets.isEmpty();
  }
}
