package org.rale.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Checks the certificate of the peer in a handshake. It replaces the JDK's check, which refuses
 * host names with an underscore and some valid chains.
 */
public class ChainCheck extends X509ExtendedTrustManager {
  /** Thrown if a server's certificate is for another host. */
  public static final class OtherHostException extends CertificateException {
    OtherHostException(String host) {
      super("it does not name " + host);
    }
  }

  /** Thrown if the extended key usage of a certificate does not allow what it is used for. */
  public static final class OtherPurposeException extends CertificateException {
    OtherPurposeException(String lacking) {
      super("its extended key usage lacks " + lacking);
    }
  }

  private final Authorities authorities;

  public ChainCheck(Authorities authorities) {
    this.authorities = authorities;
  }

  /**
   * Checks the certificate of a server.
   *
   * @param host the name or address that was dialled; null to check no name
   */
  protected void checkServer(X509Certificate[] chain, @Nullable String host)
      throws CertificateException {
    authorities.verify(List.of(chain), Instant.now());
    if (!Certificates.isForServers(chain[0])) {
      throw new OtherPurposeException("serverAuth");
    }
    if (host != null && !Certificates.names(chain[0], host)) {
      throw new OtherHostException(host);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkServer(chain, engine.getPeerHost());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkServer(chain, String.valueOf(((SSLSocket) socket).getHandshakeSession().getPeerHost()));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("the name of the server is unknown");
  }

  /**
   * A node also presents its certificate on outgoing connections, even if it is only for servers.
   */
  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    authorities.verify(List.of(chain), Instant.now());
    if (!Certificates.isForClients(chain[0]) && !Certificates.isForServers(chain[0])) {
      throw new OtherPurposeException("clientAuth");
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    X509Certificate[] trusted = authorities.toArray();
    // A certificate that a rotation has kept has a retired issuer. Some clients would withhold it.
    boolean hasKept = Stream.of(trusted).map(Certificates::isAuthority).distinct().count() > 1;
    return hasKept ? new X509Certificate[0] : trusted;
  }
}
