package org.rale.client.connection;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsContext;
import org.rale.request.AccessRequest;

/**
 * Wraps TLS settings and a login, so that their connections may use raled's reserve for rale-pg.
 */
public record WithReserve(ConnectionSecurity access) implements ConnectionSecurity {
  @Override
  public boolean usesReserve() {
    return true;
  }

  @Override
  public @Nullable TlsContext tls() throws Failure {
    return access.tls();
  }

  @Override
  public AccessRequest.@Nullable Login login() throws Failure {
    return access.login();
  }

  @Override
  public List<String> secrets() throws Failure {
    return access.secrets();
  }

  @Override
  public void refused(ServerAddress server, String reason) throws IOException {
    access.refused(server, reason);
  }
}
