package org.rale.pg.rules.repair;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.AgentInvariant;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.ResetBar;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sites.Sites;
import org.rale.pg.rules.sync.SyncSetting;

/** Starts the server as a standby, and keeps its replay going when a promotion depends on it. */
public final class StandbyRecovery {
  /** How long a promotion waits for the timelines in the archive. */
  private static final long SCAN_MS = 1000;

  private static final long READERS_AGAIN_MS = 100;
  private static final long DETACH_AGAIN_MS = 100;
  private static final long FOLLOW_AGAIN_MS = 1000;

  /** The first advance may precede the disconnection, and the second end a record begun earlier. */
  private static final int ADVANCES_FOR_RELOAD = 3;

  /** How long recovery may make no progress while the cluster has no primary. */
  private static final long STALL_MS = 10_000;

  /** A search of the archive for this timeline and later ones. */
  private record Scan(long from, long beganAt) {}

  private final Outbox out;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final SyncSetting syncSetting;
  private final Grant grant;
  private final Sites sites;

  /** Whether this run of PostgreSQL is known never to have had a primary_conninfo. */
  private boolean neverFollowed;

  /** Whether this run began with reset WAL, which a segment from the archive could replace. */
  private boolean beganReset;

  /** Whether restore_command may run; null if an earlier agent has decided that. */
  private @Nullable Boolean archiveUsed;

  /** The standby's synchronous_standby_names; null if unknown. */
  private @Nullable String syncNames;

  private @Nullable Scan scan;
  private long readersEndedAt = LONG_AGO;
  private long detachedAt = LONG_AGO;
  private long followedAt = LONG_AGO;
  private long replayed;

  /** In how many reports replay has advanced since the standby was disconnected. */
  private int advances;

  /** When a remedy for a stall was last tried. Each vacancy of the lock gets one attempt. */
  private long remediedAt = LONG_AGO;

  public StandbyRecovery(
      Outbox out,
      JobSlot jobs,
      ServerHealth health,
      Shutdown shutdown,
      SyncSetting syncSetting,
      Grant grant,
      Sites sites) {
    this.sites = sites;
    this.grant = grant;
    this.syncSetting = syncSetting;
    this.out = out;
    this.jobs = jobs;
    this.health = health;
    this.shutdown = shutdown;
  }

  /** Returns synchronous_standby_names for a server that is about to accept writes. */
  public String firstSyncNames(Observation seen) {
    // The server must acknowledge nothing before the store knows which servers have its WAL. Mode
    // off
    // promises no copy, but the key may still name standbys from before the change of mode.
    boolean alone =
        seen.policy().mode() == Policy.Mode.OFF
            && seen.fresh()
            && seen.cluster().quorum().isEmpty();
    return alone ? "" : Command.NOBODY;
  }

  /** Keeps a server stopped if the {@link ResetBar} applies, and returns whether it does. */
  public boolean holdsAfterReset(Observation seen) {
    Optional<Problem> bar = ResetBar.obstacle(seen);
    bar.ifPresent(out::report);
    if (bar.isPresent() && seen.running() && !seen.paused()) {
      shutdown.begin(seen, "stopping PostgreSQL, because its WAL was reset");
    }
    return bar.isPresent();
  }

  /** Starts the stopped server as a standby, unless that was tried a moment ago. */
  public boolean start(Observation seen, @Nullable Address source) {
    // A start clears the deadline, which the guard of a running primary needs.
    AgentInvariant.check(
        seen.server() instanceof Server.Stopped, "only a stopped server is started");
    if (holdsAfterReset(seen)) {
      return false;
    }
    out.pollSoon();
    if (!health.startProblem().isEmpty()) {
      out.report(ProblemCode.START_FAILED, health.startProblem());
    }
    if (!health.mayStart(seen)) {
      return false;
    }
    if (health.startProblem().isEmpty()) {
      out.info("starting PostgreSQL as a standby" + (source == null ? "" : " of " + source));
    }
    out.emit(new Action.Deadline(Action.Deadline.NONE));
    beganReset = seen.data().role() == Data.Role.RESET;
    syncNames = firstSyncNames(seen);
    syncSetting.starting(syncNames);
    health.start(
        seen, new Command.Start(source, syncNames, mayUseArchive(), sites.drill.starting(seen)));
    grant.starting();
    neverFollowed = source == null;
    archiveUsed = mayUseArchive();
    advances = 0;
    return true;
  }

  /** Starts a stopped standby whose data need no inspection, without letting it stream. */
  public void startWithoutSource(Observation seen) {
    if (!seen.paused()
        && !jobs.isReplacingData()
        && seen.data().role() == Data.Role.STANDBY
        && seen.server() instanceof Server.Stopped stopped
        && stopped.ending() == Server.Ending.IN_RECOVERY
        && !seen.isOtherSystem()
        && !CloneRequest.keepsStopped(seen)) {
      start(seen, null);
    }
  }

  /**
   * Applies a new synchronous_mode ahead of a promotion. Commits obey it only once the checkpointer
   * has reloaded, which a restartpoint can delay.
   */
  public void prepareSyncNames(Observation seen) {
    String wanted = firstSyncNames(seen);
    if (!seen.report().failure().isEmpty()) {
      syncNames = null;
    } else if (!wanted.equals(syncNames)) {
      syncNames = wanted;
      syncSetting.set(wanted);
    }
  }

