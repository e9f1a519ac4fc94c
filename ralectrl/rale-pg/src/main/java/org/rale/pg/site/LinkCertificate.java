package org.rale.pg.site;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.postgresql.ssl.NonValidatingFactory;
import org.rale.agentkeys.Address;
import org.rale.pg.rules.model.SiteReply;

/**
 * Finds the certificates with which no {@link SiteLink} can log in. Channel binding uses the hash
 * function of the certificate's signature, and the driver takes that from a name such as
 * SHA256withRSA. The names RSASSA-PSS and Ed25519 have none.
 *
 * <p>A certificate that cannot be read is not judged: the login will show what is wrong.
 */
public final class LinkCertificate {

  public static final String REMEDY =
      "Give that server a certificate that is signed with ECDSA, or with RSA without PSS padding.";

  private static final int SSL_REQUEST_BYTES = 8;
  private static final int SSL_REQUEST = 80_877_103;

  private LinkCertificate() {}

  /** Returns the signature algorithm of a running server's certificate, if it is unusable. */
  public static Optional<String> unusableAt(Address server) {
    int timeoutMs = (int) SiteReply.TIMEOUT_MS;
    try (Socket plain = new Socket()) {
      plain.connect(new InetSocketAddress(server.host(), server.port()), timeoutMs);
      plain.setSoTimeout(timeoutMs);
      DataOutputStream request = new DataOutputStream(plain.getOutputStream());
      request.writeInt(SSL_REQUEST_BYTES);
      request.writeInt(SSL_REQUEST);
      if (plain.getInputStream().read() != 'S') {
        return Optional.empty();
      }
      try (SSLSocket tls =
          (SSLSocket)
              new NonValidatingFactory("")
                  .createSocket(plain, server.host(), server.port(), true)) {
        return unusable(tls.getSession().getPeerCertificates()[0]);
      }
    } catch (IOException | GeneralSecurityException e) {
      return Optional.empty();
    }
  }

  /** Returns the signature algorithm of the first certificate in a file, if it is unusable. */
  public static Optional<String> unusableIn(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return unusable(CertificateFactory.getInstance("X.509").generateCertificate(in));
    } catch (IOException | GeneralSecurityException e) {
      return Optional.empty();
    }
  }

  private static Optional<String> unusable(Certificate certificate) {
    return Optional.of(((X509Certificate) certificate).getSigAlgName())
        .filter(name -> !name.contains("with"));
  }
}
