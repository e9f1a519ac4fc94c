package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.accepted;
import static org.rale.raft.Node.append;
import static org.rale.raft.Node.empty;
import static org.rale.raft.Node.node;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When an entry is committed (5.3, 5.4.2). */
class CommitTest {

  /** Raft paper, figure 2, Leaders 4. */
  @Test
  void entryCommitsOnceMajorityHasAcknowledgedIt() {
    Node leader = node(1, 1, 2, 3, 4, 5).leading();
    leader.receive(2, accepted(1, 1, 1, 1));
    assertThat(leader.status().commitIndex()).isZero();
    assertThat(leader.receive(3, accepted(1, 2, 1, 1)))
        .contains(new Effect.Apply(List.of(empty(1, 1))));
  }

  /** Raft paper, section 5.3. */
  @ParameterizedTest(name = "{1} answers in a cluster of {0}")
  @CsvSource({
    "1, 0, true",
    "3, 0, false",
    "3, 1, true",
    "3, 2, true",
    "5, 0, false",
    "5, 1, false",
    "5, 2, true",
    "5, 3, true",
    "5, 4, true"
  })
  void leaderCountsItselfTowardCommitMajority(int size, int answers, boolean committed) {
    Node leader = node(1, IntStream.rangeClosed(1, size).toArray()).leading();
    for (int peer = 2; peer < 2 + answers; peer++) {
      leader.receive(peer, accepted(1, peer - 1, 1, 1));
    }
    assertThat(leader.status().commitIndex()).isEqualTo(committed ? 1 : 0);
  }

  /** Raft paper, figure 8. */
  @Test
  void S_08_entriesOfOlderTermsCommitOnlyWithEntryOfCurrentTerm() {
    Node leader = node(1, 1, 2, 3).log(1, 2).leading();
    leader.receive(2, accepted(3, 1, 2, 2));
    leader.receive(3, accepted(3, 2, 2, 2));
    assertThat(leader.status().commitIndex()).isZero();
    leader.receive(2, accepted(3, 3, 3, 3));
    assertThat(leader.status().commitIndex()).isEqualTo(3);
  }

  @Test
  void S_02_leaderCountsItselfTowardCommitOnlyAfterOwnSync() {
    Node leader = ReplicationTest.replicating();
    leader.propose("x");
    leader.receive(2, accepted(1, 3, 2, 2));
    assertThat(leader.status().commitIndex()).isEqualTo(1);
    leader.sync();
    assertThat(leader.status().commitIndex()).isEqualTo(2);
  }

  @Test
  void followerMajorityCommitsButLeaderAppliesOnlyAfterOwnSync() {
    Node leader = ReplicationTest.replicating();
    leader.propose("x");
    leader.receive(2, accepted(1, 3, 2, 2));
    assertThat(Node.only(leader.receive(3, accepted(1, 4, 2, 2)), Effect.Apply.class)).isEmpty();
    assertThat(leader.status().commitIndex()).isEqualTo(2);
    assertThat(Node.only(leader.sync(), Effect.Apply.class)).hasSize(1);
  }

  @Test
  void S_16_beyondTheBoundOfUncommittedBytesProposalsAreRefusedUntilSomeCommit() {
    Node leader = ReplicationTest.replicating();
    leader.propose("x".repeat(5000));
    assertThat(leader.propose("y")).containsExactly(new Effect.Refused(1, Refusal.OVERLOADED));
    leader.sync();
    leader.receive(2, accepted(1, 3, 2, 2));
    assertThat(Node.only(leader.propose("y"), Effect.Accepted.class))
        .containsExactly(new Effect.Accepted(1, 3, 1));
  }

  @Test
  void S_16_smallProposalsAddUpToTheUncommittedBytesLimit() {
    Node leader = ReplicationTest.replicating();
    int taken = 0;
    while (leader.raft().refusal() == null && taken < 10_000) {
      leader.propose("small");
      taken++;
    }
    assertThat(taken).isBetween(10, 1_000);
    assertThat(leader.propose("y")).containsExactly(new Effect.Refused(1, Refusal.OVERLOADED));
  }

  @Test
  void committedEntriesAreAppliedInOrderWithoutGapsAcrossSmallBatches() {
    Node follower = node(1, 1, 2, 3).log(1, 1, 1, 1, 1, 1, 1, 1, 1, 1).following(2);
    follower.raft().step(new Input.Received(2, append(1, 1, 10, 1, 10)));
    List<Long> applied = new ArrayList<>();
    int pages = 0;
    do {
      for (Effect.Apply page :
          Node.only(follower.raft().drain(100, Long.MAX_VALUE), Effect.Apply.class)) {
        page.entries().forEach(entry -> applied.add(entry.index()));
        pages++;
      }
    } while (follower.raft().hasReady());
    assertThat(pages).isGreaterThan(1);
    assertThat(applied).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L);
  }

  @Test
  void aProposalToANodeThatDoesNotLeadIsRefused() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    assertThat(node.propose("x")).containsExactly(new Effect.Refused(1, Refusal.NOT_LEADER));
  }
}
