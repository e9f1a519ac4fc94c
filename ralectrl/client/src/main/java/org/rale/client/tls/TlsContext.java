package org.rale.client.tls;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigProblem;
import org.rale.settings.PemFile;
import org.rale.settings.PrivateFile;
import org.rale.tls.Authorities;
import org.rale.tls.Certificates;
import org.rale.tls.JoinToken;
import org.rale.tls.OwnCertificate;

/** The trusted CAs and the client certificate, which all TLS connections of this program share. */
public final class TlsContext {
  static {
    Authorities.allowLongChains();
  }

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
      Authorities authorities =
          new Authorities(trusted == null ? trustedByJava() : certificates(trusted));
      SSLContext context = SSLContext.getInstance("TLS");
      KeyManager[] own = certificate == null ? null : own(certificate, files.key(), authorities);
      String source = trusted == null ? "Java's default trust store" : trusted.toString();
      context.init(own, new TrustManager[] {new ServerCheck(authorities, source)}, null);
      return new TlsContext(context);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support TLS", e);
    }
  }

  /** Returns a context without a client certificate that trusts only the token's authority. */
  public static TlsContext pinnedBy(JoinToken token) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new PinnedCheck(token)}, null);
      return new TlsContext(context);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support TLS", e);
    }
  }

  /**
   * Wraps a connected socket in TLS, without starting the handshake.
   *
   * @param host the name or address that the server's certificate must match
   */
  public TlsChannel wrap(SocketChannel channel, String host, int port) {
    SSLEngine engine = context.createSSLEngine(host, port);
    engine.setUseClientMode(true);
    return new TlsChannel(channel, engine);
  }

  private static List<X509Certificate> trustedByJava() throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    return List.of(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers());
  }

  private static KeyManager[] own(Path certificate, @Nullable Path keyFile, Authorities authorities)
      throws Failure {
    List<X509Certificate> found = certificates(certificate);
    Path keyPath = keyFile == null ? certificate : keyFile;
    PrivateKey key = key(keyPath);
    List<X509Certificate> chain =
        Certificates.ownFirst(found, key)
            .orElseThrow(() ->
                unusable(
                    keyPath,
                    "The private key does not match the certificate in " + certificate + "."));
    // The cluster may trust other authorities than this client does, so a chain is sent whole.
    return new KeyManager[] {
      new OwnCertificate(
          chain.size() > 1 ? chain : authorities.chainToSend(chain, Instant.now()), key)
    };
  }

  /**
   * Reads the certificates of a PEM file.
   *
   * @throws Failure if it has none
   */
  public static List<X509Certificate> certificates(Path file) throws Failure {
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
            "other users can read or write %s, which contains a private key".formatted(file),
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
    List<ConfigProblem> problems = new ArrayList<>();
    Optional<PemFile> pem = PemFile.read(file, "Correct the path, or create the file.", problems);
    if (pem.isEmpty()) {
      ConfigProblem problem = problems.getFirst();
      throw Failure.of(
          ExitCode.USAGE,
          ErrorCode.BAD_REQUEST,
          "cannot use " + file + " for TLS",
          List.of(problem.message()),
          problem.hint() == null && !Files.isReadable(file)
              ? "Run this as root, or as another user who can read the file."
              : problem.hint());
    }
    return pem.get();
  }

  private static Failure unusable(Path file, @Nullable String reason) {
    return Failure.of(
        ExitCode.USAGE,
        ErrorCode.BAD_REQUEST,
        "cannot use " + file + " for TLS",
        reason == null ? List.of() : List.of(reason),
        null);
  }
}
