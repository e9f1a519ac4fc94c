package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.postgres.Address;
import org.rale.postgres.Key;
import org.rale.postgres.ProblemCode;

/** Starts the server as a standby, and keeps its replay going when a promotion depends on it. */
final class Recovery {
  /** How long a promotion waits for the timelines in the archive. */
  private static final long SCAN_MS = 1000;

  private static final long READERS_AGAIN_MS = 100;

  private final Context c;

  /** Whether restore_command may run; null if an earlier agent has decided that. */
  private @Nullable Boolean archiveUsed;

  private long scannedFrom;
  private long scannedAt;
  private long readersEndedAt = Context.LONG_AGO;

  /** The standby's synchronous_standby_names; null if unknown. */
  private @Nullable String syncNames;

  Recovery(Context c) {
    this.c = c;
  }

  /** Returns synchronous_standby_names for a server that is about to accept writes. */
  String firstSyncNames() {
    // It must acknowledge nothing before the store knows which servers have its WAL. Mode off
    // promises no copy, but the key may still name standbys from before the change of mode.
    boolean alone = c.policy.mode() == Policy.Mode.OFF && c.fresh && c.cluster.quorum().isEmpty();
    return alone ? "" : Command.NOBODY;
  }

  /** Starts the stopped server as a standby, unless that was tried a moment ago. */
  boolean start(@Nullable Address source) {
    c.hurry();
    if (!c.health.startProblem().isEmpty()) {
      c.tell(ProblemCode.START_FAILED, c.health.startProblem());
    }
    if (!c.health.mayStart()) {
      return false;
    }
    if (c.health.startProblem().isEmpty()) {
      c.log("PostgreSQL starts as a standby" + (source == null ? "" : " of " + source));
    }
    c.emit(new Action.Deadline(Action.Deadline.NONE));
    syncNames = firstSyncNames();
    c.health.start(new Command.Start(source, syncNames));
    archiveUsed = true;
    return true;
  }

  /**
   * Applies a new synchronous_mode ahead of a promotion. Commits obey it only once the checkpointer
   * has reloaded, which a restartpoint can delay.
   */
  void prepareSyncNames() {
    String wanted = firstSyncNames();
    if (!c.report.failure().isEmpty()) {
      syncNames = null;
    } else if (!wanted.equals(syncNames)) {
      syncNames = wanted;
      c.command(new Command.SetSyncNames(wanted));
    }
  }

  void useArchive(boolean use) {
    if (archiveUsed == null || archiveUsed != use) {
      archiveUsed = use;
      c.command(new Command.UseArchive(use));
    }
  }

  /** Ends the queries that block replay, which would otherwise get max_standby_streaming_delay. */
  void endReaders() {
    if (c.server() instanceof Server.Standby standby
        && standby.replay() == Server.Replay.BLOCKED
        && c.now - readersEndedAt >= READERS_AGAIN_MS) {
      c.log("queries block replay, and writes depend on this server: their sessions are ended");
      readersEndedAt = c.now;
      c.command(new Command.EndReaders());
    }
  }

  /**
   * Looks for timelines that other databases have left in the archive, ahead of a promotion.
   * Returns whether the promotion need not wait for the result.
   */
  boolean scanArchive() {
    long from = Math.max(c.position().timeline(), c.cluster.get(Key.TIMELINE).number()) + 1;
    if (from != scannedFrom) {
      scannedFrom = from;
      scannedAt = c.now;
      c.command(new Command.ScanArchive(from));
      return false;
    }
    // No client waits for the first promotion yet, and no earlier scan has prepared it.
    return !c.report.scanningArchive()
        || c.now - scannedAt
            >= (c.cluster.has(Key.TIMELINE) ? SCAN_MS : c.policy.startTimeoutMs() / 2);
  }

  /** Notes that no promotion is in sight, so that the archive is scanned again before the next. */
  void forgetScan() {
    scannedFrom = 0;
  }
}
