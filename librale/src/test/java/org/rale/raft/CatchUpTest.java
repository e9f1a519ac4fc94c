package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.HEARTBEAT;
import static org.rale.raft.Node.TIMEOUT_MAX;
import static org.rale.raft.Node.accepted;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.refused;
import static org.rale.raft.Node.voters;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a leader finds what a follower lacks, and how the follower gets it. */
class CatchUpTest {

  private static List<Message.AppendRequest> appends(List<Effect> effects, int to) {
    return Node.sends(effects)
        .filter(send -> send.to() == to && send.message() instanceof Message.AppendRequest)
        .map(send -> (Message.AppendRequest) send.message())
        .toList();
  }

  private static long[] terms(String text) {
    return Arrays.stream(text.split(" ")).mapToLong(Long::parseLong).toArray();
  }

  /** Raft paper, section 5.3, the faster back-up. */
  @ParameterizedTest(name = "leader {0}, follower {1}")
  @CsvSource(
      textBlock =
          """
          # leader, follower, the index behind which the leader goes on
          1 2 2 4 4 4 4,     1 2 2 3 3 3 3 3 3 3 3, 3
          1 2 2 3 4 4 4 5,   1 2 2 3 3 3 3 3 3 3 3, 4
          1 1 1 1,           1 2 2 4,               1
          1 1 1 1 1 1,       1 2 2 4,               1
          1 1 1 1,           1 2 2 4 4 4,           1
          1 1 1 4 5,         1 1 1 4,               4
          2 5 5 5 5 5 5 5 5, 2 4 4 4 4 4,           1
          2 2 2 2 2,         2 4 4 4 4 4 4 4,       1
          """)
  void leaderFindsLastMatchingIndexAfterSingleAppendRejection(
      String mine, String theirs, long agreed) {
    Node leader = node(1, 1, 2, 3).log(terms(mine)).term(8).candidate();
    Node follower = node(2, 1, 2, 3).log(terms(theirs)).term(8).start();
    List<Effect> effects = leader.receive(3, new Message.VoteResponse(9, Denial.NONE, 0));
    effects = follower.receive(1, appends(effects, 2).get(0));
    Message.AppendResponse answer = Node.messages(effects, Message.AppendResponse.class).get(0);
    assertThat(answer.accepted()).isFalse();
    assertThat(appends(leader.receive(2, answer), 2))
        .extracting(Message.AppendRequest::prevIndex)
        .containsExactly(agreed);
  }

  @Test
  void S_07_rejectionForDifferentIndexDoesNotMoveProbe() {
    Node leader = node(1, 1, 2, 3).log(1, 1).leading();
    assertThat(leader.receive(2, refused(2, 1, 3, 0, 0, 0))).isEmpty();
    assertThat(appends(leader.receive(2, refused(2, 1, 2, 1, 1, 1)), 2))
        .extracting(Message.AppendRequest::prevIndex)
        .containsExactly(1L);
  }

  @Test
  void probedFollowerGetsNextAppendOnlyAfterAnswering() {
    Node leader = node(1, 1, 2, 3).leading();
    leader.receive(2, accepted(1, 1, 1, 1));
    List<Effect> effects = leader.propose("x");
    assertThat(appends(effects, 2)).hasSize(1);
    assertThat(appends(effects, 3)).isEmpty();
    assertThat(appends(leader.receive(3, accepted(1, 2, 1, 1)), 3))
        .flatExtracting(Message.AppendRequest::entries)
        .extracting(Entry::index)
        .containsExactly(2L);
  }

  @Test
  void S_16_duplicateAcknowledgementDoesNotFreeAnotherInFlightSlot() {
    Node leader = ReplicationTest.replicating();
    long first = appends(leader.propose("x"), 2).get(0).sequence();
    for (int i = 1; i < Node.settings(1).maxInFlight(); i++) {
      assertThat(appends(leader.propose("x"), 2)).hasSize(1);
    }
    assertThat(appends(leader.propose("x"), 2)).isEmpty();
    assertThat(appends(leader.receive(2, accepted(1, first, 2, 2)), 2)).hasSize(1);
    assertThat(appends(leader.receive(2, accepted(1, first, 2, 2)), 2)).isEmpty();
  }

  @Test
  void S_16_appendsToUnreachableFollowerStopAtInFlightLimitAndResumeLater() {
    ManualCluster cluster = ManualCluster.led();
    AtomicInteger lost = new AtomicInteger();
    cluster.lose(packet ->
        packet.to() == 3 && packet.is(Message.AppendRequest.class) && lost.incrementAndGet() > 0);
    cluster.write(1, 9);
    assertThat(lost).hasValue(Node.settings(1).maxInFlight());
    assertThat(cluster.commit(1)).isEqualTo(10);
    cluster.heal();
    cluster.run(3 * TIMEOUT_MAX);
    assertThat(cluster.commit(3)).isEqualTo(10);
  }

  @Test
  void upToDateFollowerLeavesProbeModeAfterLinkRecovers() {
    ManualCluster cluster = ManualCluster.led();
    cluster.lose(packet -> packet.is(Message.AppendRequest.class));
    cluster.step(1, new Input.LinkBroken(2));
    cluster.settle();
    assertThat(cluster.peer(1, 2).mode()).isEqualTo("probe");
    cluster.heal();
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.peer(1, 2).mode()).isEqualTo("replicate");
  }

  @Test
  void followerWithLostResponsesLearnsCommitWithinTwoHeartbeatsOfHealing() {
    ManualCluster cluster = ManualCluster.led();
    cluster.lose(packet -> packet.from() == 3);
    cluster.write(1, 2);
    assertThat(cluster.commit(3)).isLessThan(3);
    cluster.heal();
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.commit(3)).isEqualTo(3);
  }

  @Test
  void newLeaderOverwritesFollowersHundredConflictingEntries() {
    long[] two = new long[100];
    long[] three = new long[100];
    Arrays.fill(two, 2);
    Arrays.fill(three, 3);
    ManualCluster cluster = new ManualCluster();
    cluster.start(node(1, 1, 2, 3).log(two).term(4).votedFor(2));
    cluster.start(node(3, 1, 2, 3).log(three));
    cluster.run(8 * TIMEOUT_MAX);
    assertThat(cluster.leader()).isEqualTo(3);
    assertThat(cluster.terms(1)).isEqualTo(cluster.terms(3)).hasSize(101);
    assertThat(cluster.commit(1)).isEqualTo(101);
  }

  /** Raft dissertation, section 4.2.1. */
  @Test
  void unreachableLearnerDoesNotBlockCommitsAndCatchesUp() {
    Membership membership = voters(1).with(Node.member(2, false));
    ManualCluster cluster = new ManualCluster().founders(membership);
    cluster.elect(1);
    cluster.cutOff(2);
    cluster.write(1, 10);
    cluster.run(TIMEOUT_MAX);
    assertThat(cluster.commit(1)).isEqualTo(11);
    cluster.heal();
    cluster.run(3 * TIMEOUT_MAX);
    assertThat(cluster.commit(2)).isEqualTo(11);
  }

  @Test
  void S_06_followerThatLostItsLogIsExcludedWhileOthersCommit() {
    ManualCluster cluster = ManualCluster.led();
    cluster.write(1, 5);
    cluster.run(HEARTBEAT);
    cluster.start(node(3, 1, 2, 3));
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.peer(1, 3).lost()).isTrue();
    assertThat(cluster.leader()).isEqualTo(1);
    cluster.write(1, 1);
    assertThat(cluster.commit(1)).isEqualTo(7);
    assertThat(cluster.status(3).lastIndex()).isZero();
  }
}
