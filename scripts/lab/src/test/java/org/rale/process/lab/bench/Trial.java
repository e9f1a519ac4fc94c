package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.rale.process.Until;
import org.rale.process.lab.Fault;
import org.rale.process.lab.History;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;

/** One run: a new cluster, a fault, and what the clients saw. */
final class Trial {
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final Duration SLOW_COMMIT = Duration.ofMillis(400);
  private static final long SAMPLE_MS = 100;

  private static final Set<StandardFault> KEEP_PRIMARY =
      EnumSet.of(
          StandardFault.STANDBY_LOST,
          StandardFault.STANDBY_CUT,
          StandardFault.STANDBY_DISK_SLOW,
          StandardFault.NETWORK_OUT);

  record Experience(Duration outage, long lostRows) {}

  record Outcome(
      Map<String, Experience> clients,
      long staleReads,
      boolean needlessFailover,
      Duration unprotected) {
    boolean passed() {
      return staleReads == 0
          && !needlessFailover
          && clients.values().stream().allMatch(client -> client.lostRows == 0);
    }

    @Override
    public String toString() {
      List<String> parts = new ArrayList<>();
      clients.forEach((name, client) ->
          parts.add(
              name
                  + " "
                  + client.outage.toMillis()
                  + " ms"
                  + (client.lostRows == 0 ? "" : " (" + client.lostRows + " ROWS LOST)")));
      parts.add("unprotected for " + unprotected.toMillis() + " ms");
      if (staleReads > 0) {
        parts.add(staleReads + " STALE READS");
      }
      if (needlessFailover) {
        parts.add("THE PRIMARY WAS REPLACED OR RESTARTED");
      }
      return String.join(", ", parts);
    }
  }

  private final PgCluster cluster;
  private final String name;
  private final StandardFault fault;
  private final List<Client> clients;

  /** When a sample last found that a standby could take over, and that none could. */
  private volatile long protectedAt = Long.MIN_VALUE;

  private volatile long unprotectedAt = Long.MIN_VALUE;

  Trial(PgCluster cluster, String name) {
    this.cluster = cluster;
    this.name = name;
    fault =
        switch (name) {
          case "lost", "diverged", "undiverged" -> StandardFault.POWER_OFF;
          case "killed" -> StandardFault.KILL_POSTGRES;
          default -> StandardFault.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'));
        };
    clients = Client.start(cluster, Options.CLIENTS);
  }

  /**
   * Arranges the worst case: the primary comes first in the clients' lists, and its machine leads
   * the store. Returns false if a change of roles has spoiled that.
   */
  boolean prepare() {
    Server primary = cluster.servers().get(0);
    if (cluster.primary() != primary) {
      return false;
    }
    shape(primary);
    cluster.moveStoreLeader(primary);
    awaitClients(History::isBrisk);
    if (Options.CHECKPOINT) {
      cluster.servers().forEach(server -> server.startSql("checkpoint"));
      cluster
          .servers()
          .forEach(server ->
              server.awaitSql(
                  "select count(*) > 0 from pg_stat_activity where wait_event ="
                      + " 'CheckpointDone'",
                  "t"));
    }
    return primary.isPrimary() && cluster.isProtected(primary);
  }

  private void shape(Server primary) {
    if (Options.CHECKPOINT) {
      // A standby can make a restartpoint only at a checkpoint that it has not used yet.
      primary.sql("checkpoint");
    }
    if (Options.DIRTY_MEGABYTES > 0) {
      primary.dirtyBuffers(Options.DIRTY_MEGABYTES);
      String end = primary.sql("select pg_current_wal_flush_lsn()");
      for (Server standby : cluster.standbys()) {
        standby.awaitSql("select pg_last_wal_replay_lsn() >= '" + end + "'", "t");
      }
    }
    if (Options.PAGE_WRITES > 0) {
      cluster.servers().forEach(server -> server.disk().limitPageWrites(Options.PAGE_WRITES));
    }
  }

