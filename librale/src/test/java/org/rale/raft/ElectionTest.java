package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.send;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.bytes.Bytes;

/** Votes (section 5.2, 5.4.1). */
class ElectionTest {

  /** Raft paper, figure 2, RequestVote receiver 1. */
  @Test
  void aCandidateOfAnOlderTermGetsNoVote() {
    Node node = node(1, 1, 2, 3).term(5).start();
    assertThat(node.receive(2, new Message.VoteRequest(4, 9, 4, false, 0)))
        .containsExactly(send(2, new Message.VoteResponse(5, Denial.OLD_TERM, 0)));
  }

  /** Raft paper, figure 2, RequestVote receiver 2. */
  @Test
  void voterRepeatsVoteForSameCandidateButDeniesOthersInThatTerm() {
    Node node = node(1, 1, 2, 3).term(5).votedFor(3).start();
    assertThat(node.receive(2, new Message.VoteRequest(5, 9, 4, false, 0)))
        .containsExactly(send(2, new Message.VoteResponse(5, Denial.VOTED_OTHER, 0)));
    assertThat(node.receive(3, new Message.VoteRequest(5, 9, 4, false, 0)))
        .containsExactly(send(3, new Message.VoteResponse(5, Denial.NONE, 0)));
  }

  /** Raft paper, figure 2, RequestVote receiver 2, and section 5.4.1. */
  @ParameterizedTest(name = "a log to {1} of term {2} asks one to {3} of term {4}")
  @CsvSource(
      textBlock =
          """
          # vote, the asking log's last index and term, the voter's
          true,  1, 1, 1, 1
          true,  1, 2, 1, 1
          true,  2, 1, 1, 1
          true,  2, 2, 1, 1
          true,  2, 1, 2, 1
          true,  1, 2, 2, 1
          false, 1, 1, 2, 1
          false, 1, 1, 1, 2
          false, 2, 1, 1, 2
          false, 1, 1, 2, 2
          """)
  void voteIsGrantedOnlyToUpToDateLog(
      boolean vote, long lastIndex, long lastTerm, int voterIndex, long voterTerm) {
    long[] log = new long[voterIndex];
    Arrays.fill(log, voterTerm);
    Node voter = node(1, 1, 2, 3).log(log).start();
    assertThat(votes(voter.receive(2, new Message.VoteRequest(3, lastIndex, lastTerm, false, 0))))
        .containsExactly(new Message.VoteResponse(3, vote ? Denial.NONE : Denial.LOG_BEHIND, 0));
  }

  /** Raft paper, figure 2, All servers 2. */
  @Test
  void leaderStepsDownOnSeeingHigherTerm() {
    Node leader = ReplicationTest.replicating();
    leader.receive(2, new Message.HeartbeatResponse(7, 0, -1));
    assertThat(leader.raft().role()).isEqualTo(Role.FOLLOWER);
    assertThat(leader.raft().term()).isEqualTo(7);
    assertThat(leader.status().votedFor()).isZero();
  }

  /** Raft paper, figure 2, All servers 2. */
  @Test
  void leaderlessNodeInAnyRoleGrantsVoteInHigherTerm() {
    Node.Disk disk = node(1, 1, 2, 3).term(1);
    Node asking = disk.start();
    asking.ticks(Node.TIMEOUT);
    for (Node voter : List.of(disk.start(), asking, disk.candidate())) {
      Role role = voter.raft().role();
      long term = voter.raft().term() + 1;
      assertThat(votes(voter.receive(2, new Message.VoteRequest(term, 9, term, false, 0))))
          .as("as a %s", role)
          .containsExactly(new Message.VoteResponse(term, Denial.NONE, 0));
      assertThat(voter.raft().role()).isEqualTo(Role.FOLLOWER);
      assertThat(voter.status().votedFor()).isEqualTo(2);
    }
  }

  /** Raft paper, figure 2, Candidates 1. */
  @Test
  void S_01_termAndOwnVoteAreOnDiskBeforeVotesAreAskedFor() {
    Node node = node(1, 1, 2, 3).log(1).start();
    node.ticks(Node.TIMEOUT);
    Message.VoteRequest request = new Message.VoteRequest(2, 1, 1, false, 0);
    assertThat(node.receive(2, new Message.PreVoteResponse(1, 2, Denial.NONE)))
        .containsExactly(
            new Effect.Persist(
                1,
                new HardState(2, 1),
                List.of(),
                0,
                List.of(new Effect.Send(2, request), new Effect.Send(3, request))));
  }

  /** Raft paper, figure 2, Candidates 2. */
  @Test
  void candidateNeedsVotesFromMajorityOfDistinctMembers() {
    Node node = node(1, 1, 2, 3, 4, 5).candidate();
    node.receive(2, new Message.VoteResponse(1, Denial.NONE, 0));
    node.receive(2, new Message.VoteResponse(1, Denial.NONE, 0));
    node.receive(9, new Message.VoteResponse(1, Denial.NONE, 0));
    node.receive(4, new Message.VoteResponse(0, Denial.NONE, 0));
    node.receive(5, new Message.VoteResponse(1, Denial.LOG_BEHIND, 0));
    assertThat(node.raft().role()).isEqualTo(Role.CANDIDATE);
    node.receive(3, new Message.VoteResponse(1, Denial.NONE, 0));
    assertThat(node.raft().role()).isEqualTo(Role.LEADER);
  }

  @Test
  void S_01_theOwnVoteCountsOnlyWhenItIsDurable() {
    Node node = node(1, 1, 2, 3).start();
    node.ticks(Node.TIMEOUT);
    node.receive(2, new Message.PreVoteResponse(0, 1, Denial.NONE));
    node.receive(2, new Message.VoteResponse(1, Denial.NONE, 0));
    assertThat(node.raft().role()).isEqualTo(Role.CANDIDATE);
    node.sync();
    assertThat(node.raft().role()).isEqualTo(Role.LEADER);
  }

