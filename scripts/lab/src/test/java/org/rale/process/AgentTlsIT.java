package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.store.StoreChannel;
import org.rale.request.Request;
import org.rale.request.Response;

/** rale-pg accepts the certificates that openssl accepts, and its errors name its own settings. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Isolated("a wrong password is hashed anew each time, which must fit into rale-pg's timeout")
@Tag("release")
class AgentTlsIT {
  private static final String AUTHORITY = "basicConstraints=critical,CA:TRUE";
  private static final String NAMES = "subjectAltName=IP:127.0.0.1,DNS:localhost.";

  @TempDir static Path home;

  @BeforeAll
  static void issue() throws Exception {
    issue("ca", "", AUTHORITY);
    for (int level = 1; level <= 11; level++) {
      issue("m" + level, level == 1 ? "ca" : "m" + (level - 1), AUTHORITY);
    }
    openssl("genrsa -traditional -out rsa.key 2048");
    openssl("genpkey -algorithm ed25519 -out ed.key");
    openssl("ecparam -genkey -name secp384r1 -out sec1.key");
    for (String name : List.of("rsa", "ed", "sec1", "leaf")) {
      issue(name, "m2", NAMES);
    }
    issue("deep", "m11", NAMES + " -addext extendedKeyUsage=serverAuth");
    issue("other", "", AUTHORITY);
    issue("alone", "", NAMES);
    issue("node1", "ca", NAMES);
  }

  @ParameterizedTest
  @CsvSource({
    "rsa, rsa m2 m1, ca",
    "ed, m1 ed m2 ca, ca",
    "sec1, sec1 m2 m1 ca, m2",
    "leaf, ca m1 m2 leaf, m1",
    "leaf, leaf, ca m1 m2",
    "leaf, leaf other m2 m2 m1, other ca",
    "deep, deep m11 m10 m9 m8 m7 m6 m5 m4 m3 m2 m1, ca",
    "alone, alone, alone",
    "leaf, leaf, leaf",
  })
  void connectsWithCertificateChainsOfAnyOrderDepthAndTrustAnchor(
      String name, String chain, String trusted) throws Exception {
    TlsFiles files = new TlsFiles(join(trusted), join(chain), home.resolve(name + ".key"));
    try (Daemon node = new Daemon(Files.createTempDirectory(home, "d"), 1).tls(home)) {
      node.set("tls_ca_file", files.authorities().toString())
          .set("tls_cert_file", files.certificate().toString())
          .set("tls_key_file", files.key().toString())
          .start();
      StoreSettings settings =
          new StoreSettings(List.of("localhost:" + node.dstorePort), files, null);
      try (StoreChannel channel = new StoreChannel(settings, warning -> {})) {
        assertThat(patiently(() -> ping(channel))).isEqualTo(new Response.Pong().toString());
      }
    }
  }

  @Test
  void tlsAndLoginErrorsNameTheSettingOrFileToFix() throws Exception {
    openssl("x509 -in ca.crt -outform DER -out ca.der");
    openssl("pkcs12 -export -in node1.crt -inkey node1.key -passout pass:secret -out node1.p12");
    Files.writeString(home.resolve("ca.utf16"), Files.readString(home.resolve("ca.crt")), UTF_16);
    Files.writeString(home.resolve("right"), "bob:no:line-end");
    Files.writeString(home.resolve("wrong"), "bob:guess");
    for (String secret : List.of("node1.p12", "right", "wrong")) {
      Files.setPosixFilePermissions(
          home.resolve(secret), PosixFilePermissions.fromString("rw-------"));
    }
    try (Daemon node = new Daemon(Files.createTempDirectory(home, "d"), 1).tls(home)) {
      node.set("require_auth", "true").fastHashes().start();
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      assertThat(node.ask("USER ADD bob no:line-end admin")).startsWith("OK");

      assertThat(status(node, "ca=ca.crt", "login=right")).startsWith("cluster main");
      assertThat(status(node, "ca=ca.utf16", "login=right"))
          .contains(home.resolve("ca.utf16").toString(), "iconv -f UTF-16");
      assertThat(status(node, "ca=ca.crt", "login=wrong")).contains("correct rale_login_file");
      assertThat(status(node, "ca=ca.crt"))
          .contains("Set rale_login_file")
          .doesNotContain("ralectrl");
      assertThat(status(node)).contains("set rale_ca_file").doesNotContain("ralectrl");
      assertThat(status(node, "ca=other.crt")).contains("certificate is refused", "rale_ca_file");
      assertThat(status(node, "ca=ca.der"))
          .contains(home.resolve("ca.der").toString(), "openssl x509 -inform DER -in FILE");
      assertThat(status(node, "ca=ca.crt", "cert=node1.p12"))
          .contains(home.resolve("node1.p12").toString(), "openssl pkcs12 -nodes -in FILE");
    }
    try (Daemon plain = new Daemon(Files.createTempDirectory(home, "d"), 1).start()) {
      assertThat(status(plain, "ca=ca.crt"))
          .contains("does not speak TLS", "leave out rale_ca_file");
    }
  }

  private static String ping(StoreChannel channel) {
    try {
      return channel.ask(new Request.Ping()).toString();
    } catch (Failure e) {
      return e.text();
    }
  }

  /**
   * @param files each {@code KIND=FILE}, for the setting rale_KIND_file
   */
  private static String status(Daemon node, String... files) throws Exception {
    StringBuilder settings = new StringBuilder("rale = 127.0.0.1:" + node.dstorePort);
    for (String file : files) {
      settings.append("\nrale_").append(file.replace("=", "_file = " + home + "/"));
    }
    return patiently(() -> {
      Cli.Ended ended = RalePg.start(home, settings.toString(), "", "status").end();
      return ended.out() + ended.err();
    });
  }

  /** On a busy machine, a handshake or a login may take longer than rale-pg waits. */
  private static String patiently(Callable<String> attempt) {
    String[] result = {""};
    Until.holds(
        "raled answers in time",
        () -> {
          result[0] = attempt.call();
          return !result[0].contains("in time") && !result[0].contains("timed out");
        });
    return result[0];
  }

  private static void issue(String name, String issuer, String extension) throws Exception {
    boolean hasKey = Files.exists(home.resolve(name + ".key"));
    openssl(
        "req -x509 -config /dev/null -days 90 -subj /CN=%1$s %2$s %1$s.key -out %1$s.crt -addext %3$s"
                .formatted(
                    name,
                    hasKey ? "-key" : "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout",
                    extension)
            + (issuer.isEmpty() ? "" : " -CA %1$s.crt -CAkey %1$s.key".formatted(issuer)));
  }

  private static Path join(String names) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String name : names.split(" ")) {
      text.append(Files.readString(home.resolve(name + ".crt")));
    }
    return Files.writeString(Files.createTempFile(home, "joined", ".crt"), text);
  }

  private static void openssl(String words) throws Exception {
    Process process =
        new ProcessBuilder(("openssl " + words).split(" "))
            .directory(home.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }
}
