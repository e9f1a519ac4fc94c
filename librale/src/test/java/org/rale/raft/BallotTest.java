package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class BallotTest {
  private static final Membership THREE_AND_A_LEARNER =
      new Membership(
          List.of(
              Node.member(1, true),
              Node.member(2, true),
              Node.member(3, true),
              Node.member(4, false)));

  private final Ballot ballot = new Ballot(1);

  @Test
  void S_09_votesOfLearnersAndNonMembersDoNotCount() {
    ballot.answered(1, Denial.NONE);
    ballot.answered(4, Denial.NONE);
    ballot.answered(9, Denial.NONE);
    assertThat(ballot.isWon(THREE_AND_A_LEARNER)).isFalse();
    ballot.answered(3, Denial.NONE);
    assertThat(ballot.isWon(THREE_AND_A_LEARNER)).isTrue();
  }

  @Test
  void S_01_candidatesOwnVoteIsNotCountedImplicitly() {
    ballot.answered(2, Denial.NONE);
    assertThat(ballot.isWon(THREE_AND_A_LEARNER)).isFalse();
    ballot.answered(1, Denial.NONE);
    assertThat(ballot.isWon(THREE_AND_A_LEARNER)).isTrue();
  }

  @Test
  void firstDenialOfEachVoterIsReported() {
    assertThat(ballot.answered(2, Denial.LOG_BEHIND)).isTrue();
    assertThat(ballot.answered(2, Denial.VOTED_OTHER)).isFalse();
    ballot.answered(1, Denial.NONE);
    assertThat(ballot.isWon(THREE_AND_A_LEARNER)).isFalse();
    assertThat(ballot.describeRefusals(THREE_AND_A_LEARNER))
        .isEqualTo("node 2 has entries that this node lacks, node 3 did not answer");
  }

  @Test
  void S_07_denialNeverCancelsGrantedVoteInEitherOrder() {
    ballot.answered(1, Denial.NONE);
    ballot.answered(2, Denial.LEADER_HEARD);
    assertThat(ballot.answered(2, Denial.NONE)).isTrue();
    assertThat(ballot.answered(2, Denial.LEADER_HEARD)).isFalse();
    assertThat(ballot.isWon(THREE_AND_A_LEARNER)).isTrue();
  }
}
