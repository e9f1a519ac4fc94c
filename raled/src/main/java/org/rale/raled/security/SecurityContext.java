package org.rale.raled.security;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.Optional;
import org.rale.raled.security.seal.SealWarmup;
import org.rale.raled.security.seal.Secrets;

/**
 * The node's current TLS contexts and secrets. A reload affects later connections; open connections
 * keep their keys. Any thread may call all methods.
 */
public final class SecurityContext {
  private record State(SecuritySettings settings, Optional<Tls> tls, Secrets secrets) {
    static State of(SecuritySettings settings, Optional<Tls> tls) {
      List<String> secrets = settings.secrets().stream().map(SharedSecret::text).toList();
      return new State(settings, tls, Secrets.of(secrets));
    }
  }

  private final CertificateUsage usage = new CertificateUsage();
  private final TrustedHosts hosts;
  private volatile State state;

  public SecurityContext(SecuritySettings settings) {
    this(settings, new TrustedHosts());
  }

  public SecurityContext(SecuritySettings settings, TrustedHosts hosts) {
    this.hosts = hosts;
    this.state = State.of(settings, settings.tls().map(Tls::new));
  }

  /** Returns whether the change affects links. Must not be called on an event loop. */
  public synchronized boolean configure(SecuritySettings next) {
    State now = state;
    if (next.equals(now.settings)) {
      return false;
    }
    if (now.secrets.isEmpty() && !next.secrets().isEmpty()) {
      SealWarmup.run();
    }
    boolean sameTls = next.tls().equals(now.settings.tls());
    state = State.of(next, sameTls ? now.tls : next.tls().map(Tls::new));
    return !sameTls
        || !next.secrets().equals(now.settings.secrets())
        || next.allowPlain() != now.settings.allowPlain();
  }

  public SecuritySettings settings() {
    return state.settings;
  }

  public TrustedHosts hosts() {
    return hosts;
  }

  /** The secrets of the cluster, maybe none. */
  public Secrets secrets() {
    return state.secrets;
  }

  /**
   * The handler for a connection whose first byte is {@link Tls#FIRST_BYTE}. If TLS is off, it
   * tells the other side so.
   *
   * @param http whether it came to {@code http_port}
   */
  public ChannelHandler acceptTls(Channel connection, boolean http) {
    Optional<Tls> tls = state.tls;
    if (tls.isEmpty()) {
      return new NoTls();
    }
    SslHandler handler = tls.get().accepting(connection, http);
    handler
        .handshakeFuture()
        .addListener(done -> {
          if (done.isSuccess()) {
            usage.connected(connection);
          }
        });
    return handler;
  }

  public CertificateUsage certificateUsage() {
    return usage;
  }

  /** Empty if TLS is off. */
  public Optional<Tls> tls() {
    return state.tls;
  }
}
