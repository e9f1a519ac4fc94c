package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Message.AppendResponse.NO_REQUEST;
import static org.rale.raft.Node.accepted;
import static org.rale.raft.Node.append;
import static org.rale.raft.Node.entry;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.refused;
import static org.rale.raft.Node.send;

import java.util.List;
import org.junit.jupiter.api.Test;

/** What a follower does with entries and heartbeats. */
class AppendTest {

  /** Raft paper, figure 2, AppendEntries receiver 1. */
  @Test
  void anAppendOfAnOlderTermIsRefused() {
    Node node = node(1, 1, 2, 3).log(1, 3).start();
    assertThat(node.receive(2, append(2, 5, 1, 1, 0, entry(2, 2))))
        .containsExactly(send(2, refused(3, NO_REQUEST, 1, 0, 0, 0)));
    assertThat(node.raft().termAt(2)).isEqualTo(3);
  }

  /** Raft paper, figure 2, AppendEntries receiver 2. */
  @Test
  void anAppendIsRefusedIfTheLogLacksThePreviousEntry() {
    Node node = node(1, 1, 2, 3).log(1, 1).following(2);
    assertThat(node.receive(2, append(1, 5, 7, 1, 0)))
        .containsExactly(send(2, refused(1, 5, 7, 2, 1, 2)));
  }

  /** Raft paper, figure 2, AppendEntries receiver 2. */
  @Test
  void anAppendIsRefusedIfThePreviousEntryHasAnotherTerm() {
    Node node = node(1, 1, 2, 3).log(1, 1, 2, 2, 2).term(4).following(2);
    assertThat(node.receive(2, append(4, 5, 5, 3, 0)))
        .containsExactly(send(2, refused(4, 5, 5, 5, 2, 5)));
    assertThat(node.receive(2, append(4, 6, 4, 1, 0)))
        .containsExactly(send(2, refused(4, 6, 4, 2, 1, 5)));
  }

  /** Raft paper, figure 2, AppendEntries receiver 3. */
  @Test
  void conflictingEntryAndItsSuccessorsAreReplaced() {
    Node node = node(1, 1, 2, 3).log(1, 2, 2, 2).term(3).following(2);
    Entry fresh = entry(2, 3);
    assertThat(node.receive(2, append(3, 5, 1, 1, 0, fresh)))
        .containsExactly(
            new Effect.Persist(
                1, null, List.of(fresh), 0, List.of(new Effect.Send(2, accepted(3, 5, 2, 2)))));
  }

  /** Raft paper, figure 2, AppendEntries receiver 4. */
  @Test
  void S_07_delayedShorterAppendDoesNotTruncateLog() {
    Node node = node(1, 1, 2, 3).log(1, 1, 1).following(2);
    assertThat(node.receive(2, append(1, 5, 1, 1, 0, entry(2, 1))))
        .containsExactly(send(2, accepted(1, 5, 2, 3)));
    assertThat(node.status().lastIndex()).isEqualTo(3);
  }

  /** Raft paper, figure 2, AppendEntries receiver 5. */
  @Test
  void S_07_followerCapsLeaderCommitAtLastIndexMatchedByAppend() {
    Node node = node(1, 1, 2, 3).log(1, 1, 1).term(2).following(2);
    node.receive(2, append(2, 5, 1, 1, 3));
    assertThat(node.status().commitIndex()).isEqualTo(1);
    node.receive(2, append(2, 6, 2, 1, 3));
    assertThat(node.status().commitIndex()).isEqualTo(2);
  }

  @Test
  void S_07_heartbeatCommitsOnlyEntriesMatchedInCurrentTerm() {
    Node node = node(1, 1, 2, 3).log(1, 1, 1).term(2).following(2);
    node.receive(2, new Message.Heartbeat(2, 3, 0, 1));
    assertThat(node.status().commitIndex()).isZero();
    node.receive(2, append(2, 5, 2, 1, 0));
    node.receive(2, new Message.Heartbeat(2, 3, 0, 1));
    assertThat(node.status().commitIndex()).isEqualTo(2);
    node.receive(3, new Message.Heartbeat(3, 3, 0, 1));
    assertThat(node.status().commitIndex()).isEqualTo(2);
  }

  @Test
  void S_07_entriesMatchedWithOldLeaderAreNotCommittedByNewLeadersHeartbeat() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    node.receive(2, append(1, 5, 0, 0, 0, entry(1, 1), entry(2, 1), entry(3, 1)));
    node.receive(3, append(2, 6, 1, 1, 0));
    node.receive(3, new Message.Heartbeat(2, 3, 0, 1));
    assertThat(node.status().commitIndex()).isEqualTo(1);
  }

  @Test
  void heartbeatIsAnsweredImmediatelyEchoingItsRoundNumber() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    assertThat(node.receive(2, new Message.Heartbeat(1, 0, 6, 1)))
        .containsExactly(send(2, new Message.HeartbeatResponse(1, 6, -1)));
  }

  @Test
  void anOldLeadersHeartbeatIsAnsweredWithTheTermSoThatItStepsDown() {
    Node node = node(1, 1, 2, 3).term(4).start();
    assertThat(node.receive(2, new Message.Heartbeat(3, 0, 6, 1)))
        .containsExactly(send(2, new Message.HeartbeatResponse(4, 0, -1)));
  }

  @Test
  void appendOverlappingCommittedPrefixIsAccepted() {
    Node node = node(1, 1, 2, 3).snapshot(3, 1).log(1).following(2);
    assertThat(node.receive(2, append(1, 5, 0, 0, 3, entry(1, 1), entry(2, 1))))
        .containsExactly(send(2, accepted(1, 5, 2, 4)));
    node.receive(2, append(1, 6, 1, 1, 3, entry(2, 1), entry(3, 1), entry(4, 1), entry(5, 1)));
    assertThat(node.status().lastIndex()).isEqualTo(5);
  }

  @Test
  void S_07_duplicateAppendIsAcknowledgedAndChangesNothing() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    Message.AppendRequest request = append(1, 5, 0, 0, 0, entry(1, 1));
    node.receive(2, request);
    node.sync();
    assertThat(node.receive(2, request)).containsExactly(send(2, accepted(1, 5, 1, 1)));
  }
}
