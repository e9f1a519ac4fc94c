package org.rale.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The first seeds of {@code scripts/sim}. */
final class SimulationTest {
  @Test
  void invariantsHoldForFirstThreeSeeds() {
    run(1, 3);
  }

  @Test
  @Tag("slow")
  void invariantsHoldForSeeds4To30() {
    run(4, 30);
  }

  private static void run(long first, long last) {
    long writes =
        LongStream.rangeClosed(first, last)
            .parallel()
            .map(seed -> Simulation.run(seed).writes())
            .sum();
    assertThat(writes).as("acknowledged writes").isPositive();
  }

  /** The hash covers the whole trace, so a real clock or an identity hash would change it. */
  @Test
  @Tag("slow")
  void theSameSeedGivesTheSameRun() {
    for (long seed = 1; seed <= 2; seed++) {
      assertThat(Simulation.run(seed, true, ShrinkLimits.NONE))
          .isEqualTo(Simulation.run(seed, true, ShrinkLimits.NONE));
    }
  }

  /** The order of Set.of and Map.of differs between processes. */
  @Test
  @Tag("slow")
  void theSameSeedGivesTheSameRunInAnotherProcess() throws Exception {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                "org.rale.sim.Simulator",
                "one",
                "1")
            .redirectErrorStream(true)
            .start();
    String said = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(other.waitFor()).as(said).isZero();
    assertThat(said)
        .endsWith(
            String.format("trace %016x%n", Simulation.run(1, true, ShrinkLimits.NONE).hash()));
  }

  @Test
  @Tag("slow")
  void anotherSeedGivesAnotherRun() {
    assertThat(Simulation.run(1).hash()).isNotEqualTo(Simulation.run(2).hash());
  }
}
