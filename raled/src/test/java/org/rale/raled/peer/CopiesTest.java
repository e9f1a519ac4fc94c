package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.peer.TestNode.Received;
import org.rale.raled.peer.TestNode.Up;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.replica.ClusterView;
import org.rale.request.Response;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage.Duplicate;
import org.rale.wire.PeerMessage.Moves;

/** What a member tells two processes that have the same disk. */
final class CopiesTest {
  private static final Identity ONE = new Identity(0xc1, 1, 11);
  private static final Identity TWO = new Identity(0xc1, 2, 12);

  @TempDir private Path directory;
  private final List<TestNode> nodes = new ArrayList<>();
  private TestNode one;
  private TestNode original;
  private TestNode copy;

  @AfterEach
  void close() {
    nodes.forEach(TestNode::close);
  }

  private TestNode node(Identity self, SecuritySettings settings) throws Exception {
    TestNode node =
        new TestNode(
            Files.createDirectory(directory.resolve("" + nodes.size())),
            self,
            new SecurityContext(settings));
    nodes.add(node);
    return node;
  }

  private void bind(SecuritySettings ofCopy) throws Exception {
    one = node(ONE, SecuritySettings.OFF);
    original = node(TWO, SecuritySettings.OFF);
    copy = node(TWO, ofCopy);
  }

  private TestNode start(TestNode node) {
    return node.start(one.member(), original.member());
  }

  private ClusterView view(Map<Integer, List<Location>> locations, CompletedMove... moves) {
    return new ClusterView(
        ONE,
        new Membership(List.of(one.member(), original.member())),
        List.of(),
        -1,
        1,
        false,
        locations,
        List.of(moves),
        false);
  }

  private void requireOnlyCopyIsTold() {
    assertThat(copy.awaitMessage(message -> true))
        .isEqualTo(new Duplicate(12, original.member().location()));
    assertThat(original.count(Received.class)).isZero();
    TestNode.until("the warning", () -> one.transport.copyWarning().isPresent());
  }

  @Test
  void S_24_copyThatStartsBesideTheOriginalIsTold() throws Exception {
    bind(SecuritySettings.OFF);
    start(original);
    start(one).await(Up.class);
    start(copy);
    requireOnlyCopyIsTold();
  }

  @Test
  void S_24_warningEndsWhenTheMemberIsRecordedElsewhere() throws Exception {
    S_24_copyThatStartsBesideTheOriginalIsTold();
    Membership moved = new Membership(List.of(one.member(), copy.member()));
    one.transport.publish(
        new ClusterView(ONE, moved, List.of(), -1, 1, false, Map.of(), List.of(), false));
    TestNode.until("no warning", () -> one.transport.copyWarning().isEmpty());
  }

  @Test
  void S_24_warningStaysWhileTheOriginalIsRecorded() throws Exception {
    S_24_copyThatStartsBesideTheOriginalIsTold();
    // Another call of the copy would renew the warning.
    nodes.remove(copy);
    copy.close();
    one.transport.publish(view(Map.of()));
    // The peer loop runs this after it has taken the view.
    assertThat(one.network.loops().peerLoop().submit(one.transport::copyWarning).get()).isPresent();
  }

  @Test
  void S_24_warningEndsWhenTheMemberAnswersElsewhere() throws Exception {
    S_24_copyThatStartsBesideTheOriginalIsTold();
    nodes.remove(original);
    original.close();
    one.transport.publish(
        view(Map.of(2, List.of(original.member().location(), copy.member().location()))));
    TestNode.until("no warning", () -> one.transport.copyWarning().isEmpty());
  }

  @Test
  void S_24_copyThatWasLinkedFirstIsToldWhenTheOriginalReturns() throws Exception {
    bind(SecuritySettings.OFF);
    start(copy);
    Location recorded = original.member().location();
    ClusterView view = view(Map.of(2, List.of(recorded, copy.member().location())));
    nodes.remove(original);
    original.close();
    one.start(view);
    TestNode.until(
        "both links",
        () -> one.transport.linkFields().contains(Response.Field.of("peer_2_links", "both")));
    original = new TestNode(directory, TWO, recorded.ralePort(), recorded.dstorePort());
    nodes.add(original);
    start(original);
    requireOnlyCopyIsTold();
  }

  @Test
  void S_24_callerLearnsOfTheMoveWhileTheMovedNodeIsLinked() throws Exception {
    bind(SecuritySettings.OFF);
    CompletedMove move = new CompletedMove(2, 12, 5, original.member().location());
    start(original);
    one.start(view(Map.of(), move)).await(Up.class);
    assertThat(start(copy).awaitMessage(message -> true))
        .isEqualTo(new Moves(0, false, List.of(move)));
  }

  @Test
  void S_24_nodeAtTheAddressOfAnotherDoesNotSpeakInItsName() throws Exception {
    bind(SecuritySettings.OFF);
    one.start(view(Map.of(), new CompletedMove(2, 12, 5, original.member().location())));
    Member third = new Member(3, "c", "c", 1, 2, 13, true).at(one.member().location());
    copy.start(original.member(), third).await(TestNode.RefusedLink.class);
    assertThat(copy.count(Received.class)).isZero();
  }

  @Test
  void S_24_peerWithoutTheSecretCannotSupersedeANodeUnderAllowPlain() throws Exception {
    bind(ClaimsTest.secured("a secret of the cluster", true));
    start(copy);
    start(one).await(Up.class);
    one.send(2, new Duplicate(12, original.member().location()));
    one.send(
        2, new Moves(3, true, List.of(new CompletedMove(2, 12, 5, original.member().location()))));
    assertThat(copy.awaitMessage(message -> true)).isEqualTo(new Moves(3, true, List.of()));
  }
}
