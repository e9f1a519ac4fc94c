package org.rale.process.lab;

import java.util.Map;
import org.junit.platform.launcher.core.LauncherFactory;

/** The program behind scripts/lab/jobs, with the arguments of {@link Selection}. */
public final class JobRunner {
  /** A test spends much of its time waiting for PostgreSQL. */
  private static final String AT_ONCE = "3";

  private JobRunner() {}

  public static void main(String[] names) {
    // The script discards standard output, where each guard reports every stop.
    System.setOut(System.err);
    String parallel = "junit.jupiter.execution.parallel.";
    Map<String, String> configuration =
        Map.of(
            parallel + "enabled",
            "true",
            parallel + "mode.default",
            "concurrent",
            parallel + "mode.classes.default",
            "concurrent",
            parallel + "config.strategy",
            "fixed",
            parallel + "config.fixed.parallelism",
            AT_ONCE,
            parallel + "config.fixed.max-pool-size",
            AT_ONCE);
    Report report = new Report("");
    LauncherFactory.create()
        .execute(
            Selection.discover(
                "org.rale.pg", System.getProperty("rale.jobs.tags"), names, configuration),
            report);
    System.exit(report.finish());
  }
}
