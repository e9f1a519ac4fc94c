package org.rale.pg.rules.health;

import java.util.OptionalLong;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;

/**
 * Does the slow parts of one planned shutdown in advance, while clients are still served.
 *
 * <p>A shutdown checkpoint writes what has become dirty since the last checkpoint. That is little
 * if the last one was quick; and if even a second one is slow, sessions dirty pages nearly as fast
 * as the disk writes them.
 *
 * <p>An archiver that is behind is stopped between two files. If it were killed, the archive could
 * keep part of a segment, and refuse the whole one from the next primary.
 */
public final class ShutdownPreparation {
  private static final long QUICK_MS = 1000;

  /** An archive_command that takes longer is taken to hang. */
  private static final long ARCHIVER_MS = 10_000;

  private final Outbox out;
  private final JobSlot jobs;

  private int checkpoints;
  private long beganAt;
  private boolean quick;
  private String failure = "";
  private OptionalLong archiverStoppedAt = OptionalLong.empty();

  public ShutdownPreparation(Outbox out, JobSlot jobs) {
    this.out = out;
    this.jobs = jobs;
  }

  /** Takes the next step, and returns whether more time would not shorten the shutdown. */
  public boolean step(Observation seen) {
    return step(seen, /* leavesBacklog= */ true);
  }

  /**
   * @param leavesBacklog false if the archiver must go on, because no other server would do its
   *     work
   */
  public boolean step(Observation seen, boolean leavesBacklog) {
    out.pollSoon();
    if (isWaiting(seen)) {
      return false;
    }
    if (leavesBacklog && checkpoints > 0 && archiverStoppedAt.isEmpty() && isArchiving(seen)) {
      archiverStoppedAt = OptionalLong.of(seen.now());
      out.command(new Command.StopArchiver());
      // Pages become dirty meanwhile.
      checkpoints = 1;
      quick = false;
      return false;
    }
    if (quick || checkpoints == 2) {
      return true;
    }
    checkpoints++;
    beganAt = seen.now();
    jobs.run(
        new Job.Checkpoint(1),
        (later, result) -> {
          quick = later.since(beganAt) < QUICK_MS;
          failure = result.problem();
        });
    return false;
  }

  /** Returns whether a checkpoint or the archiver has yet to end. */
  public boolean isWaiting(Observation seen) {
    return (!jobs.isFree() && !isCheckpointSlow(seen))
        || (archiverStoppedAt.isPresent() && isArchiving(seen) && !isArchiverHung(seen));
  }

  /** The second checkpoint need not end for this verdict. */
  public boolean isCheckpointSlow(Observation seen) {
    return !quick && checkpoints == 2 && seen.since(beganAt) >= QUICK_MS;
  }

  /** Stops waiting for the first checkpoint, or for any earlier job. */
  public void hurry() {
    if (checkpoints < 2) {
      jobs.cancel();
    }
  }

  /** Lets archiving continue, because the shutdown was called off. */
  public void abandon() {
    if (archiverStoppedAt.isPresent()) {
      archiverStoppedAt = OptionalLong.empty();
      out.command(new Command.RestartArchiver());
    }
  }

  /** Returns why the last checkpoint failed; empty if it did not. */
  public String failure() {
    return failure;
  }

  /** Returns what is left to wait for, if the next primary is to archive the backlog. */
  public Shutdown.ArchiveWait archiveWait(Observation seen) {
    return isArchiverHung(seen) ? Shutdown.ArchiveWait.NOTHING : Shutdown.ArchiveWait.CURRENT_FILE;
  }

  private boolean isArchiverHung(Observation seen) {
    return isArchiving(seen) && seen.since(archiverStoppedAt.orElse(seen.now())) >= ARCHIVER_MS;
  }

  private static boolean isArchiving(Observation seen) {
    return seen.server() instanceof Server.Primary primary && primary.archiving();
  }
}
