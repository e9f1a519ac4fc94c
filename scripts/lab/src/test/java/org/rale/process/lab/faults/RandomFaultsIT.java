package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Database;
import org.rale.process.lab.Fault;
import org.rale.process.lab.LateAddress;
import org.rale.process.lab.Log;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.Trait;
import org.rale.process.lab.UnequalServers;
import org.rale.process.lab.Users;
import org.rale.process.lab.WithCluster;
import org.rale.process.lab.Work;

/**
 * One cluster meets fault after fault, each with what the earlier ones have left behind. The
 * options of scripts/postgresql/faults choose the database, its work and the sequence; without them
 * it is short and fixed.
 */
class RandomFaultsIT {
  /** The first server's hooks hang, and the second one's fail. Neither may matter. */
  private static final String HOOK = "case $RALE_PG_NODE in m1) sleep 60 ;; m2) exit 1 ;; esac";

  private static final List<Duration> DURATIONS =
      List.of(
          Duration.ZERO,
          Duration.ofSeconds(1),
          Duration.ofSeconds(4),
          PgCluster.TTL.multipliedBy(2));

  /** A run begins with one of these, because they make a server recover its data. */
  private static final List<StandardFault> RECOVERIES =
      List.of(
          StandardFault.POWER_CUT,
          StandardFault.KILL_STANDBY,
          StandardFault.CUT,
          StandardFault.CRASH_TWICE,
          StandardFault.RESTART_IN_REWIND,
          StandardFault.POWER_OFF,
          StandardFault.WAL_STALLED);

  /** Each step has a time limit, so the whole needs none. */
  @ClusterTest
  @WithCluster(
      agentSettings = {"on_promote = " + HOOK, "on_demote = " + HOOK},
      randomDatabase = true,
      loopDevices = true,
      limitSeconds = Integer.MAX_VALUE)
  void clusterSurvivesRandomFaults(PgCluster cluster) {
    Database database = cluster.spec().database();
    Random random = new Random(database.seed());
    System.out.printf(
        "seed %d: PostgreSQL %d with %s%n",
        database.seed(), cluster.spec().majorVersion(), database);
    Users users = new Users(cluster);
    if (database.has(Trait.BACKUPS)) {
      BackupRestoreIT.enableBackups(cluster, "never");
    }
    UnequalServers unequal = new UnequalServers(cluster);
    unequal.begin();
    List<StandardFault> all = List.of(StandardFault.values());
    List<StandardFault> first =
        database.firstFaults().isEmpty()
            ? List.of(RECOVERIES.get((int) (database.seed() % RECOVERIES.size())))
            : database.firstFaults();

    String wanted = System.getProperty("rale.lab.rounds", "4");
    long rounds = wanted.equals("each") ? all.size() : Long.parseLong(wanted);
    long budget = TimeUnit.MINUTES.toNanos(Long.getLong("rale.lab.minutes", Long.MAX_VALUE));
    long start = System.nanoTime();

    List<StandardFault> remaining = new ArrayList<>();
    for (int round = 1; round <= rounds && System.nanoTime() - start < budget; round++) {
      if (remaining.isEmpty()) {
        remaining.addAll(all);
      }
      StandardFault fault =
          round <= first.size()
              ? first.get(round - 1)
              : remaining.get(random.nextInt(remaining.size()));
      remaining.remove(fault);
      Duration duration = DURATIONS.get(random.nextInt(DURATIONS.size()));
      String title =
          "seed %d, round %2d: %-18s for %2d s"
              .formatted(database.seed(), round, fault, duration.toSeconds());
      cluster.note(title);
      try {
        users.work(round);
        cluster.awaitProtection();
        Baseline before = cluster.baseline();
        Server primary = survive(cluster, fault, duration);
        assertThat(cluster.violations()).isEmpty();
        if (fault == StandardFault.WAL_STALLED) {
          // A later rewind or clone could hide them.
          users.requireNoStrayFiles();
        }
        System.out.printf(
            "%s, without writes for %5d ms, primary is %s%n",
            title, before.longestGap().toMillis(), primary);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(title + ": " + e.getMessage(), e);
      }
    }
    users.judge();
    unequal.judge();
  }

  private static Server survive(PgCluster cluster, StandardFault fault, Duration duration) {
    Map<Server, Log> logs =
        cluster.servers().stream()
            .collect(Collectors.toMap(server -> server, server -> server.agentLog().fromNow()));
    Fault quiet =
        cluster.spec().database().work().contains(Work.QUIET)
            ? cluster.load().rest()
            : Fault.SELF_HEALING;
    LateAddress address = new LateAddress(cluster);
    fault.survive(
        cluster,
        duration,
        () -> {
          address.bringUp();
          return cluster.awaitProtection();
        });
    // The next fault must not meet a raled that is still starting.
    cluster.healAll();
    address.judge();
    cluster.awaitProtection();
    quiet.heal();
    logs.forEach((server, log) -> {
      boolean halfRewound =
          fault == StandardFault.RESTART_IN_REWIND
              && log.count("need to copy") > log.count("rewound to the primary");
      boolean keptCommits = !cluster.spec().isSynchronous() && log.count("its data are kept") > 0;
      // Only a clone can then remove what a crash has left ahead of the WAL.
      boolean unrewindable = log.count("no rewind required") > 0;
      assertThat(halfRewound || keptCommits || unrewindable ? 0 : log.count("cloned from"))
          .as("needless clones of " + server)
          .isZero();
    });
    return cluster.awaitWrites();
  }
}
