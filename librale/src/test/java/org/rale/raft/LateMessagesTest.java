package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.HEARTBEAT;
import static org.rale.raft.Node.accepted;
import static org.rale.raft.Node.append;
import static org.rale.raft.Node.entry;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.refused;

import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.rale.raft.ManualCluster.Packet;

/**
 * Tests delayed messages. Neither a message of an earlier term nor an outdated rejection may affect
 * the current state (S-07). Votes and heartbeats are datagrams, so they overtake appends on a slow
 * link.
 */
class LateMessagesTest {
  private static final long DISK = 7;

  /** Leads term 2 after it led term 1. */
  private static Node leadingAgain() {
    Node leader = node(1, 1, 2, 3).leading();
    leader.step(new Input.Woke(Node.TIMEOUT_MAX));
    leader.ticks(Node.TIMEOUT);
    leader.receive(2, new Message.PreVoteResponse(1, 2, Denial.NONE));
    leader.sync();
    return leader;
  }

  private static PeerStatus second(Node leader) {
    return leader.status().peers().stream()
        .filter(peer -> peer.id() == 2)
        .findFirst()
        .orElseThrow();
  }

  private static Predicate<Packet> to(int id, Class<? extends Message> kind) {
    return packet -> packet.to() == id && packet.is(kind);
  }

  private static boolean isAlarmed(ManualCluster cluster, int id) {
    return cluster.effects(id, Effect.Note.class).stream()
        .anyMatch(note -> note.event().level() == Event.Level.ERROR);
  }

  @Test
  void S_07_appendRejectionFromPreviousTermDoesNotChangeProgress() {
    Node leader = leadingAgain();
    List<Effect> effects = leader.receive(2, new Message.VoteResponse(2, Denial.NONE, 0));
    assertThat(leader.raft().role()).isEqualTo(Role.LEADER);
    long first =
        Node.messages(effects, Message.AppendRequest.class).stream()
            .mapToLong(Message.AppendRequest::sequence)
            .min()
            .orElseThrow();
    assertThat(first).as("requests before it are of term 1").isGreaterThan(1);
    leader.receive(2, accepted(2, first, 2, 2));
    for (long sequence = 0; sequence < first; sequence++) {
      leader.receive(2, refused(2, sequence, 1, 0, 0, 0));
    }
    assertThat(second(leader).mode()).isEqualTo("replicate");
    assertThat(second(leader).match()).isEqualTo(2);
  }

  @Test
  void S_07_staleVoteRequestDoesNotRevokeVoteOfCurrentTerm() {
    Node voter = node(2, 1, 2, 3).start();
    voter.receive(1, new Message.VoteRequest(2, 0, 0, false, DISK));
    voter.sync();
    List<Effect> effects = voter.receive(1, new Message.VoteRequest(1, 0, 0, false, DISK));
    assertThat(Node.messages(effects, Message.VoteResponse.class))
        .containsExactly(new Message.VoteResponse(2, Denial.NONE, DISK));
    effects = voter.receive(3, new Message.VoteRequest(1, 0, 0, false, DISK));
    assertThat(Node.messages(effects, Message.VoteResponse.class))
        .containsExactly(new Message.VoteResponse(2, Denial.OLD_TERM, DISK));
  }

  @Test
  void S_07_candidateStillWinsVoteOfNodeThatSentStaleTermDenial() {
    Node candidate = node(1, 1, 2, 3).candidate();
    candidate.receive(2, new Message.VoteResponse(1, Denial.OLD_TERM, 0));
    assertThat(Node.messages(candidate.ticks(2), Message.VoteRequest.class)).isNotEmpty();
    candidate.receive(2, new Message.VoteResponse(1, Denial.NONE, 0));
    assertThat(candidate.raft().role()).isEqualTo(Role.LEADER);
  }

  @Test
  void staleSnapshotResponseDoesNotEndCurrentSnapshotTransfer() {
    Node leader = node(1, 1, 2, 3).snapshot(9, 2).leading();
    leader.receive(2, refused(3, 1, 9, 1, 1, 1));
    assertThat(second(leader).mode()).isEqualTo("snapshot");
    assertThat(leader.receive(2, new Message.SnapshotResponse(3, 5, 0, true))).isEmpty();
    assertThat(second(leader).mode()).isEqualTo("snapshot");
  }

