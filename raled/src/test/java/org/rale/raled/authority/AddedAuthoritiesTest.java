package org.rale.raled.authority;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.security.TestCertificates;
import org.rale.request.AccessRequest.RotationStep.Keys;
import org.rale.tls.SigningSecret;
import org.rale.tls.TrustFile;

/**
 * A rotation keeps the authorities that the administrator added to ca.crt, and removes retired
 * ones.
 */
class AddedAuthoritiesTest {
  private static final Path SCRIPT = Path.of("../scripts/certificates");
  private static final String AUTHORITY = "basicConstraints=CA:TRUE";

  @TempDir Path home;
  private TestCertificates tls;
  private KeyFiles files;
  private String company;

  @BeforeEach
  void addAuthority() throws Exception {
    tls = TestCertificates.make(home.resolve("tls"), "node=10.0.0.1");
    tls.issue("company", null, "/CN=company", AUTHORITY);
    Files.writeString(tls.file("secret"), "the first secret of the cluster\n");
    files = new KeyFiles(home.resolve("tls"), new CertificateTool(SCRIPT));
    company = "# Société\r\n" + Files.readString(tls.file("company.crt"));
    setTrusted(company + trusted());
  }

  private String trusted() throws Exception {
    return Authority.text(tls.file("ca.crt"));
  }

  private void setTrusted(String text) throws Exception {
    Files.writeString(tls.file("ca.crt"), text, ISO_8859_1);
  }

  private Keys successor(X509Certificate... kept) throws Exception {
    return files.makeSuccessor(List.of(kept), 0, /* force= */ false);
  }

  /** Returns the cluster's new part of ca.crt. */
  private String rotate(X509Certificate... kept) throws Exception {
    Keys keys = successor(kept);
    files.trust(keys);
    assertThat(trusted()).contains(company);
    files.use(keys);
    assertThat(trusted()).contains(company);
    files.retire(keys);
    return keys.authority();
  }

  @Test
  void rotationKeepsAddedCasButDropsOldOnesAndThoseOfInterruptedRotations() throws Exception {
    String otherCluster =
        Files.readString(TestCertificates.make(home.resolve("other"), "n=10.0.0.2").file("ca.crt"));
    rotate(tls.user("alice").certificate("alice.crt"));
    setTrusted(trusted() + otherCluster);
    files.trust(successor());

    String own = rotate();

    assertThat(trusted()).isEqualTo(own + company + otherCluster);
    tls.certificate("node.crt").verify(tls.certificate("ca.crt").getPublicKey());
  }

  @Test
  void commentBesideTheSecretIsNotTakenForAnUnfinishedRotation() throws Exception {
    String otherCluster =
        Files.readString(TestCertificates.make(home.resolve("other"), "n=10.0.0.2").file("ca.crt"));
    setTrusted(trusted() + otherCluster);
    Files.write(tls.file("secret"), List.of("# From INIT.", SigningSecret.generate()));

    rotate();

    assertThat(trusted()).contains(otherCluster);
  }

  @Test
  void rotationDropsCaLeftByAnUnfinishedRotationOfRelease04() throws Exception {
    Keys abandoned = successor();
    setTrusted(trusted() + abandoned.authority());
    Files.write(tls.file("secret"), List.of("the first secret", abandoned.secret().text()));

    String own = rotate();

    assertThat(trusted()).isEqualTo(own + company);
  }

  @Test
  void serverCertificateFromAnAddedCaIsUnchangedByRenewalAndRotation() throws Exception {
    tls.issue("pg-main-a-server", "company", "/CN=a").issue("app", "company", "/CN=app");
    X509Certificate server = tls.certificate("pg-main-a-server.crt");
    X509Certificate node = tls.certificate("node.crt");

    try (Renewal renewal = new Renewal(SCRIPT, cluster -> Optional.empty())) {
      assertThat(renewal.check(tls.file("ca.key"), Instant.now().plus(Duration.ofDays(800))))
          .extracting(field -> field.value())
          .containsExactly("automatic");
    }
    assertThat(tls.certificate("node.crt")).isNotEqualTo(node);
    assertThat(files.clientCertificates().others()).isEmpty();
    assertThat(files.clientCertificates().replaced()).contains("app");
    rotate();

    assertThat(tls.certificate("pg-main-a-server.crt")).isEqualTo(server);
  }

  @Test
  void issuerOfRetiredAuthorityIsReportedAndRemovedWithIt() throws Exception {
    tls.issue("root", null, "/CN=root", AUTHORITY)
        .issue("ca", "root", "/CN=intermediate", AUTHORITY, "subjectKeyIdentifier=hash")
        .join("ca.crt", "ca", "root");
    setTrusted(trusted() + company);

    assertThat(files.clientCertificates().others()).containsExactly(tls.certificate("root.crt"));
    String own = rotate();

    assertThat(trusted()).isEqualTo(own + company);
  }

  @Test
  void updatedTrustFileKeepsAddedAuthoritiesWithoutDuplicates() throws Exception {
    TrustFile copy = new TrustFile(home, "\uFEFF" + trusted());
    String current = successor().authority();
    List<String> warnings = new ArrayList<>();

    assertThat(copy.updatedTo(current, warnings::add)).isEqualTo(current + company);
    assertThat(copy.updatedTo(current + company, warnings::add)).isEqualTo(current + company);
    assertThat(new TrustFile(home, "").updatedTo(current, warnings::add)).isEqualTo(current);
    assertThat(warnings)
        .singleElement()
        .asString()
        .contains(
            new TrustFile(home, company).certificates().get(0).getSubjectX500Principal().getName());
  }
}
