package org.rale.pg.rules.sync;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.DiskState;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.Witnesses;

/**
 * Decides when a primary that holds up commits gives way to a standby that is better off (P-12).
 */
public final class Resignation {
  /** A fault that returns this soon after a promotion follows the role, and not the machine. */
  private static final long RELAPSE_MS = 60_000;

  private static final long FIRST_DELAY_MS = 1000;
  private static final long LONGEST_DELAY_MS = 600_000;

  private enum Fault {
    DISK_STALLED("its disk holds up commits"),
    DISK_FAILING("its disk is full or failing"),
    UNREACHABLE("no other machine can connect to its PostgreSQL");

    final String text;

    Fault(String text) {
      this.text = text;
    }
  }

  private final DiskHealth disk;
  private final Witnesses witnesses;

  /** When the server last had no fault, and when the store last lacked the report of its fault. */
  private long soundAt = LONG_AGO;

  private long unreportedAt = LONG_AGO;

  /** Why this agent last resigned, and how much longer it would wait for the same reason. */
  private @Nullable Fault previous;

  private long delayMs;

  public Resignation(DiskHealth disk, Witnesses witnesses) {
    this.disk = disk;
    this.witnesses = witnesses;
  }

  /** Returns whether a fast failover could promote a standby with a good disk now. */
  static boolean hasSuccessor(Observation seen, Predicate<String> isAlive) {
    ClusterState cluster = seen.cluster();
    if (cluster.term() != seen.token()
        || seen.paused()
        || !Successors.canReplace(cluster, seen.node())) {
      return false;
    }
    List<AgentReport> alive =
        cluster.members().stream()
            .filter(
                member -> cluster.quorum().contains(member.name()) && isAlive.test(member.name()))
            .toList();
    return alive.size() >= cluster.quorum().neededForFailover()
        && alive.stream().anyMatch(member -> member.disk() == DiskState.OK && member.isFit());
  }

  /**
   * Returns why the leader must resign now, if it must.
   *
   * @param heldSince when it took the lock
   */
  public Optional<String> decide(Observation seen, long heldSince, StandbyProgress progress) {
    Fault fault = fault(seen);
    if (fault == null || soundAt < heldSince) {
      soundAt = seen.now();
      unreportedAt = seen.now();
      return Optional.empty();
    }
    // If all disks have stalled, so has raled, and the standbys could not say so. Their reports
    // count once this server's own has arrived, and they have had twice as long as that took.
    AgentReport self = seen.cluster().member(seen.node());
    if (fault != Fault.UNREACHABLE && (self == null || !self.disk().isFaulty())) {
      unreportedAt = seen.now();
      return Optional.empty();
    }
    boolean relapse = fault == previous && soundAt - heldSince < RELAPSE_MS;
    long waitMs =
        Math.min(seen.policy().ttlMs(), 2 * (unreportedAt - soundAt)) + (relapse ? delayMs : 0);
    if (seen.since(unreportedAt) < waitMs
        || !hasSuccessor(seen, name -> fault == Fault.UNREACHABLE || progress.isStreaming(name))) {
      return Optional.empty();
    }
    previous = fault;
    delayMs = relapse ? Math.min(LONGEST_DELAY_MS, 3 * delayMs) : FIRST_DELAY_MS;
    return Optional.of(fault.text);
  }

  private @Nullable Fault fault(Observation seen) {
    if (witnesses.blamePrimary(seen)) {
      return Fault.UNREACHABLE;
    }
    return switch (disk.state(seen)) {
      case SLOW, HUNG -> disk.holdsUpSessions(seen) ? Fault.DISK_STALLED : null;
      case FAILING -> Fault.DISK_FAILING;
      case UNKNOWN, OK, STRAINED -> null;
    };
  }
}
