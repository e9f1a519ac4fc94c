package org.rale.pg.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The first seeds of {@code scripts/sim --agent}. */
final class AgentSimulationTest {
  private static final int SEEDS = 850;

  @Test
  void noJudgeObjectsAndEveryRunEndsWithAFailover() {
    long failovers =
        LongStream.rangeClosed(1, SEEDS)
            .parallel()
            .map(seed -> Simulation.run(seed).of(Seen.TRIAL_FAILOVER))
            .sum();
    assertThat(failovers).isEqualTo(SEEDS);
  }

  @Test
  void theSameSeedGivesTheSameEventsAndAnotherSeedGivesOthers() {
    assertThat(events(1)).isEqualTo(events(1)).isNotEqualTo(events(2));
  }

  /** A failure is reported by running its seed again with a trace. */
  @Test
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
