package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/** Runs many seeds of a simulation on several threads, and reports what they covered. */
public final class SeedRunner {
  private static final long PROGRESS_NANOS = 10_000_000_000L;

  /** The maximum number of failures to print. */
  private static final int MOST_FAILURES = 5;

  private final long from;
  private final long seeds;
  private final long deadline;
  private final AtomicLong next;
  private final Coverage coverage;
  private final LongFunction<Coverage> simulation;
  private final List<Long> failed = new ArrayList<>();
  private final long begun = System.nanoTime();
  private long done;

  private SeedRunner(
      String[] args, Coverage.Situation[] situations, LongFunction<Coverage> simulation) {
    long minutes = Long.parseLong(args[3]);
    this.from = Long.parseLong(args[1]);
    this.seeds = Long.parseLong(args[2]);
    this.coverage = new Coverage(situations);
    this.simulation = simulation;
    this.deadline = minutes == 0 ? Long.MAX_VALUE : minutes * 60_000_000_000L;
    this.next = new AtomicLong(from);
  }

  /**
   * Returns whether all seeds held, and covered every situation often enough.
   *
   * @param args {@code many FROM SEEDS MINUTES JOBS}, where 0 minutes mean no limit
   * @param simulation runs one seed; throws an {@link AssertionError} with the report if it fails
   */
  public static boolean many(
      String[] args, Coverage.Situation[] situations, LongFunction<Coverage> simulation)
      throws InterruptedException {
    return new SeedRunner(args, situations, simulation).many(Integer.parseInt(args[4]));
  }

  private boolean many(int jobs) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < jobs; i++) {
      threads.add(Thread.ofPlatform().name("sim-" + i).start(this::work));
    }
    for (Thread thread : threads) {
      while (thread.isAlive()) {
        thread.join(PROGRESS_NANOS / 1_000_000);
        progress();
      }
    }
    return tell();
  }

  private void work() {
    for (long seed = next.getAndIncrement();
        seed < from + seeds && System.nanoTime() - begun < deadline && !enough();
        seed = next.getAndIncrement()) {
      try {
        passed(simulation.apply(seed));
      } catch (Throwable e) {
        // Report bugs in the simulator too, not only violations that a judge has found.
        failed(seed, e);
      }
    }
  }

  private synchronized boolean enough() {
    return failed.size() >= MOST_FAILURES;
  }

  private synchronized void passed(Coverage covered) {
    done++;
    coverage.add(covered);
  }

  private synchronized void failed(long seed, Throwable e) {
    done++;
    failed.add(seed);
    System.out.println(
        e instanceof AssertionError
            ? e.getMessage()
            : "seed " + seed + ": " + e + "\nto repeat it, use --seed " + seed);
    if (!(e.getCause() instanceof SimFailure)) {
      e.printStackTrace(System.out);
    }
  }

  private synchronized void progress() {
    double seconds = (System.nanoTime() - begun) / 1e9;
    System.out.printf(
        Locale.ROOT,
        "sim: %d seeds%s, %.1f seeds/s, %d failed%n",
        done,
        deadline == Long.MAX_VALUE ? " of " + seeds : "",
        done / seconds,
        failed.size());
  }

  private synchronized boolean tell() {
    System.out.println(coverage.table());
    List<String> missing = failed.isEmpty() ? coverage.missing(done) : List.of();
    missing.forEach(System.out::println);
    System.out.printf(Locale.ROOT, "sim: %d seeds from %d on; ", done, from);
    System.out.println(
        failed.isEmpty() ? "all held" : "these failed: " + failed + ", see above for each");
    return failed.isEmpty() && missing.isEmpty() && done > 0;
  }
}
