package org.rale.process.lab;

/** The program behind scripts/lab/jobs, with the arguments of {@link Runner}. */
public final class JobRunner {
  /** A test spends much of its time waiting for PostgreSQL. */
  private static final int AT_ONCE = 3;

  private JobRunner() {}

  public static void main(String[] names) {
    // The script discards standard output, where each guard reports every stop.
    System.setOut(System.err);
    Runner.run("org.rale.pg", System.getProperty("rale.jobs.tags"), AT_ONCE, names);
  }
}
