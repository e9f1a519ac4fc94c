package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raft.Member;
import org.rale.raled.peer.TestNode;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.TestCertificates;
import org.rale.tls.SecretProof;
import org.rale.wire.Identity;

/** Who counts as a node where the authority also serves users and web servers. */
class CallerIdentifierTest {
  private static final String SECRET = "a secret of the cluster";
  private static final String BOTH = "extendedKeyUsage=serverAuth,clientAuth";
  private static final Member SECOND = new Member(2, "n2", "n2.localhost", 1, 1, 2, true);

  @TempDir private static Path directory;
  private static TestCertificates files;

  @BeforeAll
  static void issue() {
    files =
        TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1")
            .issue("n2", "ca", "/CN=n2", BOTH, "subjectAltName=DNS:n2.localhost")
            .issue("bob", "ca", "/CN=bob", BOTH)
            .issue("anna", "ca", "/CN=anna", "basicConstraints=CA:FALSE")
            .issue("client", "ca", "/CN=n2.localhost", "extendedKeyUsage=clientAuth")
            .issue(
                "www",
                "ca",
                "/CN=bob",
                "extendedKeyUsage=serverAuth",
                "subjectAltName=DNS:www.localhost")
            .issue("wildcard", "ca", "/CN=web", BOTH, "subjectAltName=DNS:*.localhost");
  }

  private static TestNode node(String... settings) throws Exception {
    TestNode node =
        new TestNode(
            directory, new Identity(7, 1, 1), new SecurityContext(files.security("n1", settings)));
    return node.start(node.member(), SECOND);
  }

  private static Caller caller(TestNode node, String certificate, SharedSecret... secrets)
      throws Exception {
    SecuritySettings security =
        new SecuritySettings(files.unchecked(certificate).tls(), List.of(secrets), false, false);
    node.ping("127.0.0.1", new SecurityContext(security));
    return node.callers.get(node.callers.size() - 1);
  }

  @Test
  void withoutASecretCertificateForMemberAddressIdentifiesCallerAsNode() throws Exception {
    try (TestNode node = node()) {
      assertThat(caller(node, "n2")).isEqualTo(Caller.NODE);
      assertThat(caller(node, "bob")).isEqualTo(Caller.User.ofCertificate("bob"));
      assertThat(caller(node, "anna")).isEqualTo(Caller.User.ofCertificate("anna"));
      assertThat(caller(node, "client")).isEqualTo(Caller.User.ofCertificate("n2.localhost"));
      assertThat(caller(node, "wildcard")).isEqualTo(Caller.User.ofCertificate("web"));
      assertThat(caller(node, "www")).isEqualTo(Caller.NOBODY);

      node.transport.publish(node.view(node.member()));
      assertThat(caller(node, "n2")).isInstanceOf(Caller.Joining.class);
    }
  }

  @Test
  void withASecretCallerNeedsSecretAndMemberCertificateToCountAsNode() throws Exception {
    try (TestNode node = node("shared_secret = " + SECRET)) {
      assertThat(caller(node, "n2", new SharedSecret(SECRET))).isEqualTo(Caller.NODE);
      assertThat(caller(node, "n2")).isEqualTo(Caller.User.ofCertificate("n2"));
      assertThat(caller(node, "n1")).isEqualTo(Caller.User.ofCertificate("n1"));
      assertThat(caller(node, "www", new SharedSecret(SECRET))).isInstanceOf(Caller.Joining.class);
      assertThat(caller(node, "client", new SharedSecret(SECRET))).isInstanceOf(Caller.User.class);
    }
  }

  @Test
  void sharedSecretProofIsValidOnlyForTheSameSecretAndCertificatePair() throws Exception {
    var one = files.certificate("n1.crt");
    var two = files.certificate("n2.crt");
    var web = files.certificate("www.crt");
    String proof = SecretProof.of(List.of("the next secret", SECRET), two, one);
    assertThat(SecretProof.proves(proof, List.of(SECRET), two, one)).isTrue();
    assertThat(SecretProof.proves(proof, List.of("another secret"), two, one)).isFalse();
    assertThat(SecretProof.proves(proof, List.of(SECRET), web, one)).isFalse();
    assertThat(SecretProof.proves(proof, List.of(SECRET), two, web)).isFalse();
    assertThat(SecretProof.proves("", List.of(), two, one)).isFalse();
  }

  @Test
  void unknownNodeIsRefusedUntilItsCertificateNamesAMember() throws Exception {
    try (TestNode node = node("require_auth = true");
        TestNode unknown =
            new TestNode(
                directory, new Identity(7, 9, 9), new SecurityContext(files.unchecked("www")))) {
      unknown.start(node.member(), unknown.member());
      assertThat(unknown.await(TestNode.RefusedLink.class).refused().reason())
          .contains("names no member");
      assertThat(node.count(TestNode.Up.class)).isZero();

      node.transport.publish(
          node.view(node.member(), new Member(9, "n9", "www.localhost", 1, 1, 9, true)));
      node.await(TestNode.Up.class, up -> up.peer().nodeId() == 9);
    }
  }
}
