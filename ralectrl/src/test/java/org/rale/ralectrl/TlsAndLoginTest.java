package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where ralectrl finds its TLS files and login, and how it reports their failures. */
@Tag("slow")
class TlsAndLoginTest {
  private static final String PONG = "{\"status\":\"ok\",\"message\":\"PONG\"}";
  private static final Path FILES = Path.of("src/test/resources/tls");
  private static final String CA = FILES.resolve("ca.pem").toString();
  private static final char[] PASSWORD = "secret".toCharArray();

  @TempDir Path directory;

  /** A server with the certificate of that file, which trusts clients of ca.pem. */
  private static FakeServer tls(String certificate, FakeServer.Conduct conduct)
      throws IOException, GeneralSecurityException {
    KeyStore own = KeyStore.getInstance("PKCS12");
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    try (InputStream store = Files.newInputStream(FILES.resolve(certificate + ".p12"));
        InputStream authority = Files.newInputStream(Path.of(CA))) {
      own.load(store, PASSWORD);
      trusted.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(authority));
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(own, PASSWORD);
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return FakeServer.tls(context, conduct);
  }

  @Test
  void getReceivesOneMegabyteValueOverTls() throws Exception {
    String value = "x".repeat(1 << 20);
    try (FakeServer server =
        tls(
            "server",
            FakeServer.replying(
                "{\"status\":\"ok\",\"value\":\"%s\",\"revision\":1,\"created_revision\":1,\"version\":1}"
                    .formatted(value)))) {
      new Program()
          .run("GET", "k", "--server", server.address(), "--tls-ca-file", CA)
          .printed(value + "\n");
    }
  }

  @Test
  void putSendsOneMegabyteValueOverTls() throws Exception {
    try (FakeServer server =
        tls(
            "server",
            FakeServer.replying(
                "{\"status\":\"ok\",\"revision\":1,\"created_revision\":1,\"version\":1}"))) {
      byte[] value = "y".repeat(1 << 20).getBytes(StandardCharsets.US_ASCII);
      new Program()
          .reading(value)
          .run("PUT", "k", "-", "--server", server.address(), "--tls-ca-file", CA)
          .printed("OK\n");
      assertThat(server.requests().get(1)).contains("y".repeat(1 << 20));
    }
  }

  @ParameterizedTest
  @CsvSource({"client.pem,client-pkcs8.key", "client.pem,client-sec1.key", "client-rsa.pem,"})
  void clientCertificateWorksWithPkcs8Sec1OrBundledRsaKey(String certificate, String key)
      throws Exception {
    FakeServer.Conduct naming =
        peer -> {
          peer.read();
          peer.write(
              "{\"status\":\"error\",\"code\":\"INTERNAL\",\"message\":\"%s\"}\n"
                  .formatted(peer.certified()));
        };
    try (FakeServer server = tls("server", naming)) {
      Program program =
          new Program()
              .with("RALE_TLS_CA_FILE", CA)
              .with("RALE_TLS_CERT_FILE", copy(certificate, "rw-------"));
      if (key != null) {
        program.with("RALE_TLS_KEY_FILE", copy(key, "rw-------"));
      }
      program.run("PING", "-s", server.address()).failed(1, "ralectrl: error: CN=app\n");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "elsewhere|the server's certificate does not match 127.0.0.1: it is valid for node9,"
            + " 10.9.9.9",
        "expired|the certificate \"CN=node1\" expired at 2021-01-01T00:00:00Z",
        "future|the certificate \"CN=node1\" is not valid until 2110-01-01T00:00:00Z, but this"
            + " machine's clock shows",
        "of-a-client|the certificate \"CN=app\" is not a server certificate"
      })
  void certificateNotValidForTheServerIsRefused(String certificate, String why) throws Exception {
    try (FakeServer server = tls(certificate, FakeServer.replying(PONG))) {
      Program.Run run =
          new Program().run("PING", "-s", server.address(), "--tls-ca-file", CA, "-t", "3");
      assertThat(run.exit()).isEqualTo(3);
      assertThat(run.err()).contains(server.address() + ": " + why);
      assertThat(server.requests()).isEmpty();
    }
  }

