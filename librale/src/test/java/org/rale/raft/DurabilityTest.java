package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.accepted;
import static org.rale.raft.Node.append;
import static org.rale.raft.Node.empty;
import static org.rale.raft.Node.entry;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.send;

import java.util.List;
import org.junit.jupiter.api.Test;

/** What waits for the disk, and what a finished write may claim ({@link RaftOutput}). */
class DurabilityTest {

  /** Raft paper, figure 2, persistent state. */
  @Test
  void S_01_termAndVoteAreOnDiskBeforeTheVoteGoesOut() {
    Node node = node(1, 1, 2, 3).start();
    assertThat(node.receive(2, new Message.VoteRequest(1, 0, 0, false, 0)))
        .containsExactly(
            new Effect.Persist(
                1,
                new HardState(1, 2),
                List.of(),
                0,
                List.of(new Effect.Send(2, new Message.VoteResponse(1, Denial.NONE, 0)))));
  }

  @Test
  void S_01_repeatedVoteResponseAlsoWaitsForSync() {
    Node node = node(1, 1, 2, 3).start();
    Message.VoteRequest request = new Message.VoteRequest(1, 0, 0, false, 0);
    node.receive(2, request);
    Effect.Send vote = send(2, new Message.VoteResponse(1, Denial.NONE, 0));
    assertThat(node.receive(2, request)).isEmpty();
    assertThat(node.sync()).containsExactly(vote, vote);
    assertThat(node.receive(2, request)).containsExactly(vote);
  }

  @Test
  void S_02_entriesAreAcknowledgedOnlyAfterSync() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    Entry entry = entry(1, 1);
    assertThat(node.receive(2, append(1, 7, 0, 0, 0, entry)))
        .containsExactly(
            new Effect.Persist(
                1, null, List.of(entry), 0, List.of(new Effect.Send(2, accepted(1, 7, 1, 1)))));
  }

  @Test
  void S_02_entryTruncatedBeforeBeingWrittenIsNotAcknowledged() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    List<Effect> effects =
        node.step(
            new Input.Received(2, append(1, 7, 0, 0, 0, entry(1, 1))),
            new Input.Received(3, append(2, 8, 0, 0, 0, entry(1, 2))));
    assertThat(effects)
        .contains(
            new Effect.Persist(
                1,
                new HardState(2, 0),
                List.of(entry(1, 2)),
                0,
                List.of(new Effect.Send(3, accepted(2, 8, 1, 1)))));
  }

  @Test
  void S_02_appendsHandledTogetherArePersistedInOneBatch() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    List<Effect> effects =
        node.step(
            new Input.Received(2, append(1, 1, 0, 0, 0, entry(1, 1))),
            new Input.Received(2, append(1, 2, 1, 1, 0, entry(2, 1))));
    assertThat(effects)
        .containsExactly(
            new Effect.Persist(
                1,
                null,
                List.of(entry(1, 1), entry(2, 1)),
                0,
                List.of(
                    new Effect.Send(2, accepted(1, 1, 1, 1)),
                    new Effect.Send(2, accepted(1, 2, 2, 2)))));
  }

  @Test
  void S_07_writeCompletingAfterTruncationDoesNotAdvanceDurableIndex() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    Effect.Persist first = persist(node.receive(2, append(1, 1, 0, 0, 0, entry(1, 1))));
    // The leader of term 2 never saw entry 1; the one of term 3 has it.
    Effect.Persist cut = persist(node.receive(3, append(2, 1, 0, 0, 0, empty(1, 2))));
    Effect.Persist back = persist(node.receive(2, append(3, 1, 0, 0, 0, entry(1, 1), empty(2, 3))));

    node.step(new Input.Persisted(first.batch()));
    assertThat(node.status().durableIndex()).isZero();
    node.step(new Input.Persisted(cut.batch()));
    assertThat(node.status().durableIndex()).isZero();
    node.step(new Input.Persisted(back.batch()));
    assertThat(node.status().durableIndex()).isEqualTo(2);
  }

  @Test
  void S_02_followerAppliesCommittedEntriesOnlyAfterOwnSync() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    Entry entry = entry(1, 1);
    assertThat(Node.only(node.receive(2, append(1, 1, 0, 0, 1, entry)), Effect.Apply.class))
        .isEmpty();
    assertThat(node.status().commitIndex()).isEqualTo(1);
    assertThat(Node.only(node.sync(), Effect.Apply.class))
        .containsExactly(new Effect.Apply(List.of(entry)));
  }

  @Test
  void S_11_aLeaderWhoseDiskHangsStepsDownEvenIfNoOtherNodeCanLead() {
    Node node = node(1, 1).leading();
    node.propose("x");
    node.ticks(Node.settings(1).hangingDiskTicks());
    assertThat(node.raft().role()).isEqualTo(Role.LEADER);
    node.ticks(1);
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void candidateWaitsForSlowVoteSyncThenExtendsElectionTimeout() {
    Node node = node(1, 1, 2, 3).start();
    node.ticks(Node.TIMEOUT);
    node.receive(2, new Message.PreVoteResponse(0, 1, Denial.NONE));
    node.ticks(5 * Node.TIMEOUT_MAX);
    assertThat(node.raft().term()).isEqualTo(1);
    assertThat(node.raft().role()).isEqualTo(Role.CANDIDATE);

    assertThat(Node.messages(node.sync(), Message.VoteRequest.class)).isNotEmpty();
    int twoSyncs = 2 * 5 * Node.TIMEOUT_MAX;
    node.ticks(twoSyncs + Node.TIMEOUT - 1);
    assertThat(node.raft().role()).as("the voters may be as slow").isEqualTo(Role.CANDIDATE);
    node.ticks(1);
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  private static Effect.Persist persist(List<Effect> effects) {
    return Node.only(effects, Effect.Persist.class).get(0);
  }

  @Test
  void S_01_aNewTermIsWrittenEvenWithoutAVote() {
    Node node = node(1, 1, 2, 3).start();
    assertThat(node.receive(2, new Message.Heartbeat(5, 0, 0, 1)))
        .anyMatch(effect ->
            effect instanceof Effect.Persist write
                && new HardState(5, 0).equals(write.hardState()));
  }
}
