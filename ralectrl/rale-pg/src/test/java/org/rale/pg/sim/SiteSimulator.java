package org.rale.pg.sim;

import org.rale.sim.SeedRunner;

/** What {@code scripts/sim --agent --sites} starts. */
final class SiteSimulator {
  private SiteSimulator() {}

  /**
   * @param args {@code one SEED}, or those of {@link SeedRunner#many}
   */
  public static void main(String[] args) throws InterruptedException {
    boolean held =
        args[0].equals("many")
            ? SeedRunner.many(args, SiteSeen.values(), SiteSimulation::run)
            : SiteSimulation.print(Long.parseLong(args[1]));
    System.exit(held ? 0 : 1);
  }
}
