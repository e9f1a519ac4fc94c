package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.node;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two nodes of three ask for pre-votes at the same time; the third one is dead. */
class SimultaneousPreVoteTest {
  private final ScriptCluster cluster = new ScriptCluster();
  private final List<String> said = new ArrayList<>();

  private void run(String... lines) {
    for (String line : lines) {
      said.addAll(cluster.run(line));
    }
  }

  private void bothAsk() {
    run("cluster 1 2 3", "node 1", "node 2", "node 3", "cut 3", "tick 1 10", "tick 2 10");
  }

  @Test
  void oneOfTwoPreCandidatesYieldsToAvoidSplitVote() {
    bothAsk();
    run("settle");
    assertThat(said)
        .contains(
            "1: asking for votes in term 1: 2 of 3 voters (nodes 1, 2) would elect node 1",
            "2: voting for node 1 in term 1")
        .noneMatch(line -> line.startsWith("2: asking for votes"));
    assertThat(cluster.run("status").get(0)).startsWith("1: leader term 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"deliver 1 2", "deliver 2 1"})
  void lowerIdWinsRegardlessOfDeliveryOrder(String first) {
    bothAsk();
    run(first, "settle");
    assertThat(cluster.run("status").get(0)).startsWith("1: leader term 1");
  }

  private static Denial answerTo(Node node, int from) {
    Message.PreVoteRequest request =
        new Message.PreVoteRequest(0, 1, node.status().lastIndex(), node.status().lastTerm());
    return Node.messages(node.receive(from, request), Message.PreVoteResponse.class)
        .get(0)
        .denial();
  }

  private static Node asking(int id) {
    Node node = node(id, 1, 2, 3).start();
    node.ticks(Node.TIMEOUT);
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
    return node;
  }

  @Test
  void higherIdGrantsPreVoteAndStopsCampaigning() {
    Node node = asking(2);
    assertThat(answerTo(node, 1)).isEqualTo(Denial.NONE);
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
  }

  /** A non-voter may send pre-votes forever without being elected. */
  @Test
  void S_10_preCandidateDoesNotYieldToNonVoter() {
    Node node = node(5, 5, 6, 7).start();
    node.ticks(Node.TIMEOUT);
    answerTo(node, 1);
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  /** The rival may be the only node that can reach a majority. */
  @Test
  void competingPreCandidateIsDeniedOnlyUntilFirstTimeout() {
    Node node = asking(1);
    assertThat(answerTo(node, 2)).isEqualTo(Denial.VOTED_OTHER);
    node.ticks(Node.TIMEOUT);
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
    assertThat(answerTo(node, 2)).isEqualTo(Denial.NONE);
  }

  @Test
  void preVoteIsGrantedToRivalThatHasDeniedThisNode() {
    Node node = asking(1);
    node.receive(2, new Message.PreVoteResponse(0, 1, Denial.LEADER_HEARD));
    assertThat(answerTo(node, 2)).isEqualTo(Denial.NONE);
  }
}
