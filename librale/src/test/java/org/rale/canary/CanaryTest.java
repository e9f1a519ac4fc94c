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
  private static final String CANARIES = "org.rale.canary.Canary#selected";
  private static final Program UNPATCHED = Program.unpatched();

  /** Compiles and runs nothing, so every build can afford it. */
  @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
  @MethodSource(CANARIES)
  void patchAppliesAndItsHeaderNamesExistingTests(Canary canary) throws IOException {
    assertThat(Program.patchedSources(canary.patch())).isNotEmpty();
    assertThat(canary.header().keySet())
        .as("the header of %s", canary)
        .contains("Rule", "Bug")
        .containsAnyOf("Scenario", "Test", "Trial")
        .isSubsetOf(
            "Rule", "Bug", "Scenario", "Test", "Trial", "Seeds", "Search", "Judges", "Note");
    for (Trial trial : canary.directedTrials()) {
      if (trial instanceof Trial.Scenario scenario) {
        assertThat(Canary.resources("scenarios", ".scenario")).contains(scenario.name());
      } else if (trial instanceof Trial.UnitTest test) {
        assertThat(Program.methods(UNPATCHED.find(test.className()), test.method()))
            .as("%s, in canary %s", test, canary)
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
    for (Trial trial : canary.directedTrials()) {
      Throwable failure =
          trial.run(patched).orElseThrow(() -> new AssertionError(trial + " misses " + canary));
      requireCausedByBug(canary, trial, failure);
    }
    if (canary.header().containsKey("Trial")
        && (canary.directedTrials().isEmpty() || Boolean.getBoolean("rale.canary.judges"))) {
      search(canary, patched);
    }
  }

  private static void search(Canary canary, Program patched) {
    Set<String> otherJudges = new TreeSet<>();
    int runs = 0;
    for (Trial trial : canary.randomTrials()) {
      runs++;
      Optional<Throwable> failure = trial.run(patched);
      if (failure.filter(canary::isExpectedJudge).isPresent()) {
        requireCausedByBug(canary, trial, failure.get());
        if (runs > 1) {
          System.out.printf("%s took %d runs; the best hint is \"%s\"%n", canary, runs, trial);
        }
        return;
      }
      failure.map(Canary::judge).ifPresent(otherJudges::add);
    }
    throw new AssertionError(
        "%s missed %s in %d seeds; other judges that objected: %s"
            .formatted(canary.field("Judges"), canary, runs, otherJudges));
  }

  private static void requireCausedByBug(Canary canary, Trial trial, Throwable failure) {
    assertThat(Canary.rootCause(failure))
        .as("%s must link with the classes that it doesn't patch", canary)
        .isNotInstanceOf(LinkageError.class);
    assertThat(trial.run(UNPATCHED)).as("%s, without %s", trial, canary).isEmpty();
  }
}
