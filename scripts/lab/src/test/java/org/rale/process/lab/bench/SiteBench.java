package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.rale.process.Until;
import org.rale.process.lab.Fault;
import org.rale.process.lab.History;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.TwoSites;
import org.rale.process.lab.bench.ProcessorTimes.Kind;

/** The times and the cost of a second site. All runs use one pair of sites, which is judged. */
final class SiteBench {
  private static final String ROW = "%-58s %8s %8s%n";
  private static final Set<Kind> RALE = EnumSet.complementOf(EnumSet.of(Kind.POSTGRESQL));

  /** A run of pgbench: its transactions a second, and the cores that RALE has used at each site. */
  private record Run(int rate, Map<Kind, Double> coresHere, Map<Kind, Double> coresThere) {}

  private final TwoSites sites;
  private PgCluster writer;

  SiteBench(TwoSites sites) {
    this.sites = sites;
    writer = sites.first();
  }

  void run() {
    System.out.printf(ROW, "seconds", "median", "worst");
    print("without writes in a planned switch", this::plannedSwitch);
    print("from promote --force to the first write", this::forcedPromotion);
    print("from a new primary's first write until all others have it", this::failover);
    compareThroughput();
    sites.judge();
  }

  private void print(String title, Supplier<Duration> trial) {
    List<Duration> times = new ArrayList<>();
    while (times.size() < Options.RUNS) {
      Duration time = trial.get();
      System.err.println("  " + title + ": " + PgFailoverBench.seconds(time));
      times.add(time);
      sites.awaitFollowing(follower());
    }
    System.out.printf(
        ROW,
        title,
        PgFailoverBench.seconds(PgFailoverBench.median(times)),
        PgFailoverBench.seconds(Collections.max(times)));
  }

  private PgCluster follower() {
    return sites.other(writer);
  }

  private Duration plannedSwitch() {
    long began = System.nanoTime();
    sites.switchTo(follower());
    writer = follower();
    writer.awaitWrites();
    List<History.Commit> commits =
        Stream.of(writer, follower()).flatMap(site -> site.load().commits().stream()).toList();
    return History.longestGap(commits, began, System.nanoTime());
  }

  /** The lost site is silent, so the command waits for its answer. */
  private Duration forcedPromotion() {
    PgCluster lost = writer;
    writer = follower();
    Fault outage = sites.powerOff(lost);
    long began = System.nanoTime();
    writer.runningServer().ralePg("site", "promote", "--force", "--yes").require();
    writer.awaitWrites();
    Duration time = Duration.ofNanos(firstCommit(writer.primary(), began).acknowledged() - began);
    outage.heal();
    sites.healAll();
    lost.runningServer().ralePg("site", "demote", "--yes").require();
    sites.awaitFollowing(lost);
    sites.requireLostCommitsKept(lost);
    return time;
  }

  private Duration failover() {
    Server former = writer.primary();
    long began = System.nanoTime();
    Fault outage = former.powerOff();
    Server successor = writer.awaitNewPrimary(former);
    writer.awaitWrites();
    History.Commit first = firstCommit(successor, began);
    for (Server server : follower().servers()) {
      Until.holds(
          server + " follows " + successor,
          () -> server.yields("select count(*) from load where id = " + first.id(), "1"));
    }
    Duration time = Duration.ofNanos(System.nanoTime() - first.acknowledged());
    outage.heal();
    return time;
  }

  private History.Commit firstCommit(Server server, long since) {
    return writer.load().commits().stream()
        .filter(commit -> commit.sent() > since && commit.instance().server().equals(server.name()))
        .findFirst()
        .orElseThrow();
  }

