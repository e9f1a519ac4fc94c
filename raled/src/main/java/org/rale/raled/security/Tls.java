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
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.rale.raled.clients.HandshakeThread;
import org.rale.raled.config.TlsCredentials;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** TLS 1.2 and 1.3 with one set of credentials, for both directions. */
public final class Tls {
  private static final Logger log = LoggerFactory.getLogger(Tls.class);

  /** How a connection that speaks TLS begins. */
  public static final byte FIRST_BYTE = 0x16;

  /** How long a handshake may take, in milliseconds. */
  public static final int HANDSHAKE_MS = 5_000;

  /** Saves checking the same signatures for each STATUS. */
  private static final AttributeKey<Tls> TRUSTED_BY = AttributeKey.valueOf(Tls.class, "trustedBy");

  private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};
  private static final int MAX_SESSIONS = 1_000;

  static {
    // Otherwise a client of TLS 1.2 could ask for one handshake after the other.
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
  }

  private final TlsCredentials credentials;
  private final SslContext forText;
  private final SslContext forHttp;
  private final SslContext dialling;

  Tls(TlsCredentials credentials) {
    this.credentials = credentials;
    try {
      X509ExtendedTrustManager trust = new PeerTrust(trustIn(credentials.authorities()));
      KeyManagerFactory own = keyOf(credentials);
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
      throw new IllegalStateException("checked credentials were not taken", e);
    }
    rehearse();
  }

  /**
   * Shakes hands with itself in memory. The first handshake of a process loads hundreds of classes,
   * and heartbeats must not wait for that.
   */
  private void rehearse() {
    SslHandler client = dialling.newHandler(ByteBufAllocator.DEFAULT);
    SSLParameters parameters = client.engine().getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("");
    client.engine().setSSLParameters(parameters);
    EmbeddedChannel one = new EmbeddedChannel(client);
    EmbeddedChannel other = new EmbeddedChannel(forText.newHandler(ByteBufAllocator.DEFAULT));
    try {
      boolean any = true;
      while (any) {
        any = pass(one, other);
        any |= pass(other, one);
      }
      log.debug("TLS is rehearsed: {}", client.handshakeFuture().isSuccess());
    } catch (Exception e) {
      // An expired certificate, for example. The configuration has warned of it.
      log.debug("the rehearsal of TLS ended early", e);
    } finally {
      one.finishAndReleaseAll();
      other.finishAndReleaseAll();
    }
  }

  /** Returns whether there was anything. */
  private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
    boolean any = false;
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      any = true;
      to.writeInbound(bytes);
    }
    return any;
  }

  private static KeyManagerFactory keyOf(TlsCredentials credentials) {
    try {
      KeyStore store = emptyStore();
      char[] password = new char[0];
      store.setKeyEntry(
          "own", credentials.key(), password, credentials.chain().toArray(X509Certificate[]::new));
      KeyManagerFactory factory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(store, password);
      return factory;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("an empty store in memory takes a key", e);
    }
  }

  private static X509ExtendedTrustManager trustIn(List<X509Certificate> authorities) {
    try {
      KeyStore store = emptyStore();
      for (X509Certificate authority : authorities) {
        store.setCertificateEntry(Integer.toString(store.size()), authority);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("an empty store in memory takes certificates", e);
    }
  }

  /** In the older form: the newer one takes 50 ms to encrypt a key. */
  private static KeyStore emptyStore() throws GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    try {
      store.load(null, null);
    } catch (IOException e) {
      throw new IllegalStateException("nothing is read", e);
    }
    return store;
  }

  public TlsCredentials credentials() {
    return credentials;
  }

  /** See {@link Protection#acceptTls}. */
  SslHandler accepting(Channel connection, boolean http) {
    return new StrangersTls(
        (http ? forHttp : forText).newEngine(connection.alloc()),
        HandshakeThread.executor(connection));
  }

  /**
   * The handler for a connection that this node opens.
   *
   * @param host the name or address that the other one's certificate must have
   */
  public ChannelHandler dialling(ByteBufAllocator allocator, String host, int port) {
    SslHandler handler = dialling.newHandler(allocator, withoutScope(host), port);
    SSLParameters parameters = handler.engine().getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    handler.engine().setSSLParameters(parameters);
    handler.setHandshakeTimeoutMillis(HANDSHAKE_MS);
    return handler;
  }

  /**
   * Speaks TLS on a connected socket, which is closed with the returned one.
   *
   * @param host see {@link #dialling}
   */
  public Socket dial(Socket connected, String host) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            ((JdkSslContext) dialling)
                .context()
                .getSocketFactory()
                .createSocket(
                    connected, withoutScope(host), connected.getPort(), /* autoClose= */ true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(VERSIONS);
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.setSoTimeout(HANDSHAKE_MS);
    socket.startHandshake();
    return socket;
  }

  /** No certificate names the interface of a link-local address. */
  private static String withoutScope(String host) {
    int scope = host.indexOf('%');
    return scope < 0 ? host : host.substring(0, scope);
  }

  public static boolean isUsedOn(Channel connection) {
    return connection.pipeline().get(SslHandler.class) != null;
  }

  /**
   * The certificate that the other side has shown. It came from an authority that counted here at
   * that time.
   */
  public static Optional<X509Certificate> certificate(Channel connection) {
    return chain(connection).stream().findFirst();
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
    } catch (SSLPeerUnverifiedException e) {
      return List.of();
    }
  }

  /**
   * Whether the {@link #certificate} of a connection, which may be older than these credentials,
   * comes from one of their authorities. That it has expired meanwhile does not count.
   */
  public boolean trusts(Channel connection) {
    if (connection.attr(TRUSTED_BY).get() == this) {
      return true;
    }
    boolean trusted =
        chain(connection).stream()
            .anyMatch(
                shown ->
                    credentials.authorities().stream()
                        .anyMatch(authority -> comesFrom(authority, shown)));
    if (trusted) {
      connection.attr(TRUSTED_BY).set(this);
    }
    return trusted;
  }

  private static boolean comesFrom(X509Certificate authority, X509Certificate shown) {
    if (shown.equals(authority)) {
      return true;
    }
    if (!shown.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
      return false;
    }
    try {
      shown.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
