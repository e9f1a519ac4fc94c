package org.rale.raled.security;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import org.rale.bytes.Bytes;

/**
 * Identifies a TLS connection by the certificates at both ends, as RFC 5929 does by the server's. A
 * man in the middle needs both private keys to make the two nodes compute the same value.
 */
public final class ChannelBinding {
  private ChannelBinding() {}

  /**
   * SHA-256 of the dialling side's certificate followed by the accepting side's. Call it on the
   * connection's event loop, after the handshake.
   *
   * @return 32 bytes, or none without two different keys and TLS 1.3: older versions allow key
   *     exchanges without forward secrecy
   */
  public static Bytes of(Channel connection) {
    Optional<? extends Certificate> other = Tls.certificate(connection);
    if (other.isEmpty()) {
      return Bytes.EMPTY;
    }
    SSLEngine engine = connection.pipeline().get(SslHandler.class).engine();
    Certificate[] own = engine.getSession().getLocalCertificates();
    if (own == null || !engine.getSession().getProtocol().equals("TLSv1.3")) {
      return Bytes.EMPTY;
    }
    if (own[0].getPublicKey().equals(other.get().getPublicKey())) {
      // One stolen key would do for both ends, also to lead a node's connection back to itself.
      return Bytes.EMPTY;
    }
    return engine.getUseClientMode() ? hash(own[0], other.get()) : hash(other.get(), own[0]);
  }

  private static Bytes hash(Certificate dialling, Certificate accepting) {
    try {
      MessageDigest both = MessageDigest.getInstance("SHA-256");
      both.update(dialling.getEncoded());
      return Bytes.wrap(both.digest(accepting.getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("could not hash a certificate from a TLS session", e);
    }
  }
}