  /** Raft paper, figure 2, Candidates 3. */
  @Test
  void candidateBecomesFollowerOnAppendInItsTerm() {
    Node node = node(1, 1, 2, 3).candidate();
    node.receive(2, Node.append(1, 1, 0, 0, 0));
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
    assertThat(node.raft().leaderId()).isEqualTo(2);
    assertThat(node.status().votedFor()).isEqualTo(1);
  }

  /** Raft paper, figure 2, Candidates 4. */
  @Test
  void candidateStartsNewPreVoteAfterElectionTimeout() {
    Node node = node(1, 1, 2, 3).candidate();
    List<Effect> effects = node.ticks(Node.TIMEOUT);
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
    assertThat(Node.messages(effects, Message.PreVoteRequest.class))
        .contains(new Message.PreVoteRequest(1, 2, 0, 0));
  }

  @Test
  void voteRequestIsResentOnlyToVotersThatHaveNotAnswered() {
    Node node = node(1, 1, 2, 3, 4, 5).candidate();
    node.receive(2, new Message.VoteResponse(1, Denial.LOG_BEHIND, 0));
    List<Effect> effects = node.ticks(Node.HEARTBEAT + 1);
    assertThat(Node.sends(effects).map(Effect.Send::to)).containsOnly(3, 4, 5);
  }

  /** Raft dissertation, section 4.2.3. */
  @Test
  void S_10_followerThatHearsLeaderDeniesVoteAndKeepsItsTerm() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    assertThat(node.receive(3, new Message.VoteRequest(9, 9, 9, false, 0)))
        .containsExactly(send(3, new Message.VoteResponse(1, Denial.LEADER_HEARD, 0)));
    assertThat(node.raft().term()).isEqualTo(1);
    node.ticks(Node.TIMEOUT - 1);
    node.receive(2, new Message.Heartbeat(1, 0, 0, 1));
    assertThat(votes(node.receive(3, new Message.VoteRequest(9, 9, 9, false, 0))))
        .containsExactly(new Message.VoteResponse(1, Denial.LEADER_HEARD, 0));
  }

  @Test
  void S_10_leaderDoesNotStepDownForHigherTermVoteRequest() {
    Node leader = ReplicationTest.replicating();
    leader.receive(3, new Message.VoteRequest(9, 9, 9, false, 0));
    assertThat(leader.raft().role()).isEqualTo(Role.LEADER);
    assertThat(leader.raft().term()).isEqualTo(1);
  }

  /** Check-quorum: a leader that no majority acknowledges leads no longer than the lease. */
  @Test
  void S_10_leaderStepsDownAfterTimeoutWithoutMajorityAcknowledgement() {
    Node leader = ReplicationTest.replicating();
    leader.ticks(Node.LEASE);
    assertThat(leader.raft().role()).isEqualTo(Role.LEADER);
    leader.ticks(1);
    assertThat(leader.raft().role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void S_11_leaderStepsDownIfHeartbeatsButNoAppendsAreAnswered() {
    Node leader = ReplicationTest.replicating();
    for (int tick = 0; tick <= Node.LEASE; tick++) {
      leader.receive(2, new Message.HeartbeatResponse(1, 0, -1));
      leader.ticks(1);
    }
    assertThat(leader.raft().role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void S_13_leaderStepsDownAfterPausingForAnElectionTimeout() {
    Node leader = ReplicationTest.replicating();
    leader.step(new Input.Woke(Node.TIMEOUT_MAX - 1));
    assertThat(leader.raft().role()).isEqualTo(Role.LEADER);
    leader.step(new Input.Woke(Node.TIMEOUT_MAX));
    assertThat(leader.raft().role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void S_13_onlyMemberKeepsServingAfterAPause() {
    Node leader = node(1, 1).leading();
    leader.step(new Input.Woke(10 * Node.TIMEOUT_MAX));
    leader.ticks(1);
    assertThat(leader.step(new Input.Read(9))).containsExactly(new Effect.ReadReady(9, 1, 1));
  }

  @Test
  void S_13_onlyMemberDoesNotTakeALongPauseForAHangingDisk() {
    Raft leader = node(1, 1).leading().raft();
    leader.step(new Input.Propose(9, Bytes.utf8("c")));
    assertThat(leader.drain()).hasAtLeastOneElementOfType(Effect.Persist.class);
    leader.step(new Input.Woke(100_000));
    leader.step(new Input.Tick());
    assertThat(leader.role()).isEqualTo(Role.LEADER);
  }

  @Test
  void aPreCandidateThatGivesItsVoteAwayEndsItsOwnCampaign() {
    Node node = node(1, 1, 2, 3).term(1).start();
    node.ticks(Node.TIMEOUT);
    node.receive(2, new Message.VoteRequest(1, 0, 0, false, 0));
    node.receive(3, new Message.PreVoteResponse(1, 2, Denial.NONE));
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
    assertThat(node.raft().term()).isEqualTo(1);
  }

  @Test
  void S_19_secondLeaderOfSameTermIsLoggedAndNotFollowed() {
    Node leader = ReplicationTest.replicating();
    leader.receive(2, Node.append(1, 1, 0, 0, 0));
    assertThat(leader.raft().role()).isEqualTo(Role.LEADER);
    assertThat(leader.notes()).anyMatch(note -> note.text().contains("claims to lead term 1"));
  }

  private static List<Message.VoteResponse> votes(List<Effect> effects) {
    return Node.messages(effects, Message.VoteResponse.class);
  }
}
