package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raled.security.seal.TestSeals.sealed;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.TestCertificates;
import org.rale.raled.security.TestHandshakes;
import org.rale.replica.ClusterView;
import org.rale.tls.SecretProof;
import org.rale.wire.Identity;

/** Each condition on which {@link CallerIdentifier} takes a caller for a node, without sockets. */
final class CallerRulesTest {
  private enum Setting {
    SECRET,
    REQUIRE_AUTH,
    ALLOW_PLAIN
  }

  private static final String SECRET = "a secret of the cluster";
  private static final Member FIRST = member(1, "n1.test", 1);
  private static final Member SECOND = member(2, "n2.test", 2);

  private static TestCertificates files;

  private SecurityContext context;
  private CallerIdentifier callers;

  @BeforeAll
  static void issue(@TempDir Path directory) {
    files =
        TestCertificates.make(directory.resolve("ca"), "n1=n1.test")
            .issue("n2", "ca", "/CN=n2", "subjectAltName=DNS:n2.test")
            .issue("wildcard", "ca", "/CN=web", "subjectAltName=DNS:*.test")
            .issue("wildcard2", "ca", "/CN=web2", "subjectAltName=DNS:*.test");
  }

  private static Member member(int id, String host, long incarnation) {
    return new Member(id, "n" + id, host, 7400, 7401, incarnation, true);
  }

  /**
   * @param certificate the node's own; null if TLS is off
   */
  private void node(@Nullable String certificate, Setting... settings) throws Exception {
    List<Setting> on = List.of(settings);
    context =
        new SecurityContext(
            new SecuritySettings(
                certificate == null ? Optional.empty() : files.unchecked(certificate).tls(),
                on.contains(Setting.SECRET) ? List.of(new SharedSecret(SECRET)) : List.of(),
                on.contains(Setting.REQUIRE_AUTH),
                on.contains(Setting.ALLOW_PLAIN)));
    callers = new CallerIdentifier(context);
  }

  private void members(Member... members) {
    view(List.of(members), List.of());
  }

  private void view(List<Member> members, List<Member> candidates) {
    callers.viewChanged(
        new ClusterView(new Identity(7, 1, 1), new Membership(members), candidates, -1, 1));
  }

  private Channel showing(@Nullable String certificate) throws Exception {
    return TestHandshakes.accepted(context, files, certificate);
  }

  private static Caller user(String name) {
    return Caller.User.ofCertificate(name);
  }

  private static String proof(String secret, String client, String server) throws Exception {
    return SecretProof.of(
        List.of(secret), files.certificate(client + ".crt"), files.certificate(server + ".crt"));
  }

  @Test
  void secretAloneMakesANodeOnlyIfTlsIsOffOrOptional() throws Exception {
    node(null, Setting.SECRET);
    assertThat(callers.of(sealed(new EmbeddedChannel()))).isEqualTo(Caller.NODE);
    assertThat(callers.of(new EmbeddedChannel())).isEqualTo(Caller.NOBODY);

    node("n1", Setting.SECRET, Setting.ALLOW_PLAIN);
    assertThat(callers.of(sealed(new EmbeddedChannel()))).isEqualTo(Caller.NODE);
    assertThat(callers.of(new EmbeddedChannel())).isEqualTo(Caller.NOBODY);

    node("n1", Setting.SECRET);
    assertThat(callers.of(sealed(new EmbeddedChannel()))).isEqualTo(Caller.NOBODY);
    assertThat(callers.of(sealed(showing(null)))).isEqualTo(Caller.NOBODY);
  }

  @Test
  void ownCertificateMakesANodeBeforeThereIsAClusterAndUntilTlsIsTurnedOff() throws Exception {
    node("n1");
    Channel own = showing("n1");
    assertThat(callers.isNode(own)).isTrue();
    assertThat(callers.isNode(showing("n2"))).isFalse();

    context.configure(SecuritySettings.OFF);
    assertThat(callers.of(own)).isEqualTo(Caller.NOBODY);
  }

  @Test
  void wildcardCountsOnlyWithTheSecretOrIfTheNodeHasOneItself() throws Exception {
    node("n1");
    members(FIRST, SECOND);
    assertThat(callers.of(showing("wildcard"))).isEqualTo(user("web"));

    node("n1", Setting.SECRET);
    members(FIRST, SECOND);
    assertThat(callers.of(sealed(showing("wildcard")))).isEqualTo(Caller.NODE);

    node("wildcard2");
    Channel wildcard = showing("wildcard");
    assertThat(callers.of(wildcard)).isEqualTo(user("web"));
    members(FIRST, SECOND);
    assertThat(callers.of(wildcard)).isEqualTo(Caller.NODE);
  }

