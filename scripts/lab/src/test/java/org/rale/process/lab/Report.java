package org.rale.process.lab;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.opentest4j.TestAbortedException;

/** Prints a line for each test as it ends. scripts/release-check reads the first two words. */
final class Report implements TestExecutionListener {
  private final Map<TestIdentifier, Long> started = new HashMap<>();
  private final Map<TestIdentifier, String> reports = new HashMap<>();
  private final Map<String, Integer> outcomes = new TreeMap<>();
  private final String label;

  /**
   * @param label follows the name of each test
   */
  Report(String label) {
    this.label = label;
  }

  /** Whether something ran, and nothing failed. */
  synchronized boolean hasPassed() {
    return outcomes.containsKey("passed") && !outcomes.containsKey("FAILED");
  }

  synchronized void add(Report finished) {
    finished.outcomes.forEach((outcome, count) -> outcomes.merge(outcome, count, Integer::sum));
  }

  synchronized void passedEarlier(String name) {
    outcomes.merge("passed", 1, Integer::sum);
    System.out.println("passed  " + name + " (in an earlier run)");
  }

  /** Prints the totals, and returns the exit status. */
  synchronized int finish() {
    List<String> totals = new ArrayList<>();
    outcomes.forEach((outcome, count) -> totals.add(count + " " + outcome));
    System.out.println(String.join(", ", totals));
    if (!hasPassed() && !outcomes.containsKey("FAILED")) {
      System.out.println("No test has run: supply what the skipped ones need.");
    }
    return hasPassed() ? 0 : 1;
  }

  static String name(MethodSource source) {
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
  public synchronized void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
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
    StringBuilder text =
        new StringBuilder(
            "%-7s %s (%d s%s)\n"
                .formatted(
                    outcome,
                    title + label,
                    (System.nanoTime() - started.get(test)) / 1_000_000_000,
                    reports.getOrDefault(test, "")));
    for (; failure != null; failure = failure.getCause()) {
      text.append(failure.toString().indent(8));
      if (result.getStatus() == TestExecutionResult.Status.FAILED) {
        Stream.of(failure.getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("org.rale."))
            .forEach(frame -> text.append("          at " + frame + "\n"));
      }
    }
    System.out.print(text);
  }
}