  @Test
  void aCertificateOfAnUnknownCaIsRefused() throws Exception {
    try (FakeServer server = tls("server", FakeServer.replying(PONG))) {
      String other = FILES.resolve("another-ca.pem").toString();
      assertThat(new Program().run("PING", "-s", server.address(), "--tls-ca-file", other).err())
          .contains(
              "the certificate \"CN=node1\" was issued by \"CN=RALE test CA\", which is not in "
                  + other);
    }
  }

  @Test
  void loginIsNotSentToServerThatLacksTls() throws Exception {
    CountDownLatch closed = new CountDownLatch(1);
    FakeServer.Conduct plain =
        peer -> {
          try {
            peer.write("ERROR: what is this?\n");
            FakeServer.silent().serve(peer);
          } finally {
            closed.countDown();
          }
        };
    try (FakeServer server = FakeServer.tcp(plain)) {
      Program.Run run =
          new Program()
              .with("RALE_API_KEY", "app:secret")
              .run("PING", "-s", server.address(), "--tls-ca-file", CA, "-t", "3");
      assertThat(run.err()).contains("the server does not use TLS on this port", "TLS settings");
      closed.await();
      assertThat(server.requests()).noneMatch(line -> line.contains("secret"));
    }
  }

  @Test
  void certificatesAreNotBlamedForAnInternalErrorOfTheServer() throws IOException {
    FakeServer.Conduct aborting =
        peer -> {
          // The alert internal_error.
          peer.write("\25\3\3\0\2\2\120");
          FakeServer.silent().serve(peer);
        };
    try (FakeServer server = FakeServer.tcp(aborting)) {
      assertThat(new Program().run("PING", "-s", server.address(), "--tls-ca-file", CA).err())
          .contains("aborted the TLS handshake: internal_error", "see raled's log")
          .doesNotContain("certificates");
    }
  }

  @Test
  void stalledTlsHandshakeTimesOut() throws IOException {
    CountDownLatch over = new CountDownLatch(1);
    try (FakeServer server = FakeServer.tcp(peer -> await(over))) {
      assertThat(
              new Program()
                  .run("PING", "-s", server.address(), "--tls-ca-file", CA, "-t", "0.2")
                  .err())
          .contains("timed out during the TLS handshake");
    } finally {
      over.countDown();
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException("unexpected interrupt", e);
    }
  }

