package org.rale.pg.rules.repair;

import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;

/**
 * What to do about a standby that gets no WAL, although it has not diverged and its source accepts
 * it. The cheapest remedy comes first, and a clone last. The decision depends only on the arguments
 * of {@link #of}. {@link Repair} carries it out.
 *
 * @param skipsArchive whether restore_command is to fail at once from now on
 */
record StallDecision(Remedy remedy, boolean skipsArchive) {
  /** How long a standby may make no progress while the source would serve it. */
  private static final long UNEXPLAINED_MS = 20_000;

  /** How long a standby may look in the archive for WAL that the source has removed. */
  private static final long ARCHIVE_MS = 3000;

  /** The pause before another clone, if the source removed WAL while the last one was made. */
  private static final long CLONE_AGAIN_MS = 60_000;

  private static final long WAL_PAGE_BYTES = 8192;

  enum Remedy {
    WAIT,
    /** See {@link Job.SupplyWal}. */
    SUPPLY_WAL,
    /** The standby may only be observing recovery_min_apply_delay. */
    ACCEPT_DELAY,
    RESTART,
    CLONE_FOR_REMOVED_WAL,
    CLONE_AFTER_RESTART,
    REPORT_HUNG_ARCHIVE,
    REPORT_USELESS_CLONE
  }

  /**
   * The remedies that the standby has had.
   *
   * @param cloned whether the data are a clone that has never streamed
   */
  record Tried(boolean skipsArchive, boolean restarted, boolean cloned) {}

  /**
   * @param stalledMs the time without progress since the source was found reachable, or since
   *     {@code skipsArchive} last changed
   */
  static StallDecision of(
      Observation seen, Job.Result.Inspected found, Tried tried, long stalledMs) {
    // PostgreSQL streams only after restore_command has failed, so a hung archive would keep the
    // standby from WAL that the source has.
    boolean skips =
        !needsArchive(seen, found)
            && (tried.skipsArchive() || isRestoring(seen) || isStarting(seen));
    // A change gets its own time to work, or it could be followed by a needless clone at once.
    long waitedMs = skips == tried.skipsArchive() ? stalledMs : 0;
    return new StallDecision(choose(seen, found, tried, waitedMs), skips);
  }

  private static Remedy choose(
      Observation seen, Job.Result.Inspected found, Tried tried, long waitedMs) {
    if (isRestoring(seen)) {
      // The data are not at fault, and a clone would wait for the same archive.
      return waitedMs < UNEXPLAINED_MS ? Remedy.WAIT : Remedy.REPORT_HUNG_ARCHIVE;
    }
    if (seen.server() instanceof Server.Standby && isWalRemoved(seen, found)) {
      if (waitedMs < ARCHIVE_MS) {
        return Remedy.WAIT;
      }
      return tried.cloned() && waitedMs < CLONE_AGAIN_MS
          ? Remedy.REPORT_USELESS_CLONE
          : Remedy.CLONE_FOR_REMOVED_WAL;
    }
    if (waitedMs < UNEXPLAINED_MS) {
      return !isWalRemoved(seen, found) && (needsArchive(seen, found) || isStarting(seen))
          ? Remedy.SUPPLY_WAL
          : Remedy.WAIT;
    }
    if (tried.cloned()) {
      // One clone after another would load the source, and each would stall in the same way.
      return Remedy.REPORT_USELESS_CLONE;
    }
    if (seen.server() instanceof Server.Standby standby && !standby.hot() && standby.delayed()) {
      // Only a session could tell the delay from a stall. A clone would destroy the earlier state
      // that a delayed standby is there to keep.
      return Remedy.ACCEPT_DELAY;
    }
    return tried.restarted() ? Remedy.CLONE_AFTER_RESTART : Remedy.RESTART;
  }

  private static boolean isRestoring(Observation seen) {
    return seen.server() instanceof Server.Standby standby
        && standby.replay() == Server.Replay.RESTORING;
  }

  private static boolean isStarting(Observation seen) {
    return seen.isUnavailable(Server.Cause.STARTING);
  }

  private static boolean isWalRemoved(Observation seen, Job.Result.Inspected found) {
    return seen.position().lsn() < found.oldest();
  }

  private static boolean needsArchive(Observation seen, Job.Result.Inspected found) {
    // Until a server accepts sessions, the end of its WAL is known only to within a page. A server
    // that ends at a fork would seem to be before it, and would keep waiting for a hung archive.
    long slack = seen.server() instanceof Server.Standby ? 0 : WAL_PAGE_BYTES;
    return isWalRemoved(seen, found) || seen.position().lsn() + slack < found.streamable();
  }
}