  private void compareThroughput() {
    for (PgCluster site : List.of(writer, follower())) {
      site.machines().forEach(Throughput::runAsInstalled);
    }
    writer.awaitHealthy();
    Pgbench pgbench = new Pgbench(writer.client(), writer.primary());
    // The judges' clients would take a share of the processors.
    List<Fault> unjudged = new ArrayList<>();
    for (PgCluster site : List.of(writer, follower())) {
      site.servers().forEach(server -> unjudged.add(site.load().detach(server)));
    }
    pgbench.createTables();
    Throughput.age(pgbench, () -> makePlain(follower()));
    List<Run> managed = new ArrayList<>();
    List<Run> plain = new ArrayList<>();
    for (int run = 0; run < Options.RUNS; run++) {
      // This run has most of the full-page writes, and the reconnections after a suspension.
      measure(pgbench);
      managed.add(measure(pgbench));
      Fault suspension = makePlain(follower());
      plain.add(measure(pgbench));
      suspension.heal();
      System.err.printf("  pgbench: %d / %d%n", managed.get(run).rate(), plain.get(run).rate());
    }
    Fault.all(unjudged).heal();
    print("with a second site", managed);
    print("with plain asynchronous standbys", plain);
    System.out.printf(
        Locale.ROOT, "pgbench: ratio %.3f%n", mean(managed, Run::rate) / mean(plain, Run::rate));
  }

  private static void print(String title, List<Run> runs) {
    System.out.printf(
        Locale.ROOT,
        "pgbench %s: %.0f tps; RALE takes %s of a core at the writing site, and %s at the other%n",
        title,
        mean(runs, Run::rate),
        shares(runs, Run::coresHere),
        shares(runs, Run::coresThere));
  }

  private static String shares(List<Run> runs, Function<Run, Map<Kind, Double>> site) {
    List<String> parts = new ArrayList<>();
    double sum = 0;
    for (Kind kind : RALE) {
      double share = 100 * mean(runs, run -> site.apply(run).getOrDefault(kind, 0.0));
      parts.add(String.format(Locale.ROOT, "%s %.1f", kind.title, share));
      sum += share;
    }
    return String.format(Locale.ROOT, "%.0f %% (%s)", sum, String.join(", ", parts));
  }

  private static double mean(List<Run> runs, ToDoubleFunction<Run> figure) {
    return runs.stream().mapToDouble(figure).average().orElseThrow();
  }

  /** Its servers go on streaming, but RALE does not run there, and no agent can ask them. */
  private static Fault makePlain(PgCluster site) {
    List<Fault> parts = new ArrayList<>();
    for (Server server : site.servers()) {
      parts.add(0, server.agent().suspend());
      parts.add(0, server.link().closePort(Server.PORT));
    }
    site.machines().forEach(machine -> parts.add(0, machine.raled().suspend()));
    // An agent that resumed before its guard would take that for dead, and restart PostgreSQL.
    site.servers().forEach(server -> parts.add(0, Kind.GUARD.on(server).suspend()));
    return Fault.all(parts);
  }

  /** No run may begin with the backlog of the last, or end with a standby that does no work. */
  private Run measure(Pgbench pgbench) {
    awaitReplay(pgbench.primary());
    Pgbench.rateOf(pgbench.start(Throughput.SETTLING, 0));
    ProcessorTimes here = new ProcessorTimes(writer);
    ProcessorTimes there = new ProcessorTimes(follower());
    int rate = Pgbench.rateOf(pgbench.start(Duration.ofSeconds(Options.SITES_SECONDS), 0));
    Run run = new Run(rate, coresOfRale(writer, here), coresOfRale(follower(), there));
    awaitReplay(pgbench.primary());
    return run;
  }

  private static Map<Kind, Double> coresOfRale(PgCluster site, ProcessorTimes before) {
    ProcessorTimes now = new ProcessorTimes(site);
    Map<Kind, Double> cores = new EnumMap<>(Kind.class);
    for (Machine machine : site.machines()) {
      for (Kind kind : RALE) {
        cores.merge(kind, now.coresSince(before, machine, kind), Double::sum);
      }
    }
    return cores;
  }

  private static void awaitReplay(Server primary) {
    primary.awaitSql(
        "select count(*) from pg_stat_replication where replay_lsn >= '%s'"
            .formatted(primary.sql("select pg_current_wal_flush_lsn()")),
        "3");
  }
}
