package org.rale.raled.security;

import java.util.List;
import java.util.Optional;

/**
 * The node's security settings. All are reloadable.
 *
 * @param tls the credentials for {@code dstore_port} and {@code http_port}; empty if TLS is off
 * @param secrets the cluster's secret: the first is used, all are accepted. Empty if there is none
 * @param requireAuth whether clients over TCP must log in
 * @param allowPlain whether nodes and clients without TLS, or without the secret, are accepted too,
 *     and a node that refuses a layer is dialled without it
 */
public record SecuritySettings(
    Optional<TlsCredentials> tls,
    List<SharedSecret> secrets,
    boolean requireAuth,
    boolean allowPlain) {

  /** The defaults: no TLS, no secret, no logins. */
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
