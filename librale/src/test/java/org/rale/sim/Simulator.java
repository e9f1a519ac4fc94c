package org.rale.sim;

import java.util.Locale;

/** The entry point of {@code scripts/sim}. */
final class Simulator {
  private Simulator() {}

  /**
   * @param args {@code one SEED}, {@code shrink SEED}, or {@code many FROM SEEDS MINUTES JOBS},
   *     where 0 minutes means no limit. {@code scripts/sim} validates them
   */
  public static void main(String[] args) throws InterruptedException {
    long first = Long.parseLong(args[1]);
    boolean held =
        switch (args[0]) {
          case "one" -> one(first);
          case "shrink" -> shrink(first);
          default ->
              SeedRunner.many(
                  args, CoveragePoint.values(), seed -> Simulation.run(seed).coverage());
        };
    System.exit(held ? 0 : 1);
  }

  private static boolean shrink(long seed) {
    String report = Shrinker.shrink(seed);
    System.out.println(report == null ? "seed " + seed + " holds: nothing to shrink" : report);
    return report == null;
  }

  private static boolean one(long seed) {
    try {
      Simulation.Result result = Simulation.run(seed, true, ShrinkLimits.NONE);
      System.out.println(result.coverage().table());
      System.out.printf(
          Locale.ROOT,
          "seed %d holds: %d events, %d entries applied, %d writes done, trace %016x%n",
          seed,
          result.events(),
          result.applied(),
          result.writes(),
          result.hash());
      return true;
    } catch (AssertionError e) {
      System.out.println(e.getMessage());
      return false;
    }
  }
}
