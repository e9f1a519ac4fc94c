package org.rale.pg.rules.history;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.IncidentLog;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.SessionHealth;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sync.StandbyProgress;
import org.rale.pg.rules.sync.SyncStandby;

/** Records what has befallen this server as the primary, other than a promotion. */
final class Incidents {
  /** While the store accepts no writes, the oldest beyond these are dropped. */
  private static final int MAX_UNRECORDED = 20;

  private static final int QUICK_ATTEMPTS = 3;
  private static final long RETRY_MS = 5000;

  private final Outbox out;
  private final Deque<Incident> unrecorded = new ArrayDeque<>();

  /** Since when commits have waited, and whether that has lasted long enough to be recorded. */
  private long waitingSince = LONG_AGO;

  private boolean waitIsNotable;

  /** The standbys that the store last named for this primary; none after an outage. */
  private Quorum lastQuorum = Quorum.NONE;

  /** Whether this agent has seen its server go on alone since it last closed such a period. */
  private boolean sawAlone;

  /** The writes since the last confirmed one, and the time of the latest. */
  private int unconfirmed;

  private long attemptedAt = LONG_AGO;

  Incidents(Outbox out) {
    this.out = out;
  }

  /** Notes that the server accepts writes again, on the same timeline. */
  void outageEnded(Observation seen, long outageMs, ChangeCause cause) {
    add(seen, Incident.Kind.OUTAGE, outageMs, cause);
  }

  private void add(Observation seen, Incident.Kind kind, long ms, ChangeCause cause) {
    if (unrecorded.size() == MAX_UNRECORDED) {
      unrecorded.removeFirst();
    }
    long began = seen.epochMs() - Math.max(0, ms);
    unrecorded.add(
        new Incident(kind, began, ms, false, seen.node(), seen.position().timeline(), cause));
  }

  /** Times the periods in which commits wait or, in mode strict, would. */
  void observe(Observation seen) {
    if (seen.isUnavailable(Server.Cause.SILENT) || seen.isUnavailable(Server.Cause.REFUSING)) {
      return;
    }
    long longestMs = seen.report().sessions().commitWaitMs();
    boolean waits =
        seen.server() instanceof Server.Primary primary
            && (longestMs > 0 || primary.syncNames().equals(Command.NOBODY));
    if (waits) {
      if (waitingSince == LONG_AGO) {
        waitingSince = seen.reportedAt() - longestMs;
      }
      waitIsNotable |=
          SessionHealth.commitsWait(seen)
              || (longestMs == 0 && seen.since(waitingSince) > SyncStandby.RECONNECT_MS + 1000);
      return;
    }
    if (waitIsNotable) {
      add(
          seen,
          Incident.Kind.COMMITS_WAITED,
          seen.since(waitingSince),
          new ChangeCause(
              ChangeCause.Code.STANDBY_UNAVAILABLE, "commits waited for a synchronous standby"));
    }
    waitingSince = LONG_AGO;
    waitIsNotable = false;
    if (!(seen.server() instanceof Server.Primary)) {
      lastQuorum = Quorum.NONE;
    }
  }

  /** Writes at most one change to the store, and returns whether there was one. */
  boolean record(Observation seen, StandbyProgress standbys) {
    ClusterState cluster = seen.cluster();
    IncidentLog log = IncidentLog.of(cluster);
    Update update = seen.asHolder().ifUnchanged(cluster, Key.INCIDENTS);
    Incident open = log.open();
    Incident next = unrecorded.peekFirst();
    boolean alone = isAlone(seen);
    sawAlone |= alone;
    if (alone && open == null) {
      write(seen, log.begin(update, beginAlone(seen, standbys)), () -> {});
    } else if (!alone && open != null) {
      // The difference is negative if the clock was set back meanwhile.
      long elapsedMs = seen.epochMs() - open.epochMs();
      long ms = sawAlone && elapsedMs >= 0 ? elapsedMs : Text.UNKNOWN;
      write(seen, log.end(update, open.lasting(ms)), () -> sawAlone = false);
    } else if (next != null) {
      // If the reply is lost, this is written twice. Readers drop the copy.
      write(seen, log.add(update, next), () -> unrecorded.remove(next));
    }
    if (!cluster.quorum().isEmpty()) {
      lastQuorum = cluster.quorum();
    }
    return out.hasWrite();
  }

  /** A write that a full store refuses must not keep the primary from its other duties. */
  private void write(Observation seen, Update update, Runnable confirmed) {
    if (unconfirmed >= QUICK_ATTEMPTS && seen.since(attemptedAt) < RETRY_MS) {
      return;
    }
    unconfirmed++;
    attemptedAt = seen.now();
    out.write(
        seen,
        update,
        _ -> {
          unconfirmed = 0;
          confirmed.run();
        });
  }

  /** Mode off promises no standby, mode strict waits, and an only server has none to lose. */
  private static boolean isAlone(Observation seen) {
    return seen.policy().mode() == Policy.Mode.ON
        && seen.cluster().quorum().isEmpty()
        && seen.cluster().servers().stream().anyMatch(each -> !each.name().equals(seen.node()));
  }

  private Incident beginAlone(Observation seen, StandbyProgress standbys) {
    List<String> reasons = new ArrayList<>();
    for (String standby : lastQuorum.standbys()) {
      reasons.add(standby + " " + whyDropped(seen, standbys, standby));
    }
    return new Incident(
        Incident.Kind.NO_SYNCHRONOUS_STANDBY,
        seen.epochMs(),
        Text.UNKNOWN,
        true,
        seen.node(),
        seen.position().timeline(),
        new ChangeCause(
            ChangeCause.Code.STANDBY_UNAVAILABLE,
            reasons.isEmpty() ? "no standby was ready yet" : String.join(", ", reasons)));
  }

  private static String whyDropped(Observation seen, StandbyProgress standbys, String name) {
    AgentReport member = seen.cluster().member(name);
    if (standbys.isStalled(name)) {
      return "did not confirm WAL in time";
    } else if (!standbys.isStreaming(name)) {
      return "stopped streaming";
    } else if (member == null) {
      return "lost its agent";
    } else if (member.barred()) {
      return "sorted text differently";
    }
    return member.mayLead()
        ? "was streaming, but commits could not rely on it"
        : "had may_lead turned off";
  }
}
