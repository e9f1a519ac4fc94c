package org.rale.ralectrl.tls;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.settings.BadValueException;
import org.rale.settings.EditorText;
import org.rale.settings.PemFile;
import org.rale.settings.PrivateFile;
import org.rale.settings.Problem;

/** What all TLS connections of this program have in common: whom they trust, and who it is. */
public final class TlsContext {
  private final SSLContext context;

  private TlsContext(SSLContext context) {
    this.context = context;
  }

  /**
   * Reads the files.
   *
   * @throws Failure if one can't be used
   */
  public static TlsContext of(TlsFiles files) throws Failure {
    Path trusted = files.authorities();
    Path certificate = files.certificate();
    try {
      X509ExtendedTrustManager authorities = authorities(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      KeyManager[] own = certificate == null ? null : own(certificate, files.key());
      String source = trusted == null ? "the certificates that Java trusts" : trusted.toString();
      context.init(own, new TrustManager[] {new ServerCheck(authorities, source)}, null);
      return new TlsContext(context);
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("this Java can't do TLS", e);
    }
  }

  /**
   * Returns a channel that encrypts what passes through the connected one. Its handshake has not
   * begun.
   *
   * @param host the name or address that the server's certificate must be for
   */
  public TlsChannel wrap(SocketChannel channel, String host, int port) {
    SSLEngine engine = context.createSSLEngine(host, port);
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return new TlsChannel(channel, engine);
  }

  private static X509ExtendedTrustManager authorities(@Nullable Path file)
      throws Failure, GeneralSecurityException, IOException {
    KeyStore store = null;
    if (file != null) {
      store = emptyStore();
      int number = 0;
      for (Certificate each : certificates(file)) {
        store.setCertificateEntry("ca" + number++, each);
      }
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }

  private static KeyManager[] own(Path certificate, @Nullable Path keyFile) throws Failure {
    List<X509Certificate> chain = certificates(certificate);
    return new KeyManager[] {
      new OwnCertificate(chain, key(keyFile == null ? certificate : keyFile))
    };
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  private static List<X509Certificate> certificates(Path file) throws Failure {
    try {
      return pem(file).certificates();
    } catch (BadValueException e) {
      throw unusable(file, e.reason());
    }
  }

  private static PrivateKey key(Path file) throws Failure {
    try {
      PrivateKey key = pem(file).key();
      String remedy = PrivateFile.remedy(file).orElse(null);
      if (remedy != null) {
        throw Failure.usage(
            "other users can read or write %s, which holds a private key".formatted(file),
            "Run: " + remedy);
      }
      return key;
    } catch (BadValueException e) {
      throw unusable(file, e.reason());
    } catch (IOException e) {
      throw unusable(file, e.getMessage());
    }
  }

  private static PemFile pem(Path file) throws Failure {
    List<Problem> problems = new ArrayList<>();
    String text = EditorText.read(file, problems).orElse("");
    if (!problems.isEmpty()) {
      throw unusable(file, problems.get(0).message());
    }
    return new PemFile(file, text);
  }

  private static Failure unusable(Path file, @Nullable String reason) {
    return Failure.of(
        ExitCode.USAGE,
        ErrorCode.BAD_REQUEST,
        "TLS can't use " + file,
        reason == null ? List.of() : List.of(reason),
        null);
  }
}
