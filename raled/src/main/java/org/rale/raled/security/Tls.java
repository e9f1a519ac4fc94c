package org.rale.raled.security;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.AttributeKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.rale.raled.limits.HandshakeThread;
import org.rale.tls.Authorities;
import org.rale.tls.ChainCheck;
import org.rale.tls.OwnCertificate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** TLS 1.2 and 1.3 with one set of credentials, for both directions. */
public final class Tls {
  private static final Logger log = LoggerFactory.getLogger(Tls.class);

  /** The first byte of a TLS connection. */
  public static final byte FIRST_BYTE = 0x16;

  /**
   * How long a handshake may take, in milliseconds. An overloaded machine needs many seconds, and
   * starting again would only add to its load.
   */
  public static final int HANDSHAKE_MS = 30_000;

  /** Saves checking the same signatures for each STATUS. */
  private static final AttributeKey<Tls> TRUSTED_BY = AttributeKey.valueOf(Tls.class, "trustedBy");

  private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};
  private static final int MAX_SESSIONS = 1_000;

  static {
    // Otherwise a client of TLS 1.2 could ask for one handshake after the other.
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    // The JDK aborts the handshake if the client names a host with an underscore or a final dot. A
    // node has only one certificate, so it needs no server name.
    System.setProperty("jdk.tls.server.disableExtensions", "server_name");
    Authorities.allowLongChains();
  }

  private final TlsCredentials credentials;
  private final Authorities authorities;
  private final SslContext forText;
  private final SslContext forHttp;
  private final SslContext dialling;

  Tls(TlsCredentials credentials) {
    this.credentials = credentials;
    this.authorities = new Authorities(credentials.authorities());
    try {
      ChainCheck trust = new ChainCheck(authorities);
      OwnCertificate own = new OwnCertificate(credentials.chain(), credentials.key());
      SslContextBuilder server =
          SslContextBuilder.forServer(own)
              .sslProvider(SslProvider.JDK)
              .protocols(VERSIONS)
              .trustManager(trust)
              .clientAuth(ClientAuth.OPTIONAL)
              .sessionCacheSize(MAX_SESSIONS);
      this.forText = server.build();
      this.forHttp =
          server
              .applicationProtocolConfig(
                  new ApplicationProtocolConfig(
                      Protocol.ALPN,
                      SelectorFailureBehavior.NO_ADVERTISE,
                      SelectedListenerFailureBehavior.ACCEPT,
                      // Programs that speak both, such as browsers, don't mean gRPC.
                      ApplicationProtocolNames.HTTP_1_1,
                      ApplicationProtocolNames.HTTP_2))
              .build();
      this.dialling =
          SslContextBuilder.forClient()
              .sslProvider(SslProvider.JDK)
              .protocols(VERSIONS)
              .trustManager(trust)
              .keyManager(own)
              .build();
    } catch (SSLException e) {
      throw new IllegalStateException("the JDK rejected credentials that had been checked", e);
    }
    warmUp();
  }

  /**
   * Runs one handshake in memory. The first handshake of a process loads hundreds of classes, and
   * heartbeats must not wait for that.
   */
  private void warmUp() {
    SslHandler client = dialling.newHandler(ByteBufAllocator.DEFAULT);
    EmbeddedChannel one = new EmbeddedChannel(client);
    EmbeddedChannel other = new EmbeddedChannel(forText.newHandler(ByteBufAllocator.DEFAULT));
    try {
      boolean any = true;
      while (any) {
        any = pass(one, other);
        any |= pass(other, one);
      }
      log.debug("TLS warm-up succeeded: {}", client.handshakeFuture().isSuccess());
    } catch (Exception e) {
      // An expired certificate, for example. The configuration has warned of it.
      log.debug("the TLS warm-up ended early", e);
    } finally {
      one.finishAndReleaseAll();
      other.finishAndReleaseAll();
    }
  }

  /** Returns whether any bytes were passed. */
  private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
    boolean any = false;
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      any = true;
      to.writeInbound(bytes);
    }
    return any;
  }

  public TlsCredentials credentials() {
    return credentials;
  }

  /** See {@link SecurityContext#acceptTls}. */
  SslHandler accepting(Channel connection, boolean http) {
    return new InboundTls(
        (http ? forHttp : forText).newEngine(connection.alloc()),
        HandshakeThread.executor(connection));
  }

  /**
   * The handler for a connection that this node opens.
   *
   * @param host the name or address that the server's certificate must name
   */
  public ChannelHandler dialling(ByteBufAllocator allocator, String host, int port) {
    SslHandler handler = dialling.newHandler(allocator, withoutScope(host), port);
    handler.setHandshakeTimeoutMillis(HANDSHAKE_MS);
    return handler;
  }

  /** No certificate names the interface of a link-local address. */
  private static String withoutScope(String host) {
    int scope = host.indexOf('%');
    return scope < 0 ? host : host.substring(0, scope);
  }

  public static boolean isUsedOn(Channel connection) {
    return connection.pipeline().get(SslHandler.class) != null;
  }

  /** The certificate that the other side has presented. Its authority was trusted at that time. */
  public static Optional<X509Certificate> certificate(Channel connection) {
    return chain(connection).stream().findFirst();
  }

  /** The certificate that this node has presented on a connection. */
  public static Optional<Certificate> ownCertificate(Channel connection) {
    return Optional.ofNullable(connection.pipeline().get(SslHandler.class))
        .map(handler -> handler.engine().getSession().getLocalCertificates())
        .map(chain -> chain[0]);
  }

  private static List<X509Certificate> chain(Channel connection) {
    SslHandler handler = connection.pipeline().get(SslHandler.class);
    if (handler == null) {
      return List.of();
    }
    try {
      return Arrays.stream(handler.engine().getSession().getPeerCertificates())
          .map(X509Certificate.class::cast)
          .toList();
    } catch (SSLPeerUnverifiedException _) {
      return List.of();
    }
  }

  /**
   * Whether the {@link #certificate} of a connection, which may be older than these credentials,
   * comes from one of their authorities. Expiry since the handshake is ignored.
   */
  public boolean trusts(Channel connection) {
    if (connection.attr(TRUSTED_BY).get() == this) {
      return true;
    }
    List<X509Certificate> shown = chain(connection);
    boolean trusted = !shown.isEmpty() && authorities.path(shown, Instant.now()).isPresent();
    if (trusted) {
      connection.attr(TRUSTED_BY).set(this);
    }
    return trusted;
  }
}
