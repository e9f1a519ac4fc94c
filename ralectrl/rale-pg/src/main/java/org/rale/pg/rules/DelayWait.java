package org.rale.pg.rules;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.rale.agentkeys.AgentReport;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Server;

/**
 * Decides whether only its delay keeps the local standby from streaming. The other agents and the
 * commands learn that from {@link AgentReport#follows}.
 */
final class DelayWait {
  /** Between two waits, a standby may call restore_command, or start its WAL receiver. */
  private static final long GAP_MS = 5000;

  /** When the standby last waited for its delay, or replayed WAL that it had. */
  private long workedAt = LONG_AGO;

  private long replayed;

  /** Takes a new report of the local server. */
  void observe(Observation seen) {
    if (!(seen.server() instanceof Server.Standby standby) || !standby.delayed()) {
      workedAt = LONG_AGO;
      replayed = 0;
      return;
    }
    // A pause has a warning of its own.
    if (standby.replay() == Server.Replay.DELAYED
        || standby.replay() == Server.Replay.PAUSED
        || (replayed != 0 && standby.replayed() > replayed)) {
      workedAt = seen.reportedAt();
    }
    replayed = standby.replayed();
  }

  boolean onlyWaits(Observation seen) {
    return seen.server() instanceof Server.Standby standby
        && !standby.streaming()
        && standby.vitals().source() != null
        && workedAt > seen.reportedAt() - GAP_MS;
  }

  /** Returns the value for {@link AgentReport#delay}. */
  AgentReport.Delay describe(Observation seen, Server.Standby standby) {
    if (!standby.delayed()) {
      return AgentReport.Delay.NONE;
    }
    return onlyWaits(seen) ? AgentReport.Delay.WAITING : AgentReport.Delay.SET;
  }
}
