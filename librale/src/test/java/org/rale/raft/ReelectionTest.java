package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** With one of three nodes gone, each pause of another is an outage. The time here is virtual. */
class ReelectionTest {
  private static final long MS = 1000;

  @Test
  void leaderIsBackSoonAfterEachPauseOfEitherNode() {
    LongSummaryStatistics addedMs = new LongSummaryStatistics();
    for (int seed = 1; seed <= 20; seed++) {
      ElectionWorld world = withoutThirdNode(seed);
      Random random = new Random(seed);
      for (int pause = 0; pause < 20; pause++) {
        world.suspend(1 + random.nextInt(2), random.nextLong(400, 3000) * MS);
        long resumed = world.now();
        do {
          world.run(MS);
        } while (world.leader() == 0);
        addedMs.accept((world.now() - resumed) / MS);
        world.run(300 * MS);
      }
    }
    assertThat(addedMs.getMax()).as("%s", addedMs).isLessThan(350);
    assertThat(addedMs.getAverage()).as("%s", addedMs).isLessThan(30);
  }

  @Test
  void pauseDoesNotPostponeTheCampaignOfANodeWithoutALeader() {
    Node node = Node.node(1, 1, 2, 3).start();
    for (int tick = 0; tick < Node.TIMEOUT; tick++) {
      node.step(new Input.Woke(5 * Node.TIMEOUT), new Input.Tick());
    }
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  void S_10_onlyTheLeaderItselfGetsAPreVoteWhileItIsHeard() {
    Node node = Node.node(1, 1, 2, 3).term(1).following(2);
    Message request = new Message.PreVoteRequest(1, 2, 0, 0);
    assertThat(node.receive(3, request))
        .contains(Node.send(3, new Message.PreVoteResponse(1, 2, Denial.LEADER_HEARD)));
    assertThat(node.receive(2, request))
        .contains(Node.send(2, new Message.PreVoteResponse(1, 2, Denial.NONE)));
  }

  private static ElectionWorld withoutThirdNode(long seed) {
    RaftSettings[] defaults =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id ->
                new RaftSettings(10, id, 10, 15, 30, 5, 1 << 16, 64, 1 << 20, 1 << 20, 1_000, true))
            .toArray(RaftSettings[]::new);
    ElectionWorld world =
        new ElectionWorld(defaults, new ElectionWorld.Conditions(0.1, 0.1, 0, 0, 0, 0), seed);
    world.kill(3);
    world.run(5000 * MS);
    return world;
  }
}
