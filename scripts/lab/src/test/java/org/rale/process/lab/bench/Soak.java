package org.rale.process.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Severity;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;

/** Looks for false alarms and leaks, under pgbench and a random sequence of harmless events. */
final class Soak {
  private static final int CRITICAL_EXIT_CODE = 2;

  private final PgCluster cluster;
  private final Baseline before;
  private final Duration length = Duration.ofMinutes(Options.SOAK_MINUTES);
  private final Random random = new Random(Options.SEED);
  private final List<HarmlessEvent> deck = new ArrayList<>();
  private final Map<HarmlessEvent, Integer> counts = new EnumMap<>(HarmlessEvent.class);
  private final List<String> findings = new CopyOnWriteArrayList<>();
  private final Footprints thirdQuarter = new Footprints();
  private final Footprints lastQuarter = new Footprints();
  private long syncRevision;
  private volatile String latest = "the start";

  Soak(PgCluster cluster) {
    this.cluster = cluster;
    before = cluster.baseline();
    syncRevision = cluster.store().state().get(Key.SYNC).revision();
  }

  void run() {
    Server primary = cluster.primary();
    Pgbench pgbench = new Pgbench(cluster.client(), primary);
    cluster.moveStoreLeader(primary);
    pgbench.createTables();
    HarmlessEvent.prepare(cluster);
    if (Options.PAGE_WRITES > 0) {
      cluster.servers().forEach(server -> server.disk().limitPageWrites(Options.PAGE_WRITES));
    }
    List<String> earlierErrors = cluster.load().errors();
    Job workload = pgbench.start(length, Options.RATE);
    ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    long began = System.nanoTime();
    try {
      sampler.scheduleWithFixedDelay(this::sampleDiagnosis, 0, 1, TimeUnit.SECONDS);
      while (workload.isRunning()) {
        step(Duration.ofNanos(System.nanoTime() - began));
      }
    } finally {
      sampler.shutdownNow();
      System.out.printf(
          "%d s, %s: %d freezes, %d challenges, longest pause of writes %d ms%n",
          Duration.ofNanos(System.nanoTime() - began).toSeconds(),
          counts,
          logged("is frozen"),
          logged("is challenged"),
          before.longestGap().toMillis());
    }
    int rate = Pgbench.rateOf(workload);
    findings.addAll(lastQuarter.growthSince(thirdQuarter));
    assertThat(cluster.load().errors())
        .as("killed sessions")
        .containsExactlyInAnyOrderElementsOf(earlierErrors);
    assertThat(cluster.servers().stream().mapToLong(Server::cloneCount).sum())
        .as("clones")
        .isZero();
    cluster.judge();
    assertThat(findings).isEmpty();
    System.out.println("no harm with " + cluster.spec().servers() + " servers; " + rate + " tps");
  }

  /** A restart would hide a leak, so the second half has none. */
  private void step(Duration elapsed) {
    long quarter = elapsed.multipliedBy(4).dividedBy(length);
    HarmlessEvent event = draw();
    if (quarter < 2 || !event.restartsDaemon()) {
      latest = event + " at " + elapsed.toSeconds() + " s";
      cluster.note("event: " + latest);
      event.cause(cluster, random);
      counts.merge(event, 1, Integer::sum);
    }
    check();
    if (quarter >= 2) {
      (quarter == 2 ? thirdQuarter : lastQuarter).sample(cluster);
    }
  }

  /** Each event has its turn before any is repeated, so that a short soak sees all. */
  private HarmlessEvent draw() {
    if (deck.isEmpty()) {
      deck.addAll(Options.EVENTS);
      Collections.shuffle(deck, random);
    }
    return deck.remove(0);
  }

  /** The key's revision also reveals a change that was undone. */
  private void check() {
    Result verdict = cluster.primary().ralePg("check");
    if (verdict.exitCode() >= CRITICAL_EXIT_CODE) {
      report(verdict.output());
    }
    cluster.awaitWritesAfter(Options.PAUSE);
    before.assertSamePrimary();
    Until.holds(
        "the store answers",
        () -> {
          long revision = cluster.store().state().get(Key.SYNC).revision();
          if (revision != syncRevision) {
            syncRevision = revision;
            report("the synchronous standbys have changed");
          }
          return true;
        });
  }

  /** Sees what check would say during an event, without starting a JVM each time. */
  private void sampleDiagnosis() {
    try {
      cluster.store().diagnosis().problems().stream()
          .filter(problem -> problem.severity() == Severity.CRITICAL)
          .forEach(problem -> report("critical: " + problem.summary()));
    } catch (IllegalStateException e) {
      // The store is electing a leader. check() notices if that lasts.
    }
  }

  private void report(String finding) {
    String line = "after " + latest + ": " + finding;
    if (!findings.contains(line)) {
      System.out.println(line);
      findings.add(line);
    }
  }

  private long logged(String text) {
    return cluster.servers().stream().mapToLong(server -> server.agentLog().count(text)).sum();
  }
}
