package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.accepted;
import static org.rale.raft.Node.append;
import static org.rale.raft.Node.entry;
import static org.rale.raft.Node.messages;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.only;
import static org.rale.raft.Node.send;
import static org.rale.raft.Node.voters;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;

/** How a follower protects its committed entries, and when it distrusts its own log. */
class FollowingTest {
  private static final long TERM = 4;

  /**
   * Returns a follower of node 2 whose four entries have the terms 1, 1, 2, 2. The first three are
   * committed.
   */
  private static Node committedToThree() {
    RaftSettings keepsAppliedEntries = Node.settings(1).withMemory(1 << 12, 1 << 12);
    Node node =
        node(1, 1, 2, 3).settings(keepsAppliedEntries).log(1, 1, 2, 2).term(TERM).following(2);
    node.receive(2, append(TERM, 1, 4, 2, 3));
    node.sync();
    assertThat(node.status().commitIndex()).isEqualTo(3);
    return node;
  }

  private static Node installing() {
    Node node = committedToThree();
    assertThat(only(node.step(arrived(9, 3)), Effect.Install.class)).hasSize(1);
    return node;
  }

  private static Message heartbeat(long commit) {
    return new Message.Heartbeat(TERM, commit, 0, 1);
  }

  private static SnapshotMeta meta(long index, long term) {
    return new SnapshotMeta(index, term, voters(1, 2, 3));
  }

  private static Input arrived(long index, long term) {
    return new Input.SnapshotArrived(2, meta(index, term));
  }

  private static void assertContradicts(Message request) {
    Node node = committedToThree();
    assertThat(node.receive(2, request)).isEmpty();
    assertThat(node.raft().logFault()).isEqualTo(LogFault.FORKED);
  }

  @Test
  void S_19_requestThatContradictsACommittedEntryIsIgnored() {
    assertContradicts(append(TERM, 5, 3, 1, 0));
    assertContradicts(append(TERM, 5, 2, 1, 0, entry(3, 3)));
    assertContradicts(append(TERM, 5, 1, 2, 0));
  }

  @Test
  void S_19_lateRequestThatAgreesWithTheCommittedEntriesIsAccepted() {
    Node node = committedToThree();
    assertThat(node.receive(2, append(TERM, 5, 1, 1, 0)))
        .containsExactly(send(2, accepted(TERM, 5, 1, 4)));
    assertThat(node.receive(2, append(TERM, 6, 2, 1, 0, entry(3, 2))))
        .containsExactly(send(2, accepted(TERM, 6, 3, 4)));
  }

  @Test
  void S_19_requestFromBeforeTheSnapshotIsAccepted() {
    Node node = node(1, 1, 2, 3).snapshot(5, 2).term(TERM).following(2);
    assertThat(node.receive(2, append(TERM, 5, 1, 1, 0)))
        .containsExactly(send(2, accepted(TERM, 5, 1, 5)));
  }

  @Test
  void S_17_malformedRequestCastsNoDoubtOnTheLog() {
    Node node = committedToThree();
    assertThat(node.receive(2, append(TERM, 5, -1, 0, 0))).isEmpty();
    assertThat(node.receive(2, append(TERM, 6, 4, -1, 0))).isEmpty();
    assertThat(node.receive(2, append(TERM, 7, 4, 2, 0, entry(6, 2)))).isEmpty();
    assertThat(node.raft().logFault()).isNull();
  }

  @Test
  void S_25_acceptedRequestEndsTheDoubtThatAContradictionRaised() {
    Node node = committedToThree();
    node.receive(2, append(TERM, 5, 3, 1, 0));
    node.receive(2, append(TERM, 6, 4, 2, 0));
    assertThat(node.raft().logFault()).isNull();
  }

  @Test
  void S_25_logIsRevertedWhileItLacksWhatAHeartbeatCommits() {
    Node node = committedToThree();
    node.receive(2, heartbeat(4));
    assertThat(node.raft().logFault()).isNull();
    node.receive(2, heartbeat(5));
    assertThat(node.raft().logFault()).isEqualTo(LogFault.REVERTED);
    node.receive(2, append(TERM, 5, 4, 2, 5, entry(5, TERM)));
    assertThat(node.raft().logFault()).isNull();
  }

  @Test
  void S_25_soleVoterQuitsIfALeaderKnowsOfEntriesThatItLacks() {
    Node node = node(1, 1).log(1).start();
    node.receive(2, heartbeat(9));
    node.sync();
    assertThat(node.raft().logFault()).isEqualTo(LogFault.FORKED);
    assertThat(node.receive(2, heartbeat(0))).isEmpty();
  }

  @Test
  void S_25_nodeThatCannotElectItselfDoesNotQuit() {
    Node outsider = node(1, 2).log(1).start();
    Node resigned = node(1, 1).log(1).start();
    resigned.step(new Input.Resign());
    for (Node node : List.of(outsider, resigned)) {
      node.receive(2, heartbeat(9));
      assertThat(node.raft().logFault()).isEqualTo(LogFault.REVERTED);
    }
  }

  @Test
  void S_07_newLeaderCommitsNothingBeforeItHasMatchedTheLog() {
    Node node = committedToThree();
    node.receive(3, new Message.Heartbeat(TERM + 1, 4, 0, 1));
    assertThat(node.status().commitIndex()).isEqualTo(3);
  }

  @Test
  void S_07_lateShortRequestDoesNotLowerWhatAHeartbeatMayCommit() {
    Node node = committedToThree();
    node.receive(2, append(TERM, 5, 1, 1, 0));
    node.receive(2, heartbeat(4));
    assertThat(node.status().commitIndex()).isEqualTo(4);
  }

  @Test
  void appendAtTheEndOfTheLogReportsNoCut() {
    Node node = committedToThree();
    node.receive(2, append(TERM, 5, 4, 2, 0, entry(5, TERM)));
    assertThat(node.notes()).noneMatch(note -> note.text().contains("cutting"));
  }

  @Test
  void installingNodeCommitsNothingAndTakesNoOtherSnapshot() {
    Node node = installing();
    node.receive(2, heartbeat(4));
    assertThat(node.status().commitIndex()).isEqualTo(3);
    assertThat(node.step(arrived(12, 3))).isEmpty();
    assertThat(
            node.receive(2, new Message.SnapshotPiece(TERM, meta(12, 3), 0, false, 0, Bytes.EMPTY)))
        .isEmpty();
  }

  @Test
  void installingNodeSaysOnceATickThatItIsBusy() {
    Node idle = committedToThree();
    idle.ticks(1);
    assertThat(messages(idle.receive(2, heartbeat(3)), Message.Syncing.class)).isEmpty();

    Node node = installing();
    node.ticks(1);
    assertThat(messages(node.receive(2, heartbeat(3)), Message.Syncing.class)).hasSize(1);
    assertThat(messages(node.receive(2, heartbeat(3)), Message.Syncing.class)).isEmpty();
  }

  @Test
  void S_19_snapshotMustAgreeWithTheLastCommittedEntry() {
    assertThat(committedToThree().step(arrived(9, 1))).isEmpty();
    assertThat(committedToThree().step(arrived(3, 3))).isEmpty();
    assertThat(only(committedToThree().step(arrived(9, 2)), Effect.Install.class)).hasSize(1);
  }

  @Test
  void snapshotThatIsOlderThanTheNodesOwnCountsAsInstalled() {
    Node node = node(1, 1, 2, 3).snapshot(5, 2).term(TERM).following(2);
    assertThat(node.step(arrived(3, 1)))
        .containsExactly(send(2, new Message.SnapshotResponse(TERM, 3, 0, true)));
  }
}
