package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.rale.agentkeys.AgentReport;
import org.rale.process.Until;

/**
 * Faults that any healthy cluster must survive, for tests, benchmarks and random sequences. They
 * strike the primary unless their name says otherwise.
 */
public enum StandardFault {
  KILL_POSTGRES(cluster -> kill(cluster.primary().postgres())),
  KILL_POSTMASTER(cluster -> kill(cluster.primary().postmaster())),
  KILL_GUARD(cluster -> kill(cluster.primary().guard())),
  KILL_AGENT(cluster -> cluster.primary().endAgent("KILL")),
  KILL_RALED(cluster -> cluster.primary().killRaled()),
  KILL_ALL(cluster -> cluster.primary().killAll()),
  KILL_STANDBY(cluster -> cluster.standby().killAgentAndPostgres()),
  SUSPEND_POSTGRES(cluster -> cluster.primary().postgres().suspend()),
  SUSPEND_POSTMASTER(cluster -> cluster.primary().postmaster().suspend()),
  SUSPEND_GUARD(cluster -> cluster.primary().guard().suspend()),
  SUSPEND_AGENT(cluster -> cluster.primary().agent().suspend()),
  SUSPEND_RALED(cluster -> cluster.primary().raled().suspend()),
  POWER_OFF(cluster -> cluster.primary().powerOff()),
  CUT(cluster -> cluster.primary().link().cut()),
  SWITCHOVER(cluster -> {
    cluster.switchOver();
    return Fault.SELF_HEALING;
  }),
  DISK_HUNG(cluster -> cluster.primary().disk().hang()),
  DISK_FULL(cluster -> cluster.primary().disk().fill()),
  DISK_SLOW(cluster -> cluster.primary().disk().delaySyncs(Duration.ofSeconds(1))),
  PORT_CLOSED(cluster -> cluster.primary().link().closePort(Server.PORT)),
  STANDBY_LOST(cluster -> cluster.standby().powerOff()),
  STANDBY_CUT(cluster -> cluster.standby().link().cut()),
  STANDBY_DISK_SLOW(cluster -> cluster.standby().disk().delaySyncs(Duration.ofSeconds(1))),

  /** Only between the primary and a standby. */
  LINK_CUT(cluster -> cluster.primary().link().cutFrom(cluster.standby())),

  /** The primary is lost, and a standby's PostgreSQL is killed in the middle of a fast failover. */
  LOST_THEN_KILLED(cluster -> {
    Server standby = cluster.standby();
    Fault loss = cluster.primary().powerOff();
    Unchecked.sleep(Duration.ofMillis(400));
    kill(standby.postgres());
    return loss;
  }),

  /** No machine reaches another for three seconds. */
  NETWORK_OUT(cluster -> {
    cluster.machine(1).link().cutAll().healAfter(Duration.ofSeconds(3));
    return Fault.SELF_HEALING;
  }),

  /** While the standbys are down, two timelines begin, usually in one segment. */
  CRASH_TWICE(cluster -> {
    Server primary = cluster.primary();
    Fault absence = Fault.all(cluster.standbys().stream().map(Server::stopAgent).toList());
    for (int crash = 0; crash < 2; crash++) {
      kill(primary.postgres());
      Until.holds(primary + " has recovered", primary::isPrimary);
    }
    absence.heal();
    return Fault.SELF_HEALING;
  }),

  /** The agent of a former primary is restarted once pg_rewind has begun to read. */
  RESTART_IN_REWIND(cluster -> {
    Server former = cluster.primary();
    Log log = former.agentLog().fromNow();
    Fault crash = former.divergeAndKill();
    cluster.awaitNewPrimary(former);
    crash.heal();
    log.await("pg_rewind: connected");
    former.endAgent("USR1").heal();
    return Fault.SELF_HEALING;
  }),

  /**
   * The WAL stalls while sessions create and rewrite tables, indexes and a database. Then the
   * primary loses power, and its successor creates objects with the same numbers.
   */
  WAL_STALLED(StrayFiles::inject),

  /** All machines lose power, and boot again at once. */
  POWER_CUT(cluster -> {
    // Otherwise the last machines could react to the loss of the first.
    Fault silence = cluster.machine(1).link().cutAll();
    cluster.machines().forEach(Machine::powerOff);
    silence.heal();
    cluster.machines().forEach(Machine::boot);
    return Fault.SELF_HEALING;
  });

  private static final Set<StandardFault> LOSE_PRIMARY =
      EnumSet.of(KILL_ALL, POWER_OFF, CUT, LOST_THEN_KILLED, WAL_STALLED);

  private final Function<PgCluster, Fault> injection;

  StandardFault(Function<PgCluster, Fault> injection) {
    this.injection = injection;
  }

  public Fault inject(PgCluster cluster) {
    cluster.expectDisruption(name());
    return injection.apply(cluster);
  }

  /**
   * Injects the fault, and heals it once it has lasted that long and writes have resumed. They must
   * not pause for more than {@link PgCluster#FAILOVER}, unless they must wait for its end.
   *
   * @return the primary of the recovered cluster
   */
  public Server survive(PgCluster cluster, Duration duration) {
    return survive(cluster, duration, cluster::awaitHealthy);
  }

  /** The same, with another way to wait for the recovery. */
  public Server survive(PgCluster cluster, Duration duration, Supplier<Server> recovery) {
    Baseline before = cluster.baseline();
    boolean stopsWrites = stopsWrites(cluster);
    Server former = cluster.primary();
    Fault fault = inject(cluster);
    if (stopsWrites) {
      if (LOSE_PRIMARY.contains(this)) {
        cluster.awaitNewPrimary(former);
      }
      fault.healAfter(duration);
      return recovery.get();
    }
    cluster.awaitWritesAfter(duration);
    fault.heal();
    Server primary = recovery.get();
    assertThat(before.longestGap())
        .as("time without writes after " + this)
        .isLessThan(PgCluster.FAILOVER);
    return primary;
  }

  private boolean stopsWrites(PgCluster cluster) {
    // With failover by the lock, a stall changes no role.
    boolean stalls =
        (this == DISK_HUNG || this == DISK_FULL || this == PORT_CLOSED)
            && (!cluster.spec().isFast()
                || cluster.store().state().members().stream().noneMatch(AgentReport::isHotStandby));
    return stalls
        || this == POWER_CUT
        || this == CRASH_TWICE
        || !cluster.spec().writesWithoutOneServer()
        || cluster.spec().database().work().contains(Work.QUIET);
  }

  private static Fault kill(Processes processes) {
    processes.kill().awaitExit();
    return Fault.SELF_HEALING;
  }
}
