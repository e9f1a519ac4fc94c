package org.rale.pg.rules.sync;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;

/**
 * Lets a primary commit without a standby. A local WAL receiver, the stand-in, acknowledges in the
 * standby's place, so that synchronous_standby_names need not become empty: that change, and the
 * one back, would wait for the checkpointer. Its name in the setting promises as little as an empty
 * one.
 *
 * <p>The setting is emptied after all if the stand-in is turned off or does not work, or the
 * cluster has no other server.
 */
final class StandIn {
  private static final long PATIENCE_MS = 1000;
  private static final int MAX_ATTEMPTS = 3;

  /** How long it is trusted to work while the agent has no session to see that. */
  private static final long UNSEEN_MS = 30_000;

  private final Outbox out;

  /** How often the stand-in was started since it last acknowledged anything. */
  private int attempts;

  /** When it was last started, or seen to work. */
  private long hopefulAt = LONG_AGO;

  private long dismissedAt = LONG_AGO;
  private long flushed;
  private boolean owedWal;
  private boolean started;
  private int crashes;

  StandIn(Outbox out) {
    this.out = out;
  }

  /** Returns synchronous_standby_names for a primary that is alone. */
  String names(Observation seen, Server.Primary primary) {
    boolean hasOthers =
        seen.cluster().servers().stream().anyMatch(server -> !server.name().equals(seen.node()));
    boolean usable = seen.policy().standIn() && attempts <= MAX_ATTEMPTS;
    return usable && hasOthers && !primary.syncNamesEmpty() ? Command.ALONE : "";
  }

  /** Keeps the stand-in working. The key sync must promise nothing. */
  void employ(Observation seen, Server.Primary primary) {
    Server.Sender sender = primary.sender(Command.STAND_IN);
    long reached = sender != null && sender.synchronous() ? sender.flushed() : 0;
    boolean works = reached != 0 && (reached != flushed || !owedWal);
    flushed = reached;
    owedWal = reached < seen.position().lsn();
    out.pollAt(seen.reportedAt() + PATIENCE_MS / 4);
    if (works) {
      attempts = 0;
      hopefulAt = seen.now();
      crashes = primary.vitals().crashes();
      return;
    }
    out.pollSoon();
    String failure = seen.report().failure();
    boolean loaded = primary.syncNames().equals(Command.ALONE);
    started &= loaded;
    boolean missing =
        sender == null && (attempts == 0 || (loaded && !started) || !failure.isEmpty());
    if (!missing && seen.reportedAt() - hopefulAt < PATIENCE_MS) {
      return;
    }
    hopefulAt = seen.now();
    if (++attempts > MAX_ATTEMPTS) {
      out.warn(
          "emptying synchronous_standby_names, because the stand-in for the standby does not work"
              + (failure.isEmpty() ? "" : ": " + failure));
    } else if (loaded) {
      // A sender that was started earlier would ignore the first acknowledgement.
      started = true;
      out.command(new Command.StartStandIn());
    }
  }

  /** Returns whether the stand-in has worked recently, and no crash has ended it since. */
  boolean isPresumedWorking(Observation seen) {
    return flushed != 0
        && attempts == 0
        && seen.since(hopefulAt) < UNSEEN_MS
        && seen.server() instanceof Server.Running server
        && server.vitals().crashes() == crashes;
  }

  /** Ends the stand-in, once commits no longer depend on it. */
  void dismiss(Observation seen, Server.Primary primary) {
    flushed = 0;
    if (primary.syncNames().equals(Command.ALONE)
        || primary.syncNamesInFile().equals(Command.ALONE)) {
      return;
    }
    attempts = 0;
    if (started
        || (primary.sender(Command.STAND_IN) != null && seen.since(dismissedAt) >= PATIENCE_MS)) {
      started = false;
      dismissedAt = seen.now();
      out.command(new Command.StopStandIn());
    }
  }
}
