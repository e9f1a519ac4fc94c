package org.rale.pg.rules.sync;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.DiskState;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.Witnesses;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Finds the standbys that hold up a primary's commits. One that lags but advances, as during a bulk
 * load, is not among them.
 *
 * <p>A stalled standby returns once it has kept up for half a second, and a fault that recurs
 * lengthens that time.
 */
public final class StandbyProgress {
  /** The primary is polled more often for this long after it has written WAL. */
  private static final long ACTIVE_MS = 3000;

  /** After a longer gap between two reports, the primary itself may have been held up. */
  private static final long BLIND_MS = Policy.POLL_INTERVAL_MS + 300;

  private static final long SHORTEST_PROBATION_MS = 500;
  private static final long LONGEST_PROBATION_MS = 16_000;

  /** A standby that stalls again within this time must keep up twice as long the next time. */
  private static final long RELAPSE_MS = 10_000;

  /** A stalled standby must advance steadily from this time on, and reach this LSN. */
  private record Probation(long since, long lsn) {}

  private static final class Standby {
    long flushed = -1;
    boolean owesWal;
    long advancedAt;
    @Nullable Probation probation;
    long probationMs;
    boolean timedOut;
    long recoveredAt = LONG_AGO;
  }

  private final Outbox out;
  private final DiskHealth disk;
  private final Witnesses witnesses;
  private final Map<String, Standby> standbys = new TreeMap<>();

  private long reportedAt = LONG_AGO;
  private long written;
  private long writtenAt;

  public StandbyProgress(Outbox out, DiskHealth disk, Witnesses witnesses) {
    this.out = out;
    this.disk = disk;
    this.witnesses = witnesses;
  }

  public void step(Observation seen, Server.Primary primary) {
    boolean isFirst = reportedAt == LONG_AGO;
    boolean wasBlind = seen.reportedAt() - reportedAt > BLIND_MS;
    reportedAt = seen.reportedAt();
    if (written != seen.position().lsn()) {
      written = seen.position().lsn();
      writtenAt = reportedAt;
    }
    if (wasBlind) {
      witnesses.dismiss();
    }
    standbys.keySet().removeIf(name -> primary.sender(name) == null);
    for (KnownServer server : seen.cluster().servers()) {
      Server.Sender sender = primary.sender(server.name());
      if (sender != null) {
        Standby standby = standbys.computeIfAbsent(server.name(), name -> new Standby());
        if (wasBlind || !standby.owesWal || sender.flushed() > standby.flushed) {
          standby.advancedAt = reportedAt;
        }
        standby.flushed = sender.flushed();
        standby.owesWal = sender.flushed() < written;
        // The previous agent may have given up on this standby, whose sender outlives it.
        if (isFirst && standby.owesWal && primary.syncNames().equals(Command.ALONE)) {
          standby.probation = new Probation(reportedAt, written);
          standby.probationMs = SHORTEST_PROBATION_MS;
        }
        judge(seen, server.name(), standby);
        standby.timedOut =
            standby.probation != null
                && (standby.timedOut || !confirmsWithin(server.name(), seen.policy().ttlMs()));
      }
    }
    if (isCutOff(seen)) {
      witnesses.consult(seen);
    } else {
      witnesses.patrol(seen);
    }
    if (seen.policy().fast()
        && reportedAt - writtenAt < Math.max(ACTIVE_MS, 2 * seen.policy().stallTimeoutMs())) {
      out.pollAt(reportedAt + seen.policy().slowMs() / 2);
    }
    report(seen, primary);
  }

  /** Takes a standby that has not got beyond one LSN for timed out, until it reaches another. */
  void giveUp(Observation seen, String name, long stuckAt, long owed) {
    if (seen.server() instanceof Server.Primary primary && primary.sender(name) == null) {
      return;
    }
    Standby standby = standbys.computeIfAbsent(name, _ -> new Standby());
    if (!standby.timedOut && standby.flushed <= stuckAt) {
      out.warn("commits have waited too long for " + name);
      standby.timedOut = true;
      standby.probation = new Probation(seen.reportedAt(), owed);
      standby.probationMs = Math.max(standby.probationMs, SHORTEST_PROBATION_MS);
    }
  }

