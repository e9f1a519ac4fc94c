package org.rale.raled.authority;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.SharedNames;
import org.rale.raled.security.TestCertificates;
import org.rale.request.Response;
import org.rale.tls.Certificates;

class RenewalTest {
  private static final Path SCRIPT = Path.of("../scripts/certificates");

  private final Map<String, SharedNames> shared = new HashMap<>();
  private final Renewal renewal =
      new Renewal(SCRIPT, cluster -> Optional.ofNullable(shared.get(cluster)));
  @TempDir private Path directory;
  private TestCertificates files;
  private X509Certificate old;

  @BeforeEach
  void makeCertificates() throws Exception {
    files = TestCertificates.make(directory.resolve("tls"), "pg1=10.0.0.1,db.example.org");
    Files.move(files.file("pg1.crt"), files.file("server.crt"));
    Files.delete(files.file("pg1.key"));
    old = files.certificate("server.crt");
  }

  private List<String> checkAfter(int days) {
    return renewal.check(files.file("ca.key"), Instant.now().plus(Duration.ofDays(days))).stream()
        .map(Response.Field::value)
        .toList();
  }

  @Test
  void certificateIsRenewedAfterTwoThirdsOfItsLifetimeWithoutItsPrivateKey() throws Exception {
    assertThat(checkAfter(729)).containsExactly("automatic");
    assertThat(files.certificate("server.crt")).isEqualTo(old);

    assertThat(checkAfter(731)).containsExactly("automatic");
    X509Certificate next = files.certificate("server.crt");
    next.verify(files.certificate("ca.crt").getPublicKey());
    assertThat(next.getSerialNumber()).isNotEqualTo(old.getSerialNumber());
    assertThat(next.getPublicKey()).isEqualTo(old.getPublicKey());
    assertThat(next.getSubjectX500Principal()).isEqualTo(old.getSubjectX500Principal());
    assertThat(next.getSubjectAlternativeNames())
        .containsExactlyElementsOf(old.getSubjectAlternativeNames());
    assertThat(next.getNotAfter()).isAfterOrEqualTo(old.getNotAfter());
  }

  @Test
  void postgresCertificateTracksClusterWideHostNamesAndKeepsPerServerNames() throws Exception {
    String name = "pg-my-db-pg-1-server";
    files.openssl("x509 -in server.crt -noout -pubkey -out public");
    new CertificateTool(Path.of("sh"))
        .run(
            Map.of(),
            "-c",
            "$0 sign $1 $2 pg-1-postgresql=10.0.0.1 <$1/public",
            SCRIPT.toString(),
            files.file("").toString(),
            name);
    shared.put("my-db", new SharedNames(List.of("proxy", "10.0.0.100", "fd00::100")));
    assertThat(checkAfter(0)).containsExactly("automatic");
    X509Certificate first = files.certificate(name + ".crt");
    assertThat(List.of("10.0.0.1", "localhost", "::1", "proxy", "10.0.0.100", "fd00::100"))
        .allMatch(host -> Certificates.names(first, host));
    checkAfter(0);
    assertThat(files.certificate(name + ".crt")).isEqualTo(first);
    assertThat(files.certificate("server.crt")).isEqualTo(old);

    // The store does not answer.
    shared.clear();
    new CertificateTool(SCRIPT).run(Map.of(), "extend", files.file("").toString(), name, "pg-1");
    checkAfter(731);
    assertThat(Certificates.names(files.certificate(name + ".crt"), "proxy")).isTrue();

    shared.put("my-db", new SharedNames(List.of()));
    checkAfter(0);
    X509Certificate last = files.certificate(name + ".crt");
    assertThat(List.of("10.0.0.1", "pg-1", "::1")).allMatch(host -> Certificates.names(last, host));
    assertThat(List.of("proxy", "10.0.0.100")).noneMatch(host -> Certificates.names(last, host));
  }

  @Test
  void renewalDoesNotChangeForeignCertificatesOrCopiesOfTheCa() throws Exception {
    TestCertificates other = TestCertificates.make(directory.resolve("other"), "n=10.0.0.2");
    Files.copy(other.file("n.crt"), files.file("foreign.crt"));
    Files.copy(files.file("ca.crt"), files.file("copy.crt"));
    Files.writeString(files.file("notes.crt"), "no certificate");

    assertThat(checkAfter(3_000)).containsExactly("automatic");
    assertThat(files.file("foreign.crt")).hasSameBinaryContentAs(other.file("n.crt"));
    assertThat(files.file("copy.crt")).hasSameBinaryContentAs(files.file("ca.crt"));
  }

  @Test
  void renewalWaitsUntilTheCaKeyIsBack() throws Exception {
    Path safe = Files.move(files.file("ca.key"), directory.resolve("safe"));
    assertThat(checkAfter(1)).containsExactly("manual");
    assertThat(String.join(" ", checkAfter(731)))
        .startsWith("failing")
        .contains("server.crt is due for renewal", "put it back at " + files.file("ca.key"));

    Files.move(safe, files.file("ca.key"));
    assertThat(checkAfter(731)).containsExactly("automatic");
    assertThat(files.certificate("server.crt")).isNotEqualTo(old);
  }

  @Test
  void notYetValidCertificateIsReissuedWithTheSameExpiry() throws Exception {
    assertThat(checkAfter(-2)).containsExactly("automatic");
    X509Certificate next = files.certificate("server.crt");
    assertThat(next).isNotEqualTo(old);
    assertThat(next.getNotAfter()).isCloseTo(old.getNotAfter(), Duration.ofHours(1).toMillis());
  }
}
