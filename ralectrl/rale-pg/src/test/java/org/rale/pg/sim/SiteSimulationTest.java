package org.rale.pg.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The first seeds of {@code scripts/sim --agent --sites}. */
final class SiteSimulationTest {
  @Test
  void simulationPassesAndEndsInFailoverForOneSeedOfEachTrial() {
    run(1, 5);
  }

  @Test
  @Tag("slow")
  void simulationPassesAndEndsInFailoverForFurtherSeeds() {
    run(6, 30);
  }

  /** A failure is reported by running its seed again with a trace. */
  @Test
  @Tag("slow")
  void tracingDoesNotChangeARun() {
    SiteSimulation traced = new SiteSimulation(1, true);
    SiteSimulation plain = new SiteSimulation(1, false);
    assertThat(traced.failure()).isNull();
    assertThat(plain.failure()).isNull();
    assertThat(traced.sites.first.coverage).isEqualTo(plain.sites.first.coverage);
  }

  private static void run(long from, long to) {
    assertThat(
            LongStream.rangeClosed(from, to)
                .map(seed -> SiteSimulation.run(seed).of(SiteSeen.TRIAL_FAILOVER)))
        .containsOnly(1L);
  }
}
