package org.rale.pg.rules;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.failover.FastFailover;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;

/** Tells {@code rale-pg status} of the server's long work. No decision depends on it. */
final class Workload {
  /** What the challenge and the promotion add to the silence in a fast failover. */
  private static final long TAKEOVER_MS = 700;

  private final JobSlot jobs;
  private final ReplayMeter replay = new ReplayMeter();

  /** What the checkpointer had written before the checkpoint that the agent waits for. */
  private long writtenBefore;

  Workload(JobSlot jobs) {
    this.jobs = jobs;
  }

  void observe(Observation seen) {
    if (!(seen.server() instanceof Server.Running server)) {
      replay.reset();
      return;
    }
    if (!awaitsCheckpoint(seen)) {
      writtenBefore = server.vitals().checkpointed();
    }
    long received = seen.position().lsn();
    if (server instanceof Server.Standby standby) {
      // Idle replay has nothing to do, even if the received WAL ends within a record.
      replay.measure(
          seen.reportedAt(),
          standby.replay() == Server.Replay.IDLE ? received : standby.replayed(),
          received,
          standby.replay() == Server.Replay.BUSY && !standby.delayed());
    } else if (seen.isUnavailable(Server.Cause.STARTING) && server.vitals().recovered() > 0) {
      replay.measure(
          seen.reportedAt(), server.vitals().recovered(), received, /* unhindered= */ true);
    } else {
      replay.reset();
    }
  }

  private boolean awaitsCheckpoint(Observation seen) {
    return jobs.current() instanceof Job.Checkpoint || seen.isUnavailable(Server.Cause.STOPPING);
  }

  @Nullable TaskProgress progress(Observation seen) {
    if (jobs.isReplacingData()) {
      return jobs.progress();
    } else if (seen.server() instanceof Server.Running server
        && server.vitals().checkpointed() > writtenBefore) {
      return new TaskProgress(
          TaskProgress.Task.CHECKPOINT,
          server.vitals().checkpointed() - writtenBefore,
          Text.UNKNOWN);
    }
    // A delayed standby is not meant to catch up.
    return seen.server() instanceof Server.Standby standby && standby.delayed()
        ? null
        : replay.progress();
  }

  /** See {@link org.rale.agentkeys.AgentStatus#failoverSeconds}. */
  long failoverSeconds(Observation seen) {
    OptionalLong replayMs = replay.remainingMs();
    if (!(seen.server() instanceof Server.Standby) || replayMs.isEmpty()) {
      return Text.UNKNOWN;
    }
    long lockMs =
        seen.cluster().term() == 0
            ? seen.policy().ttlMs()
            : FastFailover.waitMs(seen) + TAKEOVER_MS;
    // Replay goes on while the standby waits for the lock.
    return Math.round(Math.max(lockMs, replayMs.getAsLong()) / 1000.0);
  }
}
