package org.rale.pg.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The first seeds of {@code scripts/sim --agent}. */
final class AgentSimulationTest {
  private static final int SEEDS = 850;

  @Test
  void simulationPassesAndEndsInFailoverForOneSeedOfEachFaultTheme() {
    runEvery(50);
  }

  @Test
  @Tag("slow")
  void simulationPassesAndEndsInFailoverForTenSeedsOfEachFaultTheme() {
    runEvery(5);
  }

  /** No judge may object, and each run must end with a failover. */
  private static void runEvery(int step) {
    long failovers =
        LongStream.iterate(1, seed -> seed <= SEEDS, seed -> seed + step)
            .map(seed -> Simulation.run(seed).of(Seen.TRIAL_FAILOVER))
            .sum();
    assertThat(failovers).isEqualTo(SEEDS / step);
  }

  @Test
  void theSameSeedGivesTheSameEventsAndAnotherSeedGivesOthers() {
    assertThat(events(1)).isEqualTo(events(1)).isNotEqualTo(events(2));
  }

  /** A failure is reported by running its seed again with a trace. */
  @Test
  @Tag("slow")
  void tracingDoesNotChangeARun() {
    for (long seed = 1; seed <= 10; seed++) {
      World traced = new World(seed, Set.of(), true);
      assertThat(Simulation.failureOf(traced)).isNull();
      assertThat(traced.coverage).isEqualTo(Simulation.run(seed));
    }
  }

  private static List<String> events(long seed) {
    World world = new World(seed, Set.of(), true);
    assertThat(Simulation.failureOf(world)).isNull();
    return world.events;
  }
}
