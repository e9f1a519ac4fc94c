package org.rale.client.connection;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsContext;
import org.rale.request.AccessRequest;

/**
 * The TLS settings and login for TCP connections. Control sockets need neither, so they are looked
 * up only when a TCP connection is opened.
 */
public interface ConnectionSecurity {
  /** Neither TLS nor a login. */
  ConnectionSecurity OPEN =
      new ConnectionSecurity() {
        @Override
        public @Nullable TlsContext tls() {
          return null;
        }

        @Override
        public AccessRequest.@Nullable Login login() {
          return null;
        }

        @Override
        public void refused(ServerAddress server, String reason) {
          throw new IllegalStateException("there is no login");
        }
      };

  /**
   * Returns the TLS context; null if connections are unencrypted.
   *
   * @throws Failure if the settings are invalid
   */
  @Nullable TlsContext tls() throws Failure;

  /**
   * Returns the login; null if there is none.
   *
   * @throws Failure if the settings are invalid
   */
  AccessRequest.@Nullable Login login() throws Failure;

  /** Returns the shared secrets to prove along with a node's certificate when there is no login. */
  default List<String> secrets() throws Failure {
    return List.of();
  }

  /** Returns whether the connections may use what raled keeps for rale-pg. */
  default boolean usesReserve() {
    return false;
  }

  /**
   * Called when a server refuses the login. The connection continues unauthenticated: a server that
   * requires a login will refuse the requests too.
   */
  void refused(ServerAddress server, String reason) throws IOException;
}
