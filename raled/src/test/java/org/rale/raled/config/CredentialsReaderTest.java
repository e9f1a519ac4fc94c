package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raled.security.TestCertificates;
import org.rale.settings.ConfigProblem;

@Tag("slow")
class CredentialsReaderTest {
  @TempDir private Path directory;
  private TestCertificates certificates;

  @BeforeEach
  void make() {
    certificates = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1", "n2=10.0.0.2");
  }

  private static Loaded parse(String text) {
    return ConfigReader.parse("n.conf", text, Map.of());
  }

  private static String problems(String text) {
    return parse(text + "shared_secret = 0123456789abcdef\n").problems().stream()
        .map(ConfigProblem::render)
        .collect(Collectors.joining("\n"));
  }

  private void replace(String name, String by) throws IOException {
    Files.move(certificates.file(by), certificates.file(name), StandardCopyOption.REPLACE_EXISTING);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pkey -in n1.key -out new",
        "ec -in n1.key -out new",
        "pkey -in n1.key -text -out new",
      })
  void ecKeyIsAcceptedAsPkcs8AsSec1OrWithATextDump(String command) throws IOException {
    certificates.openssl(command);
    replace("n1.key", "new");
    Files.setPosixFilePermissions(
        certificates.file("n1.key"), PosixFilePermissions.fromString("rw-------"));
    assertThat(problems(certificates.config("n1"))).isEmpty();
  }

  @Test
  void rsaKeyInPkcs1FormatIsAccepted() throws IOException {
    certificates.openssl("genrsa -out new 2048");
    certificates.openssl("rsa -in new -out n1.key -traditional");
    assertThat(Files.readString(certificates.file("n1.key"))).contains("BEGIN RSA PRIVATE KEY");
    certificates.replace("n1", "127.0.0.1", "20200101", "20990101");
    assertThat(problems(certificates.config("n1"))).isEmpty();
  }

  @Test
  void encryptedKeyIsRefusedWithHintToDecryptIt() throws IOException {
    certificates.openssl("pkey -in n1.key -aes128 -passout pass:secret -out new");
    replace("n1.key", "new");
    assertThat(problems(certificates.config("n1")))
        .contains("has a passphrase, which is not supported. Remove it: openssl pkey -in ");
  }

  @Test
  void theKeyMustBeThatOfTheCertificate() throws IOException {
    replace("n1.key", "n2.key");
    assertThat(problems(certificates.config("n1"))).contains("this private key does not match ");
  }

  @Test
  void aCertificateOfAnotherAuthorityIsRefused() throws IOException {
    TestCertificates.make(directory.resolve("other"), "n1=127.0.0.1");
    Files.copy(
        directory.resolve("other/ca.crt"),
        certificates.file("ca.crt"),
        StandardCopyOption.REPLACE_EXISTING);
    assertThat(problems(certificates.config("n1")))
        .contains("error: this certificate was not issued by any CA in ");
  }

  @Test
  void clientCertificateIsRefusedAsNodeCertificate() {
    certificates.user("anna");
    assertThat(problems(certificates.config("anna")))
        .contains("this certificate is not valid for a node");
  }

  @Test
  void warnsIfTheCertificateDoesNotNameNodeIp() {
    assertThat(problems(certificates.config("n2") + "node_ip = 10.0.0.2\nrequire_auth = on\n"))
        .doesNotContain("does not name");
    assertThat(problems(certificates.config("n2") + "node_ip = 10.0.0.3\nrequire_auth = on\n"))
        .contains("warning: the certificate does not name 10.0.0.3, the address at which");
  }

  @ParameterizedTest
  @CsvSource({
    "20200101, 20200301, the certificate of this node expired on 2020-03-01T00:00:00Z",
    "20990101, 20990301, the certificate is not valid until 2099-01-01T00:00:00Z",
  })
  void certificateOutsideItsValidityIsUsedWithAWarning(String from, String to, String warning)
      throws IOException {
    certificates.replace("n1", "127.0.0.1", from, to);
    assertThat(parse(certificates.config("n1")).errors()).isEmpty();
    assertThat(problems(certificates.config("n1"))).contains("warning: " + warning);
  }

  @Test
  void missingTlsFileIsReported() {
    assertThat(
            problems("enable_tls = on\ntls_cert_file = /a\ntls_key_file = /b\ntls_ca_file = /c\n"))
        .contains("file /b does not exist");
  }

  @Test
  void reloadReportsChangedCertificates() throws IOException {
    NodeConfig old = parse(certificates.config("n1")).config().orElseThrow();
    certificates.replace("n1", "127.0.0.1", "20200101", "20990101");
    NodeConfig next = parse(certificates.config("n1")).config().orElseThrow();
    assertThat(Reload.between(old, next).changed())
        .singleElement()
        .asString()
        .startsWith("certificates: CN=n1, valid until ");
    assertThat(Reload.between(next, next).changed()).isEmpty();
  }
}
