package org.rale.raled.config;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.security.TestCertificates;
import org.rale.raled.security.TlsCredentials;

@Tag("slow")
class CertificateRenewalTest {
  @TempDir private Path directory;
  private final CertificateRenewal renewal = new CertificateRenewal();
  private TestCertificates files;
  private NodeConfig config;

  @BeforeEach
  void start() throws Exception {
    files = TestCertificates.make(directory.resolve("old"), "n1=127.0.0.1", "next=127.0.0.1");
    Path link = Files.createSymbolicLink(directory.resolve("live"), directory.resolve("old"));
    String text = files.config("n1").replace(directory.resolve("old").toString(), link.toString());
    config = ConfigReader.parse("n.conf", text, Map.of()).config().orElseThrow();
    assertThat(settled(Instant.now()))
        .isEqualTo(poll(Instant.now()))
        .matches(result -> result.config().isEmpty());
  }

  private CertificateRenewal.Result poll(Instant now) {
    return renewal.poll(config, now);
  }

  /** Checks twice, because the first check after a change only detects it. */
  private CertificateRenewal.Result settled(Instant now) {
    assertThat(poll(now).config()).isEmpty();
    return poll(now);
  }

  private static TlsCredentials credentials(CertificateRenewal.Result result) {
    return result.config().orElseThrow().security().tls().orElseThrow();
  }

  @Test
  void newCertificateIsLoadedOnlyWithItsMatchingKey() throws Exception {
    Files.move(files.file("next.crt"), files.file("n1.crt"), REPLACE_EXISTING);
    CertificateRenewal.Result half = settled(Instant.now());
    assertThat(half.config()).isEmpty();
    assertThat(half.problems()).singleElement().asString().contains("private key does not match");
    assertThat(poll(Instant.now()).problems()).isEmpty();

    Files.move(files.file("next.key"), files.file("n1.key"), REPLACE_EXISTING);
    assertThat(credentials(settled(Instant.now()))).asString().startsWith("CN=next");
  }

  @Test
  void newCertificateIsLoadedWhenTheDirectorySymlinkIsRepointed() throws Exception {
    TestCertificates next = TestCertificates.make(directory.resolve("new"), "n1=127.0.0.1");
    Files.delete(directory.resolve("live"));
    Files.createSymbolicLink(directory.resolve("live"), directory.resolve("new"));
    assertThat(credentials(settled(Instant.now())).certificate())
        .isEqualTo(next.certificate("n1.crt"));
  }

  @Test
  void addedAuthorityIsLoaded() throws Exception {
    files
        .issue("other", null, "/CN=other", "basicConstraints=CA:TRUE")
        .join("ca.crt", "ca", "other");
    assertThat(credentials(settled(Instant.now())).authorities()).hasSize(2);
  }

  @Test
  void futureCertificateIsLoadedOnceItIsValid() throws Exception {
    files.replace("n1", "127.0.0.1", "20990101", "20990301");
    assertThat(settled(Instant.now()).problems())
        .singleElement()
        .asString()
        .contains("is valid only from 2099");
    assertThat(poll(Instant.parse("2099-02-01T00:00:00Z")).config()).isPresent();
  }
}
