package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.clusterdb.MovesFile;
import org.rale.dstore.Origin;
import org.rale.raft.Location;
import org.rale.raft.Membership;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** Moves that lie before the snapshot, so that only the present membership can judge them. */
final class ForgottenMovesTest {
  private static final CompletedMove OWN =
      new CompletedMove(1, 101, 5, ManualReplica.member(1).location());
  private static final CompletedMove OF_CLONE =
      new CompletedMove(2, 102, 5, new Location("clone", 1, 2));

  private static ManualReplica storing(Membership members, CompletedMove move) {
    return ManualReplica.withMoves(members, new MovesFile(List.of(move), null));
  }

  private static void hearFrom2(ManualReplica node, long ownIndex, CompletedMove move) {
    node.link(2);
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102),
            new PeerMessage.Moves(ownIndex, false, List.of(move))));
  }

  @Test
  void S_24_removedNodeIsNotSupersededByItsOwnMove() {
    ManualReplica node = storing(new Membership(List.of(ManualReplica.member(2))), OWN);
    assertThat(node.replica().view().moves()).containsExactly(OWN);
    hearFrom2(node, 0, OWN);
    assertThat(node.replica().view().superseded()).isFalse();
  }

  @Test
  void S_24_moveOfACloneIsNeitherKeptNorAcceptedAgain() {
    ManualReplica node = storing(ManualReplica.THREE, OF_CLONE);
    hearFrom2(node, 5, OF_CLONE);
    assertThat(node.replica().view().moves()).isEmpty();
    assertThat(node.replica().status().text("cluster_warning")).contains("two histories");
  }

  @Test
  void S_24_nodeWithAnotherHistoryGetsNoRequestsAndNoneOfItsMovesIsAccepted() {
    ManualReplica node = ManualReplica.inCluster().following();
    List<CompletedMove> moves =
        List.of(
            new CompletedMove(2, 102, 10, OF_CLONE.to()),
            new CompletedMove(3, 103, 50, new Location("other", 1, 2)));
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102), new PeerMessage.Moves(10, false, moves)));
    node.put("k", "v", Origin.NONE);
    assertThat(node.replica().view().leaderId()).isEqualTo(2);
    assertThat(node.replica().view().moves()).isEmpty();
    assertThat(node.forwards(2)).isEmpty();
  }
}