  @Test
  void nodeThatIsBeingAddedCountsButNotOneThatIsBeingToldOfItsRemoval() throws Exception {
    node("n1");
    Channel second = showing("n2");
    view(List.of(FIRST), List.of(SECOND));
    assertThat(callers.of(second)).isEqualTo(user("n2"));
    view(List.of(FIRST), List.of(member(2, "n2.test", 0)));
    assertThat(callers.of(second)).isEqualTo(Caller.NODE);
    members(FIRST);
    assertThat(callers.of(second)).as("after the ADD has failed").isEqualTo(user("n2"));
  }

  @Test
  void removedMemberMayJoinOnlyAtItsOwnHostAndUnderAFreeId() throws Exception {
    node("n1");
    members(FIRST, SECOND);
    members(FIRST);
    Channel second = showing("n2");
    assertThat(callers.isNode(second)).isFalse();
    Caller.Joining joining = (Caller.Joining) callers.of(second);
    assertThat(Stream.of("n1.test", "n2.test").filter(joining.names())).containsExactly("n2.test");
    assertThat(IntStream.of(1, 2, 3).filter(joining.isMember())).containsExactly(1);

    members(FIRST, member(3, "n3.test", 3));
    assertThat(IntStream.of(1, 2, 3).filter(joining.isMember())).containsExactly(1, 3);
  }

  @Test
  void hostsOfTheLast64RemovedMembersAreRemembered() throws Exception {
    node("n1");
    Channel second = showing("n2");
    members(FIRST, SECOND);
    for (int id = 10; id < 10 + 64; id++) {
      // Two members on one host take one place.
      String host = "n" + id + ".test";
      members(FIRST, member(id, host, id), new Member(id + 100, "b", host, 7410, 7411, 9, true));
    }
    assertThat(callers.of(second)).isInstanceOf(Caller.Joining.class);
    members(FIRST);
    assertThat(callers.of(second)).isEqualTo(user("n2"));
  }

  @Test
  void proofOfTheSecretCountsOnlyOnTheConnectionThatItWasMadeFor() throws Exception {
    node("n1", Setting.SECRET);
    members(FIRST, SECOND);
    Channel second = showing("n2");
    String proof = proof(SECRET, "n2", "n1");
    assertThat(callers.withSecret(second, proof)).contains(Caller.NODE);
    assertThat(callers.withSecret(second, proof("another secret", "n2", "n1"))).isEmpty();
    assertThat(callers.withSecret(second, proof(SECRET, "n1", "n2"))).isEmpty();
    assertThat(callers.withSecret(showing(null), proof)).isEmpty();
    assertThat(callers.withSecret(new EmbeddedChannel(), proof)).isEmpty();
  }

  @Test
  void proofOfTheSecretLetsAStrangerOnlyJoin() throws Exception {
    node("n1", Setting.SECRET);
    members(FIRST);
    assertThat(callers.withSecret(showing("n2"), proof(SECRET, "n2", "n1")))
        .containsInstanceOf(Caller.Joining.class);
  }

  @Test
  void linkOfAnUnknownNodeNeedsACertificateForAKnownHost() throws Exception {
    node("n1", Setting.REQUIRE_AUTH);
    Channel second = showing("n2");
    assertThat(callers.unknownNode(second)).as("before there is a cluster").isEmpty();
    members(FIRST);
    assertThat(callers.unknownNode(second).orElseThrow()).contains("CN=n2 names no member");
    assertThat(callers.unknownNode(showing("wildcard"))).isEmpty();
    view(List.of(FIRST), List.of(member(2, "n2.test", 0)));
    assertThat(callers.unknownNode(second)).as("while it is added").isEmpty();
    members(FIRST, SECOND);
    members(FIRST);
    assertThat(callers.unknownNode(second)).as("after its removal").isEmpty();
  }

  @Test
  void certificateOfAnUnknownNodeDoesNotMatterWhereSomethingElseDecides() throws Exception {
    for (Setting[] settings :
        new Setting[][] {
          {}, {Setting.REQUIRE_AUTH, Setting.ALLOW_PLAIN}, {Setting.REQUIRE_AUTH, Setting.SECRET}
        }) {
      node("n1", settings);
      members(FIRST);
      assertThat(callers.unknownNode(showing("n2"))).as("%s", List.of(settings)).isEmpty();
    }
  }
}
