package org.rale.pg.rules.health;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.rale.agentkeys.DiskState;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Probes the local disk, and tells a faulty one from one that is only busy.
 *
 * <p>Each agent syncs a small file once a second. A slow disk causes a hand-over only if every sync
 * is slow and sessions wait for it. A fault that recurs delays the next hand-over.
 */
public final class DiskHealth {
  private static final long INTERVAL_MS = 1000;

  /** A longer gap between two steps means that the agent was held up, and not the disk. */
  private static final long AGENT_PAUSE_MS = Policy.POLL_INTERVAL_MS + 500;

  private static final long STRAINED_MS = 5000;
  private static final long FULL_BYTES = 1L << 20;
  private static final long NEARLY_FULL_BYTES = 64L << 20;

  /** A disk that flushes this much WAL at once is saturated, as any other would be. */
  private static final long BULK_BYTES = 8L << 20;

  private static final int ENOUGH_WAITS = 3;
  private static final long NEVER = Long.MAX_VALUE;

  private final Outbox out;

  private long steppedAt = LONG_AGO;
  private long pendingSince = NEVER;
  private long endedAt = LONG_AGO;
  private boolean lastFailed;

  /** When the present series of slow or failed probes began. */
  private long troubledSince = NEVER;

  private long strainedAt = LONG_AGO;

  /** The end of the flushed WAL, and when it was first seen there. */
  private long flushed;

  private long flushedAt = LONG_AGO;

  /** When the WAL last showed that PostgreSQL gets its work done, whatever the probes say. */
  private long productiveAt = LONG_AGO;

  /** How many more of the recent reports have shown sessions waiting for the disk than not. */
  private int waits;

  private long countedAt = LONG_AGO;

  public DiskHealth(Outbox out) {
    this.out = out;
  }

  public long dueAt() {
    return pendingSince == NEVER ? endedAt + INTERVAL_MS : NEVER;
  }

  /** Runs at the beginning of every step. */
  public void step(Observation seen) {
    if (seen.now() >= dueAt()) {
      pendingSince = seen.now();
      out.emit(new Action.ProbeDisk());
    } else if (pendingSince != NEVER && seen.since(steppedAt) > AGENT_PAUSE_MS) {
      pendingSince = seen.now();
    }
    steppedAt = seen.now();
  }

  public void probed(Observation seen, AgentInput.DiskProbed result) {
    // A few blocks may be left on a disk on which no table can grow.
    boolean failed = !result.error().isEmpty() || result.freeBytes() < FULL_BYTES;
    if (failed && !lastFailed) {
      out.error(
          "the disk of the data or the WAL "
              + (result.error().isEmpty() ? "is full" : "cannot be written: " + result.error()));
    }
    boolean troubled = failed || isProbeLate(seen);
    troubledSince = troubled ? Math.min(troubledSince, pendingSince) : NEVER;
    if (troubled || result.freeBytes() < NEARLY_FULL_BYTES) {
      strainedAt = seen.now();
    }
    lastFailed = failed;
    pendingSince = NEVER;
    endedAt = seen.now();
  }

  /** Runs before each decision. */
  public void observe(Observation seen) {
    long slowMs = seen.policy().slowMs();
    long lsn = seen.position().lsn();
    if (lsn != flushed) {
      if (seen.reportedAt() - flushedAt < slowMs * 3 / 4 || lsn - flushed >= BULK_BYTES) {
        productiveAt = seen.reportedAt();
      }
      flushed = lsn;
      flushedAt = seen.reportedAt();
    }
    if (countedAt != seen.reportedAt()) {
      countedAt = seen.reportedAt();
      boolean waiting =
          !(seen.server() instanceof Server.Primary primary) || primary.waitsForDisk();
      waits = Math.clamp(waits + (waiting ? 1 : -1), 0, 2 * ENOUGH_WAITS);
    }
    if (!isPrompt(seen)) {
      out.pollAt(seen.reportedAt() + slowMs / 2);
    }
  }

  /**
   * Returns whether clients feel the delay. Reports or a backup may saturate a disk that no commit
   * waits for.
   */
  public boolean holdsUpSessions(Observation seen) {
    return waits >= ENOUGH_WAITS
        || seen.since(seen.reportedAt()) >= seen.policy().stallTimeoutMs()
        || pendingSince <= seen.now() - 2 * seen.policy().ttlMs();
  }

  /** Returns whether the last probe succeeded quickly, and the present one is not late. */
  public boolean isPrompt(Observation seen) {
    return troubledSince == NEVER && !isProbeLate(seen);
  }

  private boolean isProbeLate(Observation seen) {
    return pendingSince <= seen.now() - seen.policy().slowMs();
  }

  public DiskState state(Observation seen) {
    long stallMs = seen.policy().stallTimeoutMs();
    if (Math.max(pendingSince, productiveAt) <= seen.now() - 2 * stallMs) {
      return DiskState.HUNG;
    } else if (endedAt == LONG_AGO) {
      return DiskState.UNKNOWN;
    } else if (lastFailed && troubledSince <= endedAt - stallMs) {
      return DiskState.FAILING;
    } else if (Math.max(troubledSince, productiveAt) <= endedAt - 4 * stallMs) {
      return DiskState.SLOW;
    }
    return isProbeLate(seen) || seen.since(strainedAt) < STRAINED_MS
        ? DiskState.STRAINED
        : DiskState.OK;
  }
}
