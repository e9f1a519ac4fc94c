package org.rale.canary;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the canaries of the module that runs it, so another module needs only a subclass. */
@Execution(ExecutionMode.CONCURRENT)
public class CanaryTest {
  private static final Program UNPATCHED = Program.unpatched();

  /** Compiles and runs nothing, so every build can afford it. */
  @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
  @MethodSource("org.rale.canary.Canary#selected")
  void patchChangesOnePlaceAndItsHeaderNamesWhatExists(Canary canary) throws IOException {
    assertThat(Program.patchedSources(canary.patch())).isNotEmpty();
    assertThat(canary.patch().hunks()).as("the places that %s changes", canary).isOne();
    assertThat(canary.header().keySet())
        .as("the header of %s", canary)
        .isIn(
            Set.of("Rule", "Bug", "Trial", "Seeds", "Judges"),
            Set.of("Rule", "Bug", "Scenario", "Judges"),
            Set.of("Rule", "Bug", "Test"));
    switch (canary.trials().getFirst()) {
      case Trial.Seed _ -> canary.judges().forEach(UNPATCHED::find);
      case Trial.Scenario(String name) -> {
        assertThat(Canary.resources("scenarios", ".scenario")).contains(name);
        canary.judges().forEach(UNPATCHED::find);
      }
      case Trial.JobTest(String className, String method) -> {
        assertThat(className).as("mutation testing covers the other tests").endsWith("JobIT");
        assertThat(Program.methods(UNPATCHED.find(className), method))
            .as("the test of %s", canary)
            .isNotEmpty();
      }
    }
  }

  /** The timeout is for bugs that cause an endless loop. */
  @Tag("release")
  @Tag("canary")
  @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
  @MethodSource("org.rale.canary.Canary#runnable")
  @Timeout(value = 60, unit = TimeUnit.MINUTES, threadMode = ThreadMode.SEPARATE_THREAD)
  void injectedBugMakesItsTestOrSimulatorFail(Canary canary) throws IOException {
    Program patched = Program.with(canary.patch());
    Set<String> otherJudges = new TreeSet<>();
    int runs = 0;
    for (Trial trial : canary.trials()) {
      runs++;
      Optional<Throwable> failure = trial.run(patched);
      if (failure.filter(canary::isCaughtBy).isPresent()) {
        requireCausedByBug(canary, trial, failure.get());
        if (runs > 1) {
          System.out.printf("%s took %d runs; the best hint is \"%s\"%n", canary, runs, trial);
        }
        return;
      }
      failure.map(Canary::judge).ifPresent(otherJudges::add);
    }
    throw new AssertionError(
        "%s was missed in %d runs; other judges that objected: %s"
            .formatted(canary, runs, otherJudges));
  }

  private static void requireCausedByBug(Canary canary, Trial trial, Throwable failure) {
    assertThat(Canary.rootCause(failure))
        .as("%s must link with the classes that it doesn't patch", canary)
        .isNotInstanceOf(LinkageError.class);
    assertThat(trial.run(UNPATCHED)).as("%s, without %s", trial, canary).isEmpty();
  }
}
