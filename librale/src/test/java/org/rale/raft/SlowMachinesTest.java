package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.node;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Timeouts follow slow disks and pauses, and return afterwards. A tick is 10 ms. */
class SlowMachinesTest {
  private static final int SECOND = 100;

  private static void acknowledge(Node leader, int from) {
    long last = leader.status().lastIndex();
    leader.receive(from, Node.accepted(1, 1_000_000, last, last));
  }

  /** Ticks, while node 2 says that it waits for its disk. */
  private static void syncing(Node node, int ticks) {
    for (int i = 0; i < ticks; i++) {
      node.receive(2, new Message.Syncing(1));
      node.ticks(1);
    }
  }

  /** A follower of node 2 that has run for some seconds. */
  private static Node follower() {
    Node node = node(1, 1, 2, 3).term(1).following(2);
    follow(node, 3 * SECOND);
    return node;
  }

  private static void follow(Node node, int ticks) {
    for (int i = 0; i < ticks; i++) {
      node.ticks(1);
      node.receive(2, new Message.Heartbeat(1, 0, 0, 1));
    }
  }

  @Test
  void S_11_leaderStepsDownOnlyAfterTwentySecondsWhenAllDisksStall() {
    Node node = node(1, 1, 2, 3).leading();
    acknowledge(node, 2);
    node.propose("x");
    syncing(node, 20 * SECOND);
    assertThat(node.raft().role()).isEqualTo(Role.LEADER);
    syncing(node, 1);
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void S_11_aLeaderStepsDownWhenItsDiskTakesFourTimesAsLongAsTheOthers() {
    Node node = node(1, 1, 2, 3).leading();
    node.propose("x");
    syncing(node, SECOND);
    for (int i = 0; i < 3 * SECOND; i++) {
      acknowledge(node, 2);
      acknowledge(node, 3);
      node.ticks(1);
    }
    assertThat(node.raft().role()).isEqualTo(Role.LEADER);
    node.ticks(1);
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
    assertThat(node.notes()).last().extracting(Event::text).asString().contains("for 4010 ms");
  }

  @Test
  void followerReportsSyncingOnlyDuringSlowSync() {
    Node node = follower();
    Message heartbeat = new Message.Heartbeat(1, 0, 0, 1);
    node.receive(2, Node.append(1, 1, 0, 0, 0, Node.entry(1, 1)));
    assertThat(Node.messages(node.receive(2, heartbeat), Message.Syncing.class)).isEmpty();
    node.ticks(Node.HEARTBEAT);
    assertThat(Node.messages(node.receive(2, heartbeat), Message.Syncing.class)).hasSize(1);
    node.sync();
    node.ticks(1);
    assertThat(Node.messages(node.receive(2, heartbeat), Message.Syncing.class)).isEmpty();
  }

  @Test
  void candidateWaitsForVotersSlowSyncUnlessAnotherVoterDenies() {
    Node node = node(1, 1, 2, 3).candidate();
    syncing(node, 3 * SECOND);
    assertThat(node.raft().role()).isEqualTo(Role.CANDIDATE);
    node.receive(3, new Message.VoteResponse(1, Denial.VOTED_OTHER, 0));
    syncing(node, Node.TIMEOUT);
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  private static Node campaignAfter(Node node) {
    while (node.raft().role() != Role.PRE_CANDIDATE) {
      node.ticks(1);
    }
    node.receive(3, new Message.PreVoteResponse(1, 2, Denial.NONE));
    node.sync();
    return node;
  }

  @Test
  void processPauseIsNotCountedAsSlowSync() {
    Node node = follower();
    node.receive(2, Node.append(1, 1, 0, 0, 0, Node.entry(1, 1)));
    node.step(new Input.Woke(4 * SECOND));
    node.sync();
    assertThat(campaignAfter(node).status().timeoutTicks()).isEqualTo(Node.TIMEOUT);
  }

  @Test
  void defeatedCandidateDropsSlowDiskTimeoutExtension() {
    Node node = follower();
    node.receive(2, Node.append(1, 1, 0, 0, 0, Node.entry(1, 1)));
    follow(node, SECOND);
    node.sync();
    campaignAfter(node).receive(2, new Message.VoteResponse(2, Denial.VOTED_OTHER, 0));
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT + 2 * SECOND);
    node.receive(3, new Message.VoteResponse(2, Denial.VOTED_OTHER, 0));
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT);
  }

