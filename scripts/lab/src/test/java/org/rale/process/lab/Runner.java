package org.rale.process.lab;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.opentest4j.TestAbortedException;

/** The program behind scripts/lab/test. Its arguments are CLASS, CLASS#METHOD or METHOD. */
public final class Runner implements TestExecutionListener {
  private final Map<TestIdentifier, Long> started = new HashMap<>();
  private final Map<TestIdentifier, String> reports = new HashMap<>();
  private final Map<String, Integer> outcomes = new java.util.TreeMap<>();

  private Runner() {}

  public static void main(String[] names) {
    try {
      ClusterSpec.fromProperties();
    } catch (RuntimeException e) {
      refuse(e.getMessage());
    }
    run(
        Runner.class.getPackageName(),
        "laboratory & (" + System.getProperty("rale.lab.tags", "any()") + ")",
        ClusterExtension.PARALLEL,
        names);
  }

  /**
   * Runs the named tests, or all, among those of a package that match a tag expression, and exits.
   */
  static void run(String packageName, String tags, int atOnce, String[] names) {
    Set<String> unknown = new TreeSet<>(List.of(names));
    PostDiscoveryFilter byName =
        test -> {
          if (!(test.getSource().orElse(null) instanceof MethodSource source)) {
            return FilterResult.included("a container");
          }
          List<String> own =
              List.of(name(source), source.getJavaClass().getSimpleName(), source.getMethodName());
          unknown.removeAll(own);
          return FilterResult.includedIf(
              names.length == 0 || !Collections.disjoint(own, List.of(names)));
        };
    String parallel = "junit.jupiter.execution.parallel.";
    String threads = Integer.toString(atOnce);
    var launcher = LauncherFactory.create();
    var plan =
        launcher.discover(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectPackage(packageName))
                .filters(TagFilter.includeTags(tags), byName)
                .configurationParameters(
                    Map.of(
                        parallel + "enabled",
                        Boolean.toString(atOnce > 1),
                        parallel + "mode.default",
                        "concurrent",
                        parallel + "mode.classes.default",
                        "concurrent",
                        parallel + "config.strategy",
                        "fixed",
                        parallel + "config.fixed.parallelism",
                        threads,
                        parallel + "config.fixed.max-pool-size",
                        threads))
                .build());
    if (!unknown.isEmpty() || !plan.containsTests()) {
      refuse("no test matches " + (unknown.isEmpty() ? "the tags" : String.join(", ", unknown)));
    }
    Runner runner = new Runner();
    launcher.execute(plan, runner);
    List<String> totals = new ArrayList<>();
    runner.outcomes.forEach((outcome, count) -> totals.add(count + " " + outcome));
    System.out.println(String.join(", ", totals));
    boolean failed = runner.outcomes.containsKey("FAILED");
    if (!failed && !runner.outcomes.containsKey("passed")) {
      System.out.println("No test has run: supply what the skipped ones need.");
      failed = true;
    }
    System.exit(failed ? 1 : 0);
  }

  private static void refuse(String message) {
    System.err.println("test: " + message);
    System.exit(2);
  }

  private static String name(MethodSource source) {
    return source.getJavaClass().getSimpleName() + "#" + source.getMethodName();
  }

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    started.put(test, System.nanoTime());
  }

  @Override
  public synchronized void executionSkipped(TestIdentifier test, String reason) {
    executionStarted(test);
    executionFinished(test, TestExecutionResult.aborted(new TestAbortedException(reason)));
  }

  @Override
  public synchronized void reportingEntryPublished(
      TestIdentifier test, org.junit.platform.engine.reporting.ReportEntry entry) {
    reports.merge(
        test, ", " + String.join(", ", entry.getKeyValuePairs().values()), String::concat);
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Throwable failure = result.getThrowable().orElse(null);
    if (!test.isTest() && failure == null) {
      return;
    }
    String outcome =
        switch (result.getStatus()) {
          case SUCCESSFUL -> "passed";
          case ABORTED -> "skipped";
          case FAILED -> "FAILED";
        };
    outcomes.merge(outcome, 1, Integer::sum);
    String title = test.getDisplayName();
    if (test.getSource().orElse(null) instanceof MethodSource source) {
      title = name(source) + (title.startsWith(source.getMethodName()) ? "" : " " + title);
    }
    System.out.printf(
        "%-7s %s (%d s%s)%n",
        outcome,
        title,
        (System.nanoTime() - started.get(test)) / 1_000_000_000,
        reports.getOrDefault(test, ""));
    for (; failure != null; failure = failure.getCause()) {
      System.out.print(failure.toString().indent(8));
      if (result.getStatus() == TestExecutionResult.Status.FAILED) {
        Stream.of(failure.getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("org.rale."))
            .forEach(frame -> System.out.println("          at " + frame));
      }
    }
  }
}