  Outcome run() {
    List<Machine> bystanders = new ArrayList<>(cluster.machines());
    bystanders.removeAll(List.of(cluster.primary(), cluster.standby()));
    ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    try {
      sampler.scheduleWithFixedDelay(
          () -> sampleProtection(bystanders.get(0)), 0, SAMPLE_MS, TimeUnit.MILLISECONDS);
      return measure();
    } finally {
      sampler.shutdownNow();
    }
  }

  private Outcome measure() {
    String former = lastStart(cluster.load().commits());
    long began = System.nanoTime();
    Fault injected = inject();
    if (KEEP_PRIMARY.contains(fault) || fault == StandardFault.LINK_CUT) {
      // A needless failover takes time to show.
      observe(Duration.ofSeconds(5));
    } else {
      awaitClients(commits -> !lastStart(commits).equals(former));
    }
    // Writes may stall again while the standbys join, and the old primary may wake up.
    awaitClients(History::isBrisk);
    observe(Duration.ofMillis(1500));
    long ended = System.nanoTime();

    boolean needsRepair = cluster.spec().servers() == 2 && injected != Fault.SELF_HEALING;
    if (needsRepair) {
      injected.heal();
    }
    Until.holds("a standby could take over", LIMIT, () -> protectedAt > ended);
    long from = needsRepair ? ended : began;
    Duration unprotected = Duration.ofNanos(Math.max(unprotectedAt, from) - from);

    Server successor = cluster.awaitWrites();
    Map<String, Experience> seen = new LinkedHashMap<>();
    for (Client client : clients) {
      List<History.Commit> commits = client.commits();
      Set<String> rows = successor.sql("select id from load").lines().collect(Collectors.toSet());
      long lost =
          commits.stream().filter(commit -> !rows.contains(Long.toString(commit.id()))).count();
      seen.put(client.name(), new Experience(outage(commits, began, ended), lost));
    }
    boolean replaced = !lastStart(cluster.load().commits()).equals(former);
    return new Outcome(
        seen, cluster.load().staleAnswers(), replaced && KEEP_PRIMARY.contains(fault), unprotected);
  }

  /** Otherwise chance decides whether a lost primary has WAL that it has not sent. */
  private Fault inject() {
    Server primary = cluster.primary();
    Fault quiet = Fault.SELF_HEALING;
    if (name.equals("diverged")) {
      primary.processes("walsender").signal("STOP");
      primary.sql("set synchronous_commit = local", "create table unsent ()");
    } else if (name.equals("undiverged")) {
      quiet = cluster.load().rest();
      primary.awaitSql(
          "select bool_or(flush_lsn = pg_current_wal_insert_lsn()) from pg_stat_replication", "t");
    }
    Fault injected = fault.inject(cluster);
    quiet.heal();
    return injected;
  }

  private Duration outage(List<History.Commit> commits, long from, long to) {
    return fault == StandardFault.DISK_SLOW || fault == StandardFault.STANDBY_DISK_SLOW
        ? History.untilLastGap(commits, SLOW_COMMIT, from, to)
        : History.longestGap(commits, from, to);
  }

  private void sampleProtection(Machine observer) {
    long asked = System.nanoTime();
    try {
      if (cluster.isProtected(observer)) {
        protectedAt = asked;
        return;
      }
    } catch (IllegalStateException e) {
      // Without the store there is no failover either.
    }
    unprotectedAt = System.nanoTime();
  }

  private void observe(Duration duration) {
    long until = System.nanoTime() + duration.toNanos();
    awaitClients(commits -> commits.get(commits.size() - 1).acknowledged() > until);
  }

  private void awaitClients(Predicate<List<History.Commit>> condition) {
    for (Client client : clients) {
      Until.holds(
          "the client " + client.name() + " writes as expected",
          LIMIT,
          () -> condition.test(client.commits()));
    }
  }

  private static String lastStart(List<History.Commit> commits) {
    return commits.get(commits.size() - 1).instance().started();
  }
}
