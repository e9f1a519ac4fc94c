package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificatesScriptTest {
  @TempDir private Path directory;

  @Test
  void renewReportsAMissingPrivateKeyButStillRenewsOtherCertificates() throws Exception {
    Path ca = directory.resolve("ca");
    TestCertificates certificates = TestCertificates.make(ca, "n1=127.0.0.1", "n2=127.0.0.1");
    Files.delete(certificates.file("n1.key"));
    byte[] old = Files.readAllBytes(certificates.file("n2.crt"));
    Process renewal =
        new ProcessBuilder("../scripts/certificates", "renew", ca.toString())
            .redirectErrorStream(true)
            .start();
    assertThat(new String(renewal.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("there is no " + certificates.file("n1.crt") + " with its key");
    assertThat(renewal.waitFor()).isEqualTo(1);
    assertThat(Files.readAllBytes(certificates.file("n2.crt"))).isNotEqualTo(old);
  }

  @Test
  void secretSignsLoginTokens() throws Exception {
    run(0, "secret", "secret");
    String secret = Files.readString(directory.resolve("secret")).strip();
    assertThat(new SharedSecret(secret).isRotated()).isTrue();
  }

  @Test
  void secretAndKeyAreNotWrittenThroughALink() throws Exception {
    Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("target"));
    assertThat(run(1, "secret", "link")).contains("is a symbolic link");
    assertThat(run(1, "key", "link")).contains("is a symbolic link");
    assertThat(directory.resolve("target")).doesNotExist();
    assertThat(run(0, "key", "target")).isEqualTo(run(0, "key", "link"));
    assertThat(link).isSymbolicLink();
  }

  @Test
  void renewalFollowsALinkOnlyToACertificateOfTheAuthority() throws Exception {
    TestCertificates files = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1");
    Path served = Files.move(files.file("n1.crt"), directory.resolve("served"));
    Path link = Files.createSymbolicLink(files.file("n1.crt"), Path.of("../served"));
    String old = Files.readString(served);
    run(0, "renew", "ca");
    assertThat(link).isSymbolicLink();
    assertThat(Files.readString(served)).isNotEqualTo(old).contains("CERTIFICATE");

    TestCertificates other = TestCertificates.make(directory.resolve("other"), "n1=127.0.0.1");
    Files.writeString(served, old + Files.readString(files.file("n1.key")));
    for (Path target : new Path[] {other.file("n1.crt"), files.file("ca.crt"), served}) {
      Files.delete(link);
      Files.createSymbolicLink(link, target);
      assertThat(run(1, "renew", "ca")).contains("does not lead to a certificate");
    }
  }

  private String run(int exitCode, String command, String path) throws Exception {
    Process process =
        new ProcessBuilder("../scripts/certificates", command, directory.resolve(path).toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  @Test
  void caAndIssuedCertificatesAreBackdatedToTolerateClockSkew() throws Exception {
    TestCertificates files = TestCertificates.make(directory.resolve("c $a"), "n1=127.0.0.1");
    assertThat(files.certificate("ca.crt").getNotBefore())
        .isEqualTo(Instant.parse("2025-01-01T00:00:00Z"));
    String elsewhere =
        "\"$0\" request \"$1.key\" | \"$0\" sign \"$1\" pg postgres && \"$0\" reissue \"$1\" pg";
    assertThat(
            new ProcessBuilder(
                    "sh",
                    "-c",
                    elsewhere,
                    "../scripts/certificates",
                    files.file("ca.crt").getParent().toString())
                .start()
                .waitFor())
        .isZero();
    Instant behind = Instant.now().minus(Duration.ofHours(22));
    assertThat(files.certificate("n1.crt").getNotBefore()).isBefore(behind);
    assertThat(files.certificate("pg.crt").getNotBefore()).isBefore(behind);
    assertThat(files.certificate("pg.crt").getSubjectX500Principal()).hasToString("CN=postgres");
  }
}
