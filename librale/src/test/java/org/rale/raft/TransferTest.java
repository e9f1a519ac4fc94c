package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.accepted;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.send;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Handing leadership over (dissertation 3.10). */
class TransferTest {

  /** Raft dissertation, section 3.10. */
  @Test
  void upToDateTargetGetsTimeoutNowImmediately() {
    Node leader = ReplicationTest.replicating();
    assertThat(leader.step(new Input.Transfer(7, 2)))
        .containsExactly(send(2, new Message.TimeoutNow(1)));
  }

  /** Raft dissertation, section 3.10 steps 1 and 2. */
  @Test
  void transferBlocksProposalsAndWaitsForTargetToCatchUp() {
    Node leader = ReplicationTest.replicating();
    leader.propose("x");
    assertThat(leader.step(new Input.Transfer(7, 2))).isEmpty();
    assertThat(leader.propose("y")).containsExactly(new Effect.Refused(1, Refusal.TRANSFERRING));
    assertThat(leader.receive(2, accepted(1, 3, 2, 2)))
        .contains(send(2, new Message.TimeoutNow(1)));
  }

  /** Raft dissertation, section 3.10 step 3. */
  @Test
  void S_10_targetCampaignsImmediatelyAndGetsVotesDespiteLiveLeader() {
    Node target = node(2, 1, 2, 3).term(1).following(1);
    target.receive(1, new Message.TimeoutNow(1));
    List<Message.VoteRequest> requests = Node.messages(target.sync(), Message.VoteRequest.class);
    assertThat(requests).containsOnly(new Message.VoteRequest(2, 0, 0, true, 0));

    Node voter = node(3, 1, 2, 3).term(1).following(1);
    assertThat(Node.messages(voter.receive(2, requests.get(0)), Message.VoteResponse.class))
        .containsExactly(new Message.VoteResponse(2, Denial.NONE, 0));
  }

  /** Raft dissertation, section 3.10. */
  @Test
  void timedOutTransferFailsAndProposalsResume() {
    Node leader = ReplicationTest.replicating();
    leader.step(new Input.Transfer(7, 2));
    boolean refused = false;
    for (int tick = 0; tick < Node.LEASE; tick++) {
      List<Effect> effects = leader.ticks(1);
      refused |= effects.contains(new Effect.Refused(7, Refusal.BAD_TARGET));
      Node.sends(effects)
          .filter(send -> send.message() instanceof Message.AppendRequest)
          .forEach(send ->
              leader.receive(
                  send.to(),
                  accepted(1, ((Message.AppendRequest) send.message()).sequence(), 1, 1)));
    }
    assertThat(refused).isTrue();
    assertThat(Node.only(leader.propose("x"), Effect.Accepted.class)).hasSize(1);
  }

  @Test
  void transferToSelfOrUnknownNodeIsRejected() {
    Node leader = ReplicationTest.replicating();
    for (int target : new int[] {1, 9}) {
      assertThat(leader.step(new Input.Transfer(7, target)))
          .containsExactly(new Effect.Refused(7, Refusal.BAD_TARGET));
    }
    assertThat(Node.only(leader.propose("x"), Effect.Accepted.class)).hasSize(1);
  }

  @Test
  void defaultTargetIsMostUpToDateThenHighestPriority() {
    Node leader = ReplicationTest.replicating();
    leader.step(new Input.PeerPriority(3, 50));
    assertThat(leader.step(new Input.Transfer(7, 0)))
        .containsExactly(send(3, new Message.TimeoutNow(1)));
    Node other = ReplicationTest.replicating();
    other.step(new Input.PeerPriority(3, 50));
    other.propose("x");
    other.receive(2, accepted(1, 3, 2, 2));
    assertThat(other.step(new Input.Transfer(7, 0)))
        .containsExactly(send(2, new Message.TimeoutNow(1)));
  }

  @Test
  void learnerIgnoresTimeoutNow() {
    Membership membership = Node.voters(2, 3).with(Node.member(1, false));
    Node learner = node(1).membership(membership).term(1).following(2);
    assertThat(learner.receive(2, new Message.TimeoutNow(1))).isEmpty();
    assertThat(learner.raft().role()).isEqualTo(Role.FOLLOWER);
    assertThat(learner.raft().term()).isEqualTo(1);
  }

  @Test
  void timeoutNowFromNonLeaderIsIgnored() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    assertThat(node.receive(3, new Message.TimeoutNow(1))).isEmpty();
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
  }
}
