package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.node;

import java.util.List;
import org.junit.jupiter.api.Test;

/** One node of three, whose disk finishes nothing: it is stuck, or full. */
class HangingDiskTest {
  private static void acknowledgeAll(Node node) {
    long last = node.status().lastIndex();
    node.receive(2, Node.accepted(1, 1_000_000, last, last));
    node.receive(3, Node.accepted(1, 1_000_000, last, last));
  }

  @Test
  void S_11_leaderWithHungDiskStepsDownDespiteAcknowledgements() {
    Node node = node(1, 1, 2, 3).leading();
    node.propose("x");
    for (int tick = 0; tick < Node.LEASE; tick++) {
      assertThat(node.raft().role()).isEqualTo(Role.LEADER);
      acknowledgeAll(node);
      node.ticks(1);
    }
    assertThat(node.status().commitIndex()).isGreaterThan(node.status().appliedIndex());
    acknowledgeAll(node);
    node.ticks(2);
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
  }

  private static Node followerWithAnUnsyncedEntry() {
    Node node = node(2, 1, 2, 3).log(1).following(1);
    node.receive(1, Node.append(1, 1, 1, 1, 0, Node.entry(2, 1)));
    return node;
  }

  @Test
  void S_11_followerWithHungDiskKeepsItsTermAndRejoinsLeader() {
    Node node = followerWithAnUnsyncedEntry();
    node.ticks(2 * Node.TIMEOUT_MAX);
    assertThat(node.status().leaderId()).isEqualTo(Core.NOBODY);
    node.receive(3, new Message.PreVoteResponse(1, 2, Denial.NONE));

    node.receive(1, Node.append(1, 2, 2, 1, 0));
    assertThat(node.status().term()).isEqualTo(1);
    assertThat(node.status().leaderId()).isEqualTo(1);
  }

  @Test
  void S_11_followerWithHungDiskIgnoresLeadershipTransfer() {
    Node node = followerWithAnUnsyncedEntry();
    node.ticks(Node.HEARTBEAT);
    node.receive(1, new Message.TimeoutNow(1));
    assertThat(node.status().term()).isEqualTo(1);
  }

  @Test
  void followerPreVotesWithEmptyLogPositionUntilItsDiskRecovers() {
    Node node = followerWithAnUnsyncedEntry();
    assertThat(Node.messages(node.ticks(Node.LEASE), Message.PreVoteRequest.class))
        .containsOnly(new Message.PreVoteRequest(1, 2, 0, 0));
    node.sync();
    assertThat(Node.messages(node.ticks(Node.LEASE), Message.PreVoteRequest.class))
        .containsOnly(new Message.PreVoteRequest(1, 2, 2, 1));
  }

  @Test
  void followerWithHungDiskStillLearnsOfItsRemoval() {
    Node node = followerWithAnUnsyncedEntry();
    node.ticks(Node.LEASE);
    node.receive(1, new Message.PreVoteResponse(1, 2, Denial.NOT_MEMBER));
    node.receive(3, new Message.PreVoteResponse(1, 2, Denial.NOT_MEMBER));
    assertThat(node.status().removed()).isTrue();
  }

  @Test
  void S_16_unsyncedCommittedEntriesCountTowardBackpressureLimit() {
    Node node = node(1, 1, 2, 3).leading();
    int refused = 0;
    for (int i = 0; i < 1_000; i++) {
      refused += Node.only(node.propose("x" + i), Effect.Refused.class).size();
      acknowledgeAll(node);
    }
    assertThat(refused).isBetween(900, 999);
    assertThat(node.raft().unappliedBytes()).isLessThan((1 << 12) + 200);
  }

  @Test
  void S_16_repeatedAppendsQueueOneWriteAndBoundedResponses() {
    Node node = node(2, 1, 2, 3).log(1).following(1);
    int persists = 0;
    for (int i = 0; i < 1_000; i++) {
      List<Effect> effects = node.receive(1, Node.append(1, i + 1, 1, 1, 0, Node.entry(2, 1)));
      persists += Node.only(effects, Effect.Persist.class).size();
      assertThat(Node.only(effects, Effect.Send.class)).isEmpty();
    }
    assertThat(persists).isEqualTo(1);
    assertThat(Node.messages(node.sync(), Message.AppendResponse.class))
        .hasSizeBetween(1, RaftOutput.MAX_HELD + 1);
  }
}