  /**
   * Returns whether this standby has held up commits, and has not kept up for long enough since.
   */
  public boolean isStalled(String name) {
    Standby standby = standbys.get(name);
    return standby != null && standby.probation != null;
  }

  /**
   * Returns whether a stall has outlasted wal_sender_timeout, which a WAL sender that hangs does
   * not enforce.
   */
  boolean hasTimedOut(String name) {
    Standby standby = standbys.get(name);
    return standby != null && standby.timedOut;
  }

  /** Returns whether this standby is connected, and not to blame for any WAL that it lacks. */
  public boolean isStreaming(String name) {
    return standbys.containsKey(name) && !isStalled(name);
  }

  /**
   * Returns whether this standby is connected, and has not kept the primary waiting for so long.
   */
  private boolean confirmsWithin(String name, long ms) {
    Standby standby = standbys.get(name);
    return standby != null && reportedAt - standby.advancedAt < ms;
  }

  private void judge(Observation seen, String name, Standby standby) {
    AgentReport member = seen.cluster().member(name);
    boolean slowDisk = member != null && member.disk() == DiskState.SLOW;
    boolean late = !confirmsWithin(name, seen.policy().slowMs());
    boolean silent = !confirmsWithin(name, seen.policy().stallTimeoutMs());
    if (standby.probation == null) {
      // If the primary's disk is slow too, going on alone would gain nothing.
      if ((late
              && witnesses.hasLost(name)
              && !confirmsWithin(name, seen.policy().pauseToleranceMs()))
          || (silent && disk.isPrompt(seen))
          || (slowDisk && disk.state(seen) == DiskState.OK)) {
        out.warn(name + (slowDisk ? " has a slow disk" : " has stopped confirming WAL"));
        standby.probation = new Probation(reportedAt, written);
        standby.probationMs =
            seen.since(standby.recoveredAt) < RELAPSE_MS
                ? Math.min(LONGEST_PROBATION_MS, 2 * standby.probationMs)
                : SHORTEST_PROBATION_MS;
      }
    } else if (late || slowDisk) {
      standby.probation = new Probation(reportedAt, written);
    } else if (standby.advancedAt - standby.probation.since() >= standby.probationMs
        && standby.flushed >= standby.probation.lsn()) {
      out.info(name + " keeps up again");
      standby.probation = null;
      standby.recoveredAt = seen.now();
    }
  }

  /** Returns whether standbys are running, but none of them confirms. */
  private boolean isCutOff(Observation seen) {
    boolean hasStandby = false;
    for (AgentReport member : seen.cluster().members()) {
      if (confirmsWithin(member.name(), seen.policy().slowMs())) {
        return false;
      }
      hasStandby |=
          member.state() == AgentReport.State.REPLICA && !member.name().equals(seen.node());
    }
    return hasStandby;
  }

  private void report(Observation seen, Server.Primary primary) {
    long stallMs = seen.policy().stallTimeoutMs();
    if (witnesses.blamePrimary(seen)) {
      out.report(
          ProblemCode.PORT_UNREACHABLE,
          "no other machine can connect to " + seen.policy().address().display(),
          "check its firewall, its network and listen_addresses");
      return;
    }
    List<String> stalled = new ArrayList<>(standbys.keySet());
    stalled.removeIf(name -> !isStalled(name) && confirmsWithin(name, stallMs));
    if (stalled.isEmpty()) {
      return;
    }
    Quorum awaited = Quorum.parseNames(primary.syncNames());
    String cause = "WAL is not confirmed in time by " + String.join(", ", stalled);
    String hint = "check that server's disk and network";
    if (stalled.stream().filter(awaited::contains).count() >= awaited.neededForFailover()) {
      out.reportQuietly(
          Problem.of(ProblemCode.WAITING_FOR_SYNC_STANDBY, "writes wait because " + cause, hint));
    } else {
      out.reportQuietly(Problem.of(ProblemCode.STANDBY_STALLED, cause, hint));
    }
  }
}