  /** (etcd TestOldMessages) */
  @Test
  void S_07_anAppendOfALeaderOfTwoTermsAgoChangesNoLog() {
    ManualCluster cluster = ManualCluster.led();
    cluster.elect(2);
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.receive(1, 2, append(2, 9, 2, 2, 2, entry(3, 2)));
    cluster.propose(1, "x");
    cluster.run(HEARTBEAT);
    for (int id : cluster.ids()) {
      assertThat(cluster.terms(id)).as("log of node %s", id).containsExactly(1L, 2L, 3L, 3L);
    }
  }

  /** The follower refuses it, and what is refused was acknowledged long ago. */
  @Test
  void S_06_S_07_delayedAppendOfPreviousTermDoesNotDisruptReplication() {
    ManualCluster cluster = ManualCluster.led();
    cluster.write(1, 5);
    cluster.hold(to(3, Message.AppendRequest.class));
    cluster.tick(1, HEARTBEAT);
    cluster.settle();
    List<Packet> late = cluster.takeHeld();
    assertThat(late).isNotEmpty();
    cluster.elect(2);
    cluster.elect(1);
    cluster.run(HEARTBEAT);

    late.forEach(packet -> cluster.receive(3, 1, packet.message()));
    cluster.settle();
    assertThat(cluster.peer(1, 3).mode()).isEqualTo("replicate");
    assertThat(isAlarmed(cluster, 1)).isFalse();
    cluster.write(1, 1);
    cluster.run(HEARTBEAT);
    assertThat(cluster.commit(3)).isEqualTo(cluster.commit(1));
  }

  @Test
  void S_07_delayedAppendsAfterReelectionTriggerNoNeedlessSnapshot() {
    ManualCluster cluster = new ManualCluster().memory(0).founders(Node.voters(1, 2, 3));
    cluster.elect(1);
    cluster.write(1, 5);
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.commit(3)).isEqualTo(6);
    cluster.hold(to(3, Message.AppendRequest.class));
    cluster.run(HEARTBEAT);
    cluster.step(1, new Input.Woke(Node.TIMEOUT_MAX));
    cluster.elect(1);

