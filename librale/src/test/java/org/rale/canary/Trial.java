package org.rale.canary;

import java.util.List;
import java.util.Optional;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** One run that may expose a bug. Its text is its line in a canary's header. */
sealed interface Trial {
  /** Returns the failure, or nothing if the program passes. */
  Optional<Throwable> run(Program program);

  /** A file in rale-pg's src/test/resources/scenarios, without its extension. */
  record Scenario(String name) implements Trial {
    @Override
    public Optional<Throwable> run(Program program) {
      return program.run("pg.sim.Scenario", name);
    }

    @Override
    public String toString() {
      return "Scenario: " + name;
    }
  }

  /** A JUnit test on real PostgreSQL. The class is named relative to org.rale. */
  record JobTest(String className, String method) implements Trial {
    @Override
    public Optional<Throwable> run(Program program) {
      Class<?> type = program.find(className);
      List<? extends DiscoverySelector> methods =
          Program.methods(type, method).map(m -> DiscoverySelectors.selectMethod(type, m)).toList();
      SummaryGeneratingListener listener = new SummaryGeneratingListener();
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(methods)
                  .enableImplicitConfigurationParameters(false)
                  .build(),
              listener);
      TestExecutionSummary summary = listener.getSummary();
      if (summary.getTestsSucceededCount() + summary.getTotalFailureCount() == 0) {
        throw new IllegalArgumentException(this + " ran no test");
      }
      return summary.getFailures().stream().map(failure -> failure.getException()).findFirst();
    }

    @Override
    public String toString() {
      return "Test: " + className + "#" + method;
    }
  }

  /** One run of a simulator. */
  record Seed(String simulator, long seed) implements Trial {
    @Override
    public Optional<Throwable> run(Program program) {
      return switch (simulator) {
        case "simulation" -> program.run("sim.Simulation", seed);
        case "rules" -> program.run("raft.RandomClusterTest", seed, seed % 2 == 0 ? 3 : 5);
        case "garbage" -> program.run("raft.InvalidMessagesTest", seed);
        case "agent" -> program.run("pg.sim.Simulation", seed);
        default -> throw new IllegalArgumentException("unknown simulator: " + simulator);
      };
    }

    @Override
    public String toString() {
      return "Seeds: " + seed;
    }
  }
}
