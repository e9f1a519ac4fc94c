package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raft.Membership;
import org.rale.raled.peer.TestNode.Claimed;
import org.rale.raled.peer.TestNode.RefusedLink;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.replica.ClusterView;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** Which calls from another cluster are reported as claims. */
final class ClaimsTest {
  private static final Identity TWO = new Identity(0xc1, 2, 12);
  private static final Identity THREE = new Identity(0xc1, 3, 13);
  private static final String SECRET = "a secret of the cluster";

  @TempDir private Path directory;
  private final List<TestNode> nodes = new ArrayList<>();

  @AfterEach
  void close() {
    nodes.forEach(TestNode::close);
  }

  static SecuritySettings secured(String secret, boolean allowPlain) {
    return new SecuritySettings(
        Optional.empty(), List.of(new SharedSecret(secret)), false, allowPlain);
  }

  private TestNode node(Identity self, SecuritySettings settings) throws Exception {
    TestNode node = new TestNode(directory, self, new SecurityContext(settings));
    nodes.add(node);
    return node;
  }

  private TestNode rebuilt(SecuritySettings settings) throws Exception {
    TestNode node = node(new Identity(0xc2, 1, 21), settings);
    return node.start(node.member());
  }

  private TestNode formerPeer(TestNode rebuilt, Identity self, SecuritySettings settings)
      throws Exception {
    TestNode node = node(self, settings);
    return node.start(rebuilt.member(rebuilt.ralePort(), 11), node.member());
  }

  @Test
  void S_22_securedNodeIgnoresMembershipClaimsFromPeersWithoutTheSecret() throws Exception {
    TestNode node = rebuilt(secured(SECRET, false));
    formerPeer(node, THREE, SecuritySettings.OFF).await(RefusedLink.class);
    formerPeer(node, new Identity(0xc1, 4, 14), secured("a secret of another cluster", false))
        .await(RefusedLink.class);
    formerPeer(node, TWO, secured(SECRET, false));
    assertThat(node.await(Claimed.class)).isEqualTo(new Claimed(TWO, true));
  }

  @Test
  void S_22_claimByPeerWithoutTheSecretIsUnprovenUnderAllowPlain() throws Exception {
    TestNode node = rebuilt(secured(SECRET, true));
    formerPeer(node, TWO, SecuritySettings.OFF);
    assertThat(node.await(Claimed.class).proven()).isFalse();
  }

  @Test
  void S_22_membershipClaimIsUnprovenIfTheNodeOnlyRequiresLogins() throws Exception {
    TestNode node = rebuilt(new SecuritySettings(Optional.empty(), List.of(), true, false));
    formerPeer(node, TWO, SecuritySettings.OFF);
    assertThat(node.await(Claimed.class).proven()).isFalse();
  }

  @Test
  void S_22_addAttemptByAnotherClusterIsNotReportedAsAMembershipClaim() throws Exception {
    TestNode node = rebuilt(SecuritySettings.OFF);
    TestNode adding = node(THREE, SecuritySettings.OFF);
    adding.start(
        new ClusterView(
            THREE,
            new Membership(List.of(adding.member())),
            List.of(node.member(node.ralePort(), 0)),
            3,
            1));
    assertThat(node.await(TestNode.Called.class).purpose()).isEqualTo(PeerMessage.Call.Purpose.ADD);
    formerPeer(node, TWO, SecuritySettings.OFF);
    assertThat(node.await(Claimed.class)).isEqualTo(new Claimed(TWO, true));
  }

  @Test
  void S_25_onlyAnAuthenticatedPeerCanReportThatItsClusterHasALeader() throws Exception {
    TestNode node = rebuilt(secured(SECRET, true));
    for (TestNode peer :
        List.of(node(THREE, SecuritySettings.OFF), node(TWO, secured(SECRET, true)))) {
      Membership members = new Membership(List.of(node.member(node.ralePort(), 11), peer.member()));
      peer.start(new ClusterView(peer.self, members, List.of(), 2, 1));
      node.await(Claimed.class, claim -> claim.caller().equals(peer.self));
    }
    node.await(TestNode.Called.class);
    assertThat(node.all())
        .filteredOn(TestNode.Called.class::isInstance)
        .containsOnly(new TestNode.Called(TWO, PeerMessage.Call.Purpose.MEMBER_OF_WORKING_CLUSTER));
  }
}
