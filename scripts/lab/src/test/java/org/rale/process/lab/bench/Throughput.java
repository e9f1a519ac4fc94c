package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.bench.ProcessorTimes.Kind;

/** pgbench's rate under rale-pg, and on the same two servers without any of RALE's processes. */
final class Throughput {
  private static final String ROW = "%-12s %-8s %6s %6s %11s %9s %6s %7s %7s%n";

  /** A run of pgbench, with its transactions a second. */
  private record Run(int rate, ProcessorTimes before, ProcessorTimes after) {
    long microsPerTransaction(Kind kind) {
      return Math.round(1e6 * after.coresSince(before, kind) / rate);
    }

    String percentOfCore(Kind kind) {
      return String.format(Locale.ROOT, "%.1f", 100 * after.coresSince(before, kind));
    }
  }

  private record Runs(Run synchronous, Run alone) {}

  private final PgCluster cluster;
  private final Server primary;
  private final Server standby;
  private final Pgbench pgbench;

  Throughput(PgCluster cluster) {
    this.cluster = cluster;
    primary = cluster.primary();
    standby = cluster.standby();
    pgbench = new Pgbench(cluster.client(), primary);
    // The judges' clients would take a share of the processors.
    cluster.servers().forEach(cluster.load()::detach);
  }

  static void printHeader() {
    System.out.println(
        "processor time on all machines: microseconds per transaction for PostgreSQL and the"
            + " stand-in, % of a core for the others");
    System.out.printf(
        ROW,
        "commits",
        "system",
        "tps",
        "ratio",
        "PostgreSQL",
        "stand-in",
        "raled",
        "agents",
        "guards");
  }

  /** Prints four rows, and leaves the cluster without its agents. */
  void compare() {
    Runs managed = underAgents();
    Runs plain = plain();
    print("synchronous", "rale-pg", managed.synchronous(), plain.synchronous());
    print("synchronous", "plain", plain.synchronous(), plain.synchronous());
    print("alone", "rale-pg", managed.alone(), plain.alone());
    print("alone", "plain", plain.alone(), plain.alone());
  }

  private static void print(String commits, String system, Run run, Run plain) {
    System.out.printf(
        ROW,
        commits,
        system,
        run.rate(),
        String.format(Locale.ROOT, "%.2f", (double) run.rate() / plain.rate()),
        run.microsPerTransaction(Kind.POSTGRESQL),
        run.microsPerTransaction(Kind.STAND_IN),
        run.percentOfCore(Kind.RALED),
        run.percentOfCore(Kind.AGENT),
        run.percentOfCore(Kind.GUARD));
  }

  private Runs underAgents() {
    Run synchronous = measure();
    standby.stopAgent();
    primary.awaitSql(
        "select application_name from pg_stat_replication where sync_state = 'quorum'",
        "rale-pg:alone");
    return new Runs(synchronous, measure());
  }

  /** Call this after {@link #underAgents}. */
  private Runs plain() {
    primary.stopAgent();
    cluster.machines().forEach(Machine::stopRaled);
    primary.run("rm", "-f", Server.DATA + "/standby.signal").require();
    List.of(primary, standby).forEach(server -> control(server, "restart"));
    waitFor("ANY 1 (*)");
    primary.awaitSql("select sync_state from pg_stat_replication", "quorum");
    Run synchronous = measure();
    control(standby, "stop");
    waitFor("");
    return new Runs(synchronous, measure());
  }

  /** "restart" also starts a stopped server, with the options of its last start. */
  private static void control(Server server, String action) {
    server.run("pg_ctl", "-D", Server.DATA, "-l", server.logs() + "/plain.log", action).require();
  }

  private void waitFor(String standbys) {
    primary.sql(
        "alter system set synchronous_standby_names = '" + standbys + "'",
        "select pg_reload_conf()");
    primary.awaitSql("show synchronous_standby_names", standbys);
  }

  private Run measure() {
    pgbench.createTables();
    primary.sql("checkpoint");
    Duration duration = Duration.ofSeconds(Options.PGBENCH_SECONDS);
    // The first run has the full-page writes, and the start of Java's processes.
    Pgbench.rateOf(pgbench.start(duration, 0));
    ProcessorTimes before = new ProcessorTimes(cluster);
    int rate = Pgbench.rateOf(pgbench.start(duration, 0));
    return new Run(rate, before, new ProcessorTimes(cluster));
  }
}