  /** The archive of a following site may have the very timelines that the site has given up. */
  private boolean mayUseArchive() {
    return sites.site().keepsBackups() && !beganReset;
  }

  public void useArchive(boolean wanted) {
    boolean use = wanted && mayUseArchive();
    if (archiveUsed == null || archiveUsed != use) {
      archiveUsed = use;
      out.command(new Command.UseArchive(use));
    }
  }

  /** Ends the queries that block replay, which would otherwise get max_standby_streaming_delay. */
  public void endReaders(Observation seen) {
    if (seen.server() instanceof Server.Standby standby
        && standby.replay() == Server.Replay.BLOCKED
        && seen.since(readersEndedAt) >= READERS_AGAIN_MS) {
      out.warn("terminating the sessions that block replay, because writes depend on this server");
      readersEndedAt = seen.now();
      out.command(new Command.EndReaders());
    }
  }

  /** Returns whether the last {@link #follow} has had time to take effect. */
  public boolean mayFollowAgain(Observation seen) {
    return seen.since(followedAt) >= FOLLOW_AGAIN_MS;
  }

  public void follow(Observation seen, Address source) {
    followedAt = seen.now();
    neverFollowed = false;
    advances = 0;
    out.command(new Command.Follow(source));
  }

  /**
   * Stops the standby from receiving WAL. Returns whether its position is final: it can't advance,
   * and includes all WAL that is on the disk.
   */
  public boolean detach(Observation seen, Server.Standby standby) {
    if (!standby.hot() && !(neverFollowed && standby.upstream().disconnected())) {
      shutdown.restartWarmStandby(seen);
      return false;
    }
    if (standby.upstream().detached() && !standby.upstream().sourceInFile()) {
      return true;
    }
    useArchive(false);
    if (standby.walEnd() != 0 && !standby.upstream().sourceInFile()) {
      return true;
    }
    endReaders(seen);
    if (isReplayingDisconnected(seen, standby)) {
      return true;
    }
    // Each reload wakes the startup process, which must be seen waiting.
    boolean done = standby.upstream().disconnected() && !standby.upstream().sourceInFile();
    if (seen.since(detachedAt) >= (done ? 10 : 1) * DETACH_AGAIN_MS) {
      detachedAt = seen.now();
      out.command(new Command.Detach());
    }
    return false;
  }

  /**
   * Returns whether the received position is final although replay has not reached it. PostgreSQL
   * reports one only after it has streamed in this run, and then that covers all it has
   * acknowledged. The startup process reads its settings between records, so once it has replayed a
   * whole one it starts no other receiver.
   */
  private boolean isReplayingDisconnected(Observation seen, Server.Standby standby) {
    if (!standby.upstream().disconnected()
        || standby.upstream().sourceInFile()
        || seen.position().lsn() <= standby.replayed()) {
      advances = 0;
    } else if (standby.replayed() > replayed) {
      advances++;
    }
    replayed = standby.replayed();
    return advances >= ADVANCES_FOR_RELOAD;
  }

  /** Waits for a server that runs but accepts no session, and helps it if it is stuck. */
  public void awaitSession(Observation seen, long vacantSince) {
    if (health.stalledMs(seen, vacantSince) < STALL_MS) {
      return;
    }
    if (seen.isUnavailable(Server.Cause.REFUSING) && remediedAt <= vacantSince) {
      remediedAt = seen.now();
      shutdown.begin(
          seen,
          "restarting PostgreSQL to free a connection, because it may be needed as the primary");
    } else if (seen.isUnavailable(Server.Cause.STARTING)) {
      out.report(
          ProblemCode.RECOVERY_STALLED,
          "PostgreSQL does not accept connections, and recovery is making no progress",
          "see the server log: it may need WAL from another server");
      skipArchiveIfStalled(seen, vacantSince);
    }
  }

  /** A restore_command that hangs keeps PostgreSQL even from the WAL in pg_wal. */
  public void skipArchiveIfStalled(Observation seen, long vacantSince) {
    if (health.stalledMs(seen, vacantSince) >= STALL_MS
        && remediedAt <= vacantSince
        && !Eligibility.isForced(seen.cluster())) {
      remediedAt = seen.now();
      useArchive(false);
    }
  }

  /**
   * Looks for timelines that other databases have left in the archive, ahead of a promotion.
   * Returns whether the promotion need not wait for the result.
   */
  public boolean scanArchive(Observation seen) {
    long from = Math.max(seen.position().timeline(), seen.cluster().get(Key.TIMELINE).number()) + 1;
    if (scan == null || scan.from() != from) {
      scan = new Scan(from, seen.now());
      out.command(new Command.ScanArchive(from));
      return false;
    }
    // No client waits for the first promotion yet, and no earlier scan has prepared it.
    return !seen.report().scanningArchive()
        || seen.reportedAt() - scan.beganAt()
            >= (seen.cluster().has(Key.TIMELINE) ? SCAN_MS : seen.policy().startTimeoutMs() / 2);
  }

  /** Notes that no promotion is in sight, so that the archive is scanned again before the next. */
  public void forgetScan() {
    scan = null;
  }
}