    cluster.release();
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.effects(1, Effect.SendSnapshot.class)).isEmpty();
    assertThat(cluster.peer(1, 3).mode()).isEqualTo("replicate");
  }

  /** Node 3 is down, and the answer to the late request arrives before the vote. */
  @Test
  void S_07_candidateWinsDespiteDelayedVoteRequestFromItsPreviousTerm() {
    ManualCluster cluster = ManualCluster.of(1, 2, 3);
    cluster.stop(3);
    cluster.hold(to(2, Message.VoteRequest.class));
    cluster.campaign(1);
    Packet late = cluster.takeHeld().get(0);
    cluster.hold(to(1, Message.VoteResponse.class));
    cluster.campaign(1);
    assertThat(cluster.raft(1).term()).isEqualTo(2);
    assertThat(cluster.status(2).votedFor()).isEqualTo(1);
    List<Packet> votes = cluster.takeHeld();

    cluster.receive(2, 1, late.message());
    cluster.settle();
    votes.forEach(packet -> cluster.receive(1, 2, packet.message()));
    assertThat(cluster.leader()).isEqualTo(1);
  }

  @Test
  void S_07_staleRejectionDoesNotRewindLeaderBelowMatchIndex() {
    ManualCluster cluster = ManualCluster.of(1, 2);
    cluster.elect(1);
    cluster.hold(to(2, Message.AppendRequest.class));
    cluster.propose(1, "a");
    cluster.propose(1, "b");
    cluster.settle();
    List<Packet> appends = cluster.takeHeld();
    cluster.hold(to(1, Message.AppendResponse.class));
    cluster.receive(2, 1, appends.get(1).message());
    cluster.settle();
    List<Packet> refusals = cluster.takeHeld();
    assertThat(refusals)
        .singleElement()
        .extracting(packet -> ((Message.AppendResponse) packet.message()).accepted())
        .isEqualTo(false);
    cluster.receive(2, 1, appends.get(0).message());
    cluster.settle();
    assertThat(cluster.peer(1, 2).match()).isEqualTo(2);

    cluster.step(1, new Input.LinkBroken(2));
    List<Effect> effects = cluster.receive(1, 2, refusals.get(0).message());
    assertThat(Node.messages(effects, Message.AppendRequest.class))
        .allSatisfy(request -> assertThat(request.prevIndex()).isEqualTo(2));
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.commit(2)).isEqualTo(3);
    assertThat(isAlarmed(cluster, 1)).isFalse();
  }

  /** (openraft issue 1500) */
  @Test
  void S_06_staleRejectionsAreNotMistakenForFollowerDataLoss() {
    ManualCluster cluster = ManualCluster.led();
    cluster.hold(packet ->
        packet.from() == 3
            && packet.message() instanceof Message.AppendResponse response
            && !response.accepted());
    for (int round = 0; round < 20; round++) {
      cluster.lose(packet ->
          packet.to() == 3
              && packet.message() instanceof Message.AppendRequest request
              && !request.entries().isEmpty());
      cluster.write(1, 1);
      cluster.run(HEARTBEAT);
      cluster.heal();
      cluster.step(1, new Input.LinkBroken(3));
      cluster.run(1);
    }
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.commit(3)).isEqualTo(cluster.commit(1));

    List<Packet> refusals = cluster.takeHeld();
    assertThat(refusals).isNotEmpty();
    refusals.forEach(packet -> cluster.receive(1, 3, packet.message()));
    cluster.run(HEARTBEAT);
    assertThat(cluster.peer(1, 3).mode()).isEqualTo("replicate");
    assertThat(isAlarmed(cluster, 1)).isFalse();
  }

  @Test
  void leaderIgnoresLatePreVoteGrant() {
    Node leader = ReplicationTest.replicating();
    for (int voter : List.of(2, 3)) {
      assertThat(leader.receive(voter, new Message.PreVoteResponse(1, 2, Denial.NONE))).isEmpty();
    }
    assertThat(leader.raft().role()).isEqualTo(Role.LEADER);
    assertThat(leader.raft().term()).isEqualTo(1);
  }

  @Test
  void S_02_writeCompletingAfterStepDownCommitsNothing() {
    Node leader = ReplicationTest.replicating();
    leader.propose("x");
    leader.receive(2, new Message.Heartbeat(2, 0, 0, 1));
    leader.sync();
    leader.receive(3, accepted(1, 4, 2, 2));
    assertThat(leader.raft().role()).isEqualTo(Role.FOLLOWER);
    assertThat(leader.status().commitIndex()).isEqualTo(1);
  }

  /** Node 1 does not know yet that node 2 leads the next term. */
  @Test
  void S_12_delayedHeartbeatResponsesDoNotConfirmNewReadAtDeposedLeader() {
    ManualCluster cluster = ManualCluster.led();
    cluster.hold(packet -> packet.is(Message.HeartbeatResponse.class));
    cluster.read(1);
    cluster.settle();
    List<Packet> late = cluster.takeHeld();
    assertThat(late).hasSize(2);
    cluster.cutOff(1);
    cluster.campaign(2);
    cluster.write(2, 1);
    assertThat(cluster.commit(2)).isGreaterThan(cluster.commit(1));

    assertThat(cluster.raft(1).role()).isEqualTo(Role.LEADER);
    cluster.read(1);
    late.forEach(packet -> cluster.receive(1, packet.from(), packet.message()));
    assertThat(cluster.effects(1, Effect.ReadReady.class)).as("the old read").hasSize(1);
    cluster.heal();
    cluster.run(Node.TIMEOUT_MAX);
    assertThat(cluster.effects(1, Effect.ReadReady.class)).hasSize(1);
    assertThat(cluster.effects(1, Effect.Refused.class))
        .extracting(Effect.Refused::refusal)
        .containsExactly(Refusal.LOST);
  }
}