  /** A leader whose last write took a second on every node. */
  private static Node slowLeader() {
    Node node = node(1, 1, 2, 3).leading();
    node.propose("x");
    syncing(node, SECOND);
    node.sync();
    acknowledge(node, 2);
    acknowledge(node, 3);
    return node;
  }

  private static void hearOnly(Node leader, int peer, int ticks) {
    for (int i = 0; i < ticks; i++) {
      acknowledge(leader, peer);
      leader.ticks(1);
    }
  }

  @Test
  void leadershipTransferWaitsForSlowTargetUntilItDisconnects() {
    Node node = slowLeader();
    node.step(new Input.Transfer(7, 3));
    hearOnly(node, 2, 2 * SECOND);
    assertThat(node.raft().refusal()).isEqualTo(Refusal.TRANSFERRING);
    assertThat(node.step(new Input.Unlinked(3)))
        .contains(new Effect.Refused(7, Refusal.BAD_TARGET));
    assertThat(node.raft().refusal()).isNull();
  }

  @Test
  void transferToSilentNodeIsRejectedEvenWithSlowDisks() {
    Node node = slowLeader();
    hearOnly(node, 2, Node.LEASE + 1);
    assertThat(node.step(new Input.Transfer(7, 3)))
        .contains(new Effect.Refused(7, Refusal.BAD_TARGET));
  }

  @Test
  void aVoterDoesNotCampaignWhileItWritesItsVote() {
    Node node = node(1, 1, 2, 3).start();
    Message request = new Message.VoteRequest(1, 0, 0, false, 0);
    node.receive(2, request);
    assertThat(Node.messages(node.ticks(3 * SECOND), Message.PreVoteRequest.class)).isEmpty();
    assertThat(node.receive(2, request)).containsExactly(Node.send(2, new Message.Syncing(1)));
  }

  @Test
  void processPauseIsBroadcastAndRaisesTimeoutForTenSeconds() {
    Node node = follower();
    Message paused = new Message.Paused(1, 450);
    assertThat(node.step(new Input.Woke(40)))
        .containsExactly(Node.send(2, paused), Node.send(3, paused));
    follow(node, 10 * SECOND - 1);
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT + 45);
    follow(node, 1);
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT);
  }

  @Test
  void repeatedPausesOfAnyMemberRaiseTheTimeoutForThirtySeconds() {
    Node node = follower();
    node.receive(3, new Message.Paused(1, 300));
    follow(node, 15 * SECOND);
    node.receive(2, new Message.Paused(1, 400));
    follow(node, 30 * SECOND - 1);
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT + 40);
    follow(node, 1);
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT);
  }

  @Test
  void timeoutIgnoresPausesThatAreTooShortTooLongAtStartupOrOfNonMembers() {
    Node starting = node(1, 1, 2, 3).term(1).following(2);
    assertThat(starting.step(new Input.Woke(40))).isEmpty();
    Node node = follower();
    assertThat(node.step(new Input.Woke(Node.TIMEOUT - 1))).isEmpty();
    assertThat(node.step(new Input.Woke(SECOND))).isEmpty();
    node.receive(2, new Message.Paused(1, Integer.MAX_VALUE));
    node.receive(9, new Message.Paused(1, 400));
    assertThat(List.of(starting, node))
        .allMatch(each -> each.status().timeoutTicks() == Node.TIMEOUT);
  }

  @Test
  void S_13_leaderStaysAfterProcessPauseOnlyIfWithinRaisedElectionTimeout() {
    Node node = node(1, 1, 2, 3).leading();
    node.receive(3, new Message.Paused(1, 400));
    node.step(new Input.Woke(40), new Input.Tick());
    assertThat(node.raft().role()).isEqualTo(Role.LEADER);
    acknowledge(node, 3);
    acknowledge(node, 2);
    node.step(new Input.Woke(Node.TIMEOUT_MAX + 40));
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
  }
}
