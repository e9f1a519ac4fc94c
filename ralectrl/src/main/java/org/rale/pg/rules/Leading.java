package org.rale.pg.rules;

import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.ProblemCode;

/** The duties of a running primary. */
final class Leading {
  /**
   * The checkpointer releases waiting commits, but not during an immediate checkpoint. So it gets
   * this long to read synchronous_standby_names first.
   */
  private static final long CHECKPOINT_DELAY_MS = 300;

  private static final long CHECKPOINT_AGAIN_MS = 2000;

  private final Context c;
  private final Succession succession;
  private final Switchover switchover;
  private final SyncStandby sync;

  /** Whether an earlier agent may have announced the running server. */
  private boolean inherited;

  /** The start of PostgreSQL that was announced as the primary. */
  private int announced = -1;

  private long checkpointAt;
  private Position lastFlushed = Position.ZERO;

  Leading(
      Context c,
      Publisher publisher,
      Succession succession,
      Switchover switchover,
      boolean inherited) {
    this.c = c;
    this.succession = succession;
    this.switchover = switchover;
    this.sync = new SyncStandby(c, publisher);
    this.inherited = inherited;
  }

  boolean serving() {
    return c.lock.held() && c.writable() && announced == c.health.starts();
  }

  Position lastFlushed() {
    return lastFlushed;
  }

  /**
   * Returns whether the primary is left running although it refuses the agent. It serves its
   * clients, and its position is read from pg_wal.
   */
  boolean carriesOnBlind() {
    if (!c.writable() || !c.isUnavailable(Server.Cause.REFUSING)) {
      return false;
    }
    takeOver();
    if (serving()) {
      sync.stepBlind();
    }
    return serving();
  }

  void step(Server.Primary primary) {
    Position position = c.position();
    lastFlushed = position;
    takeOver();
    if (!serving()) {
      announce();
    }
    if (!c.policy.mayLead()) {
      c.tell(ProblemCode.MAY_LEAD_OFF, "may_lead is off on the primary", "run rale-pg switchover");
    }
    c.receivers.step(primary);
    if (!sync.step(primary)) {
      checkpointAt = c.now + CHECKPOINT_DELAY_MS;
      return;
    }
    if (succession.record()) {
      return;
    }
    if (primary.checkpointTimeline() != position.timeline()) {
      checkpoint();
    }
    long archived = c.report.notes().archivedTimeline();
    if (archived > c.cluster.get(Key.ARCHIVED).number()) {
      c.write(c.asHolder().put(Key.ARCHIVED, archived));
    } else if (c.cluster.has(Key.SWITCHOVER)) {
      switchover.step(primary);
    }
  }

  private void takeOver() {
    Member self = c.cluster.member(c.node());
    if (inherited
        && c.health.starts() == 1
        && self != null
        && (self.acceptsWrites() || self.state() == Member.State.BUSY)) {
      announced = c.health.starts();
      c.log("the running primary is taken over, with token " + c.lock.token());
    }
    inherited = false;
  }

  private void announce() {
    announced = c.health.starts();
    checkpointAt = c.now + CHECKPOINT_DELAY_MS;
    c.recovered();
    c.log(
        c.node()
            + " is primary: timeline "
            + c.position().timeline()
            + ", token "
            + c.lock.token());
    c.emit(new Action.Promoted(c.lock.token()));
    c.command(new Command.Confirm(false));
    succession.promoted();
  }

  /** pg_rewind reads the timeline of its source from the last checkpoint. */
  private void checkpoint() {
    c.hurry();
    if (c.job() == null && c.now >= checkpointAt) {
      c.run(new Job.Checkpoint(1), result -> checkpointAt = c.now + CHECKPOINT_AGAIN_MS);
    }
  }
}
