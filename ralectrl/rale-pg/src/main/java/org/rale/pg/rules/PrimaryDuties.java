package org.rale.pg.rules;

import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.history.PromotionHistory;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.sites.Drill;
import org.rale.pg.rules.switchover.Switchover;
import org.rale.pg.rules.switchover.SwitchoverRehearsal;
import org.rale.pg.rules.sync.Receivers;
import org.rale.pg.rules.sync.StandbyProgress;
import org.rale.pg.rules.sync.SyncStandby;

/** What a {@link Leader} does while its server accepts writes. */
final class PrimaryDuties {
  /**
   * The checkpointer releases waiting commits, but not during an immediate checkpoint. So it gets
   * this long to read synchronous_standby_names first.
   */
  private static final long CHECKPOINT_DELAY_MS = 300;

  private static final long CHECKPOINT_AGAIN_MS = 2000;

  private final Outbox out;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Repair repair;
  private final Receivers receivers;
  private final PromotionHistory history;
  private final Drill drill;
  private final Switchover switchover;
  private final StandbyProgress progress;
  private final SyncStandby syncStandby;
  private final PauseRiskKeeper pauseRisks;
  private final SwitchoverRehearsal rehearsal = new SwitchoverRehearsal();

  private long checkpointAt;

  PrimaryDuties(Components parts, Switchover switchover, StandbyProgress progress) {
    out = parts.out;
    jobs = parts.jobs;
    health = parts.health;
    repair = parts.repair;
    receivers = parts.receivers;
    history = parts.history;
    drill = parts.sites.drill;
    pauseRisks = new PauseRiskKeeper(out);
    this.switchover = switchover;
    this.progress = progress;
    syncStandby =
        new SyncStandby(
            parts.out,
            parts.jobs,
            parts.health,
            parts.shortLease,
            parts.witnesses,
            parts.receivers,
            parts.syncSetting,
            progress);
  }

  void step(Observation seen, Server.Primary primary) {
    Position position = seen.position();
    repair.noteFlushed(position);
    takeOver(seen);
    if (!health.isServing(seen)) {
      announce(seen);
    }
    history.serving(seen);
    if (!seen.policy().mayLead()) {
      out.report(
          ProblemCode.MAY_LEAD_OFF, "may_lead is off on the primary", "run rale-pg switchover");
    }
    rehearsal.step(seen, primary);
    if (!replicate(seen, primary)) {
      checkpointAt = seen.now() + CHECKPOINT_DELAY_MS;
      return;
    }
    if (history.record(seen, progress) || pauseRisks.step(seen)) {
      return;
    }
    if (primary.rewindTimeline() != position.timeline()) {
      checkpoint(seen);
    }
    long archived = seen.report().notes().archived().timeline();
    if (archived > seen.cluster().get(Key.ARCHIVED).number()) {
      out.write(seen, seen.asHolder().put(Key.ARCHIVED, archived));
    } else if (seen.cluster().has(Key.SWITCHOVER)) {
      switchover.step(seen, primary);
    }
  }

  /** Looks after the synchronous standbys, and returns whether other duties may follow. */
  boolean replicate(Observation seen, Server.Primary primary) {
    receivers.step(seen, primary);
    progress.step(seen, primary);
    return syncStandby.step(seen, primary);
  }

  List<Problem> warnings() {
    return rehearsal.warnings();
  }

  /**
   * Returns whether the primary is left running although it refuses the agent. It serves its
   * clients, and its position is read from pg_wal.
   */
  boolean stepWithoutSession(Observation seen) {
    if (!(seen.server() instanceof Server.Unavailable primary)
        || !primary.writable()
        || primary.cause() != Server.Cause.REFUSING) {
      return false;
    }
    takeOver(seen);
    if (health.isServing(seen)) {
      syncStandby.stepWithoutSession(seen, primary);
    }
    return health.isServing(seen);
  }

  /** A primary that an earlier agent has announced must not run on_promote again. */
  private void takeOver(Observation seen) {
    AgentReport self = seen.cluster().member(seen.node());
    if (health.isInherited()
        && !health.isServing(seen)
        && self != null
        && (self.acceptsWrites() || self.state() == AgentReport.State.BUSY)) {
      health.markAnnounced();
      out.info("taking over the running primary, with token " + seen.token());
    }
  }

  private void announce(Observation seen) {
    health.markAnnounced();
    checkpointAt = seen.now() + CHECKPOINT_DELAY_MS;
    out.problemResolved();
    out.info(
        seen.node()
            + " is primary: timeline "
            + seen.position().timeline()
            + ", token "
            + seen.token());
    if (!drill.isConfined()) {
      out.emit(new Action.Promoted(seen.token()));
    }
    out.command(new Command.Confirm(false));
  }

  /** Before version 16, pg_rewind reads the timeline of its source from the last checkpoint. */
  private void checkpoint(Observation seen) {
    out.pollSoon();
    if (jobs.isFree() && seen.now() >= checkpointAt) {
      jobs.run(
          new Job.Checkpoint(1), (later, _) -> checkpointAt = later.now() + CHECKPOINT_AGAIN_MS);
    }
  }
}
