package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.rale.process.lab.ClusterSpec;
import org.rale.process.lab.Fixture;
import org.rale.process.lab.PatroniCluster;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.TwoSites;

/**
 * Runs the soak, the comparison of throughput, the sizes, the commands, two sites or the trials,
 * and prints the results.
 */
public final class PgFailoverBench {
  private static final String ROW = "%-8s %-17s %-10s %8s %8s %10s %12s %12s%n";
  private static final int ATTEMPTS = 3;

  private PgFailoverBench() {}

  public static void main(String[] arguments) {
    try {
      if (Options.SOAK_MINUTES > 0) {
        withCluster(
            Options.SERVERS.get(Options.SERVERS.size() - 1),
            cluster -> {
              new Soak(cluster).run();
              return true;
            });
      } else if (Options.PGBENCH_SECONDS > 0) {
        withCluster(
            2,
            cluster -> {
              new Throughput(cluster).compare();
              return true;
            });
      } else if (Options.SITES_SECONDS > 0) {
        withCluster(
            new TwoSites(Options.spec(2), /* paired= */ true),
            sites -> {
              new SiteBench(sites).run();
              return true;
            });
      } else if (!Options.DIMENSIONS.isEmpty()) {
        printSizes();
      } else if (!Options.COMMANDS.isEmpty()) {
        printCommands();
      } else if (!printTable()) {
        System.exit(1);
      }
    } catch (AssertionError | IllegalStateException e) {
      System.err.println("postgresql-failover: " + e.getMessage());
      System.exit(1);
    }
  }

  private static void printSizes() {
    Sizes.printHeader();
    for (Dimension dimension : Options.DIMENSIONS) {
      for (int size : dimension.sizes) {
        withCluster(
            dimension.newCluster(size),
            cluster -> {
              Sizes.measure(cluster, dimension, size);
              return true;
            });
      }
    }
  }

  private static void printCommands() {
    Commands.printHeader();
    for (String size : Options.COMMANDS) {
      Commands commands = new Commands(size);
      ClusterSpec spec = Dimension.spec(2, commands.settings(), Dimension.oldDatabase(2));
      // Two large clusters at once would need too much memory.
      Predicate<PgCluster> measurement =
          cluster -> {
            commands.measure(cluster);
            return true;
          };
      withCluster(new PgCluster(spec), measurement);
      withCluster(new PatroniCluster(spec, Options.SHORTEST_PATRONI), measurement);
      commands.print();
    }
  }

  /** Returns whether all trials have passed their checks. */
  private static boolean printTable() {
    boolean passed = true;
    System.out.printf(
        ROW,
        "servers",
        "fault",
        "client",
        "median",
        "worst",
        "lost rows",
        "stale reads",
        "unprotected");
    for (int servers : Options.SERVERS) {
      for (String fault : Options.FAULTS) {
        List<Trial.Outcome> runs = new ArrayList<>();
        while (runs.size() < Options.RUNS) {
          addRun(runs, servers, fault);
        }
        passed &= runs.stream().allMatch(Trial.Outcome::passed);
        for (String client : Options.CLIENTS) {
          List<Duration> outages =
              runs.stream().map(run -> run.clients().get(client).outage()).toList();
          System.out.printf(
              ROW,
              servers,
              fault,
              client,
              seconds(median(outages)),
              seconds(Collections.max(outages)),
              runs.stream().mapToLong(run -> run.clients().get(client).lostRows()).sum(),
              runs.stream().mapToLong(Trial.Outcome::staleReads).sum(),
              seconds(median(runs.stream().map(Trial.Outcome::unprotected).toList())));
        }
      }
    }
    return passed;
  }

  private static void addRun(List<Trial.Outcome> runs, int servers, String fault) {
    int number = runs.size() + 1;
    for (int attempt = 1; runs.size() < number; attempt++) {
      if (attempt > ATTEMPTS) {
        throw new AssertionError(
            ATTEMPTS + " clusters in a row were not stable: is the machine overloaded?");
      }
      withCluster(
          servers,
          cluster -> {
            Trial trial = new Trial(cluster, fault);
            if (!trial.prepare()) {
              System.err.println("  the primary or its standbys changed before the fault");
              return false;
            }
            Trial.Outcome outcome = trial.run();
            System.err.printf("  %d servers, %s, run %d: %s%n", servers, fault, number, outcome);
            runs.add(outcome);
            return outcome.passed();
          });
    }
  }

  /** Keeps the logs unless the action returns true. */
  private static void withCluster(int servers, Predicate<PgCluster> action) {
    withCluster(Options.newCluster(servers), action);
  }

  private static <T extends Fixture> void withCluster(T cluster, Predicate<T> action) {
    try (cluster) {
      boolean passed = false;
      try {
        cluster.start();
        passed = action.test(cluster);
      } finally {
        if (!passed || Options.KEEP) {
          System.err.println("  the logs are in " + cluster.keepLogs("postgresql-failover"));
        }
      }
    }
  }

  static Duration median(List<Duration> values) {
    List<Duration> sorted = values.stream().sorted().toList();
    return sorted.get((sorted.size() - 1) / 2).plus(sorted.get(sorted.size() / 2)).dividedBy(2);
  }

  static String seconds(Duration duration) {
    return String.format(Locale.ROOT, "%.2f", duration.toMillis() / 1000.0);
  }
}
