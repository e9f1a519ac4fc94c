package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.bench.ProcessorTimes.Kind;

/**
 * pgbench's rate under rale-pg and with plain PostgreSQL, in alternating runs on the same servers.
 * For a plain run all of RALE's processes are suspended, so that they keep their compiled code.
 */
final class Throughput {
  /** Precedes each run, for the elections and reconnections that follow a suspension. */
  static final Duration SETTLING = Duration.ofSeconds(2);

  private static final int LIGHT_RATE = 20;

  /** A run of pgbench, with its transactions a second. */
  private record Run(int rate, ProcessorTimes before, ProcessorTimes after) {}

  private record Pair(Run managed, Run plain) {
    double ratio() {
      return (double) managed.rate() / plain.rate();
    }
  }

  private final PgCluster cluster;
  private final Server primary;
  private final Server standby;
  private final Pgbench pgbench;

  Throughput(PgCluster cluster) {
    this.cluster = cluster;
    primary = cluster.primary();
    standby = cluster.standby();
    pgbench = new Pgbench(cluster.client(), primary);
  }

  void compare() {
    cluster.machines().forEach(Throughput::runAsInstalled);
    cluster.moveStoreLeader(primary);
    cluster.awaitHealthy();
    // The judges' clients would take a share of the processors.
    cluster.servers().forEach(cluster.load()::detach);
    pgbench.createTables();
    age(pgbench, () -> suspendRale(List.of(standby, primary)));

    alternate("with a synchronous standby", this::plainWithStandby);
    standby.stopAgent();
    alternate("alone", this::plainAlone);
  }

  /** The laboratory's raled has only Java's first compiler, whose code is much slower. */
  static void runAsInstalled(Machine machine) {
    machine.useOptimizingCompiler();
    machine.restartRaled();
  }

  /**
   * A light load lets Java compile what it runs for a working database. The suspensions belong to
   * that, or the first ones would make it compile everything again during the measurement.
   */
  static void age(Pgbench pgbench, Supplier<Fault> suspension) {
    for (long left = Options.AGE.toSeconds(); left > 0; left -= 30) {
      suspension.get().healAfter(Duration.ofSeconds(3));
      Pgbench.rateOf(pgbench.start(Duration.ofSeconds(Math.min(30, left)), LIGHT_RATE));
    }
  }

  private void alternate(String title, Supplier<Run> plain) {
    // The first run has most of the full-page writes.
    measure();
    String synchronous = synchronousReceiver();
    List<Pair> pairs = new ArrayList<>();
    while (pairs.size() < Options.RUNS) {
      Pair pair = new Pair(measure(), plain.get());
      pairs.add(pair);
      System.err.printf("  %s: %d / %d%n", title, pair.managed().rate(), pair.plain().rate());
      if (!synchronousReceiver().equals(synchronous)) {
        throw new AssertionError(synchronous + " is not synchronous: is the machine overloaded?");
      }
    }
    print(title, pairs);
  }

  private String synchronousReceiver() {
    return primary.sql(
        "select application_name from pg_stat_replication where sync_state = 'quorum'");
  }

  private Run plainWithStandby() {
    Fault suspension = suspendRale(List.of(standby, primary));
    Run run = measure();
    suspension.heal();
    return run;
  }

  private Run plainAlone() {
    Fault suspension = suspendRale(List.of(primary));
    String names = primary.sql("show synchronous_standby_names");
    waitFor("");
    Fault standIn = primary.processes("DiscardingReceiver|walsender").suspend();
    Run run = measure();
    standIn.heal();
    waitFor(names);
    suspension.heal();
    return run;
  }

  /** The agents are suspended first and resumed last, since they watch the other processes. */
  private Fault suspendRale(List<Server> servers) {
    List<Fault> parts = new ArrayList<>();
    servers.forEach(server -> parts.add(0, server.agent().suspend()));
    parts.add(0, () -> cluster.moveStoreLeader(primary));
    cluster.machines().forEach(machine -> parts.add(0, machine.raled().suspend()));
    servers.forEach(server -> parts.add(0, Kind.GUARD.on(server).suspend()));
    return Fault.all(parts);
  }

  private void waitFor(String standbys) {
    primary.sql(
        "alter system set synchronous_standby_names = '" + standbys + "'",
        "select pg_reload_conf()");
    primary.awaitSql("show synchronous_standby_names", standbys);
  }

  private Run measure() {
    Pgbench.rateOf(pgbench.start(SETTLING, 0));
    ProcessorTimes before = new ProcessorTimes(cluster);
    int rate = Pgbench.rateOf(pgbench.start(Duration.ofSeconds(Options.PGBENCH_SECONDS), 0));
    return new Run(rate, before, new ProcessorTimes(cluster));
  }

  private void print(String title, List<Pair> pairs) {
    double managed = mean(pairs, pair -> pair.managed().rate());
    double plain = mean(pairs, pair -> pair.plain().rate());
    var ratios = pairs.stream().mapToDouble(Pair::ratio).summaryStatistics();
    System.out.printf(
        Locale.ROOT,
        "%s: %.0f tps under rale-pg, %.0f plain; ratio %.3f, in single pairs %.2f to %.2f%n",
        title,
        managed,
        plain,
        managed / plain,
        ratios.getMin(),
        ratios.getMax());
    System.out.printf("  %-12s", "% of a core");
    for (Kind kind : Kind.values()) {
      System.out.printf("%11s", kind.title);
    }
    System.out.println();
    printShares("primary", primary, pairs);
    printShares("standby", standby, pairs);
    printShares("witness", cluster.witness(), pairs);
  }

  private static void printShares(String role, Machine machine, List<Pair> pairs) {
    System.out.printf("  %-12s", role);
    for (Kind kind : Kind.values()) {
      double cores =
          mean(
              pairs,
              pair -> pair.managed().after().coresSince(pair.managed().before(), machine, kind));
      System.out.printf(Locale.ROOT, "%11.1f", 100 * cores);
    }
    System.out.println();
  }

  private static double mean(List<Pair> pairs, ToDoubleFunction<Pair> figure) {
    return pairs.stream().mapToDouble(figure).average().orElseThrow();
  }
}