  @Test
  void loginFromKeyFileOrEnvironmentIsSentBeforeTheRequest() throws IOException {
    Path file = secretFile("app:one two\n", "rw-------");
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(PONG))) {
      new Program().run("PING", "-s", server.address(), "-k", "@" + file).printed("PONG\n");
      new Program()
          .with("RALE_API_KEY", "app:one two")
          .run("PING", "-s", server.address())
          .printed("PONG\n");
      String login = "{\"command\":\"AUTH\",\"user\":\"app\",\"password\":\"one two\",";
      assertThat(server.requests()).hasSize(4);
      assertThat(server.requests().get(0)).startsWith(login);
      assertThat(server.requests().get(2)).startsWith(login);
    }
  }

  @Test
  void aPasswordOnTheCommandLineIsUsedAndWarnedOf() throws IOException {
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(PONG))) {
      Program.Run run = new Program().run("PING", "-s", server.address(), "-k", "app:secret");
      assertThat(run.err())
          .isEqualTo(
              "ralectrl: warning: other users can see the password in --api-key; use @FILE or"
                  + " RALE_API_KEY instead\n");
      assertThat(run.out()).isEqualTo("PONG\n");
    }
  }

  @Test
  void aFileWithAPasswordThatOthersCanReadIsRefused() throws IOException {
    Path file = secretFile("app:secret", "rw-r--r--");
    Program.Run run = new Program().run("PING", "-s", FakeServer.closedAddress(), "-k", "@" + file);
    assertThat(run.exit()).isEqualTo(2);
    assertThat(run.err())
        .contains("other users can read or write " + file, "chmod 600 " + file)
        .doesNotContain("app:secret");
  }

  @Test
  void refusedLoginWarnsButTheRequestIsStillSent() throws IOException {
    FakeServer.Conduct refusing =
        peer -> {
          peer.read();
          peer.write(
              "{\"status\":\"error\",\"code\":\"FORBIDDEN\",\"message\":\"wrong password\"}\n");
          peer.read();
          peer.write(PONG + "\n");
        };
    try (FakeServer server = FakeServer.tcp(refusing)) {
      Program.Run run =
          new Program().with("RALE_API_KEY", "app:x").run("PING", "-s", server.address());
      assertThat(run.out()).isEqualTo("PONG\n");
      assertThat(run.err())
          .isEqualTo(
              "ralectrl: warning: %s refuses the login: wrong password\n"
                  .formatted(server.address()));
    }
  }

  @Test
  void userConfigurationFileSuppliesServerLoginAndTls() throws Exception {
    try (FakeServer server = tls("server", FakeServer.replying(PONG))) {
      Path home = directory.resolve("home");
      Path config = home.resolve(".config/rale");
      Files.createDirectories(config);
      Files.copy(Path.of(CA), config.resolve("ca.pem"));
      Path file = config.resolve("ralectrl.conf");
      Files.writeString(
          file,
          "server = %s\nTLS_CA_FILE = 'ca.pem' # beside this file\napi_key = app:secret\n"
              .formatted(server.address()));
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
      new Program().with("HOME", home.toString()).run("PING").printed("PONG\n");
      assertThat(server.requests()).hasSize(2);
      Files.writeString(file, "api_kee = x\n");
      new Program()
          .with("HOME", home.toString())
          .run("PING")
          .failed(
              2,
              """
              ralectrl: error: %s:1: unknown setting "api_kee"
              ralectrl: hint: Settings: server, api_key, enable_tls, tls_ca_file, tls_cert_file, tls_key_file.
              """
                  .formatted(file));
    }
  }

  @Test
  void tlsSettingsComeFromTheNodeConfiguration() throws Exception {
    try (FakeServer server = tls("server", FakeServer.replying(PONG));
        FakeServer plain = FakeServer.tcp(FakeServer.replying(PONG))) {
      Path config = directory.resolve(".config/rale/raled.conf");
      Files.createDirectories(config.getParent());
      String files = "tls_ca_file = %s\ntls_cert_file = none\ntls_key_file = none\n".formatted(CA);
      Files.writeString(config, "enable_tls = on\n" + files);
      Program atHome = new Program().with("HOME", directory.toString());
      atHome.run("PING", "-s", server.address()).printed("PONG\n");
      Files.writeString(config, files);
      atHome.run("PING", "-s", plain.address()).printed("PONG\n");
    }
  }

  @Test
  void missingOrInvalidCaFileIsReported() throws IOException {
    Path none = directory.resolve("none.pem");
    Path text = Files.writeString(directory.resolve("text.pem"), "hello");
    for (List<String> each :
        List.of(
            List.of(none.toString(), "no such file"),
            List.of(text.toString(), "contains no PEM certificate"))) {
      Program.Run run =
          new Program().run("PING", "-s", FakeServer.closedAddress(), "--tls-ca-file", each.get(0));
      assertThat(run.exit()).isEqualTo(2);
      assertThat(run.err()).contains("cannot use " + each.get(0) + " for TLS", each.get(1));
    }
  }

  @Test
  void pkcs12CertificateFileIsRefusedWithConversionHint() throws IOException {
    String file = FILES.resolve("server.p12").toString();
    Program.Run run =
        new Program().run("PING", "-s", FakeServer.closedAddress(), "--tls-cert-file", file);
    assertThat(run.exit()).isEqualTo(2);
    assertThat(run.err()).contains(file, "PKCS#12: openssl pkcs12 -nodes -in FILE");
  }

  @Test
  void worldReadablePrivateKeyFileIsRefused() throws IOException {
    String file = copy("client-rsa.pem", "rw-r--r--");
    Program.Run run =
        new Program().run("PING", "-s", FakeServer.closedAddress(), "--tls-cert-file", file);
    assertThat(run.exit()).isEqualTo(2);
    assertThat(run.err()).contains("other users can read or write " + file, "chmod 600 " + file);
  }

  /** Copies the file to set its permissions, which Git does not preserve. */
  private String copy(String name, String mode) throws IOException {
    Path file = Files.copy(FILES.resolve(name), directory.resolve(name));
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode)).toString();
  }

  private Path secretFile(String text, String mode) throws IOException {
    Path file = Files.writeString(directory.resolve("login"), text);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
  }
}
