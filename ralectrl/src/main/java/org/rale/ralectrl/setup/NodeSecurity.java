package org.rale.ralectrl.setup;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.tls.TlsContext;
import org.rale.request.AccessRequest;

/** The credentials with which a node, and not a user, talks to the members. */
public record NodeSecurity(TlsContext tls, List<String> secrets) implements ConnectionSecurity {
  @Override
  public AccessRequest.@Nullable Login login() {
    return null;
  }

  @Override
  public void refused(ServerAddress server, String reason) {
    throw new IllegalStateException("there is no login");
  }
}
