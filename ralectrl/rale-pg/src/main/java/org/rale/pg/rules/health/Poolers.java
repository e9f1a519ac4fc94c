package org.rale.pg.rules.health;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.slf4j.event.Level;

/**
 * Pauses the PgBouncers while the primary stops on purpose, so that their clients wait instead of
 * failing (P-13). The pause is recorded in the store first, so that any agent can end it.
 *
 * <p>An agent that is stopping ends its own pause before it exits, and all resume the poolers after
 * a restore of the store.
 *
 * <p>The agent pauses only when no transaction has been open for half a second, and backs off if
 * the poolers are not quiet within a second. A switchover or a restart tries for 15 s, and a
 * shutdown for 8 s.
 */
public final class Poolers {
  /** After this time, waiting is worse for the clients than an error. */
  static final long LONGEST_PAUSE_MS = 30_000;

  /** Less than the shortest ttl, after which another agent may resume them. */
  private static final long BEGIN_MS = 3000;

  /** The clients that a failed attempt has held up get this long to catch up. */
  private static final long RETRY_MS = 2000;

  /** A load balancer behind the pooler needs a health check to find the new primary. */
  private static final long BALANCER_MS = 200;

  /** The other standbys leave it to the old and the new primary for this long. */
  private static final long BYSTANDER_MS = 2000;

  sealed interface Phase {}

  record Idle() implements Phase {}

  /**
   * @param inherits whether the record has replaced that of a pause which may not have ended
   */
  record Pausing(boolean inherits) implements Phase {}

  record Paused(long since) implements Phase {}

  /**
   * @param revision that of {@link Key#POOLERS} when the first attempt began
   * @param retryAt {@link Long#MAX_VALUE} while an attempt is under way
   */
  record Resuming(long revision, long retryAt) implements Phase {}

  static final Transitions TRANSITIONS =
      Transitions.of("poolers")
          .allow(List.of(Idle.class), Pausing.class, "the store has recorded the pause")
          .allow(List.of(Pausing.class), Paused.class, "all clients are between transactions")
          .allowFromAny(Resuming.class, "the pause is to end")
          .allowFromAny(Idle.class, "no pooler is paused")
          .announce(Paused.class, Level.INFO, "the poolers are paused: ")
          .announce(Resuming.class, Level.INFO, "resuming the poolers: ");

  private final Outbox out;
  private final StateMachine<Phase> phase;

  /** The revision of {@link Key#POOLERS}, and when this agent first read it. */
  private long revision;

  private long revisionSeenAt;

  /** The last revision whose pause this agent has ended. */
  private long resumed;

  /** The revision of {@link Key#RESTORED} after which this agent has resumed them. */
  private long restoredSeen;

  /** When there last was no primary to send the clients to. */
  private long unservedAt;

  private @Nullable Problem failure;
  private long failedAt = LONG_AGO;

  public Poolers(Outbox out) {
    this.out = out;
    phase = new StateMachine<>(out, TRANSITIONS, new Idle());
  }

  /** Works towards a pause, and returns whether the primary can stop without a client noticing. */
  public boolean hold(Observation seen) {
    out.pollSoon();
    if (phase.get() instanceof Idle
        && !seen.policy().poolers().isEmpty()
        && seen.fresh()
        && seen.since(failedAt) >= RETRY_MS) {
      // Any earlier record is replaced, so that a late deletion of it misses this one.
      long decidedAt = seen.now();
      long earlier = seen.cluster().get(Key.POOLERS).revision();
      boolean inherits = earlier != 0 && earlier != resumed;
      out.write(
          seen,
          seen.asHolder()
              .ifUnchanged(seen.cluster(), Key.POOLERS)
              .put(Key.POOLERS, seen.node() + " " + seen.policy().poolers()),
          _ -> {
            phase.enter(new Pausing(inherits));
            out.emit(new Action.PausePoolers(decidedAt + BEGIN_MS));
          });
    }
    return seen.policy().poolers().isEmpty() || phase.get() instanceof Paused;
  }

  public boolean isIdle() {
    return phase.get() instanceof Idle;
  }

  /**
   * Works towards the agent's exit, and returns whether that would leave no pooler paused that this
   * agent can resume. The others may have another list, or be stopping too.
   *
   * @param awaitsPrimary whether another server may soon take the clients
   */
  public boolean finish(Observation seen, boolean awaitsPrimary) {
    if (phase.get() instanceof Paused && !awaitsPrimary) {
      resume(revision, "rale-pg is stopping, and no server is about to take over");
    }
    return switch (phase.get()) {
      case Idle _ ->
          !(isRecordObsolete(seen) && seen.cluster().poolersPausedBy().equals(seen.node()));
      case Pausing _, Paused _ -> false;
      case Resuming(_, long retryAt) -> retryAt != Long.MAX_VALUE;
    };
  }

  private boolean isRecordObsolete(Observation seen) {
    return seen.fresh()
        && resumed != 0
        && resumed == seen.cluster().get(Key.POOLERS).revision()
        && !seen.policy().poolers().isEmpty()
        && isOwnList(seen);
  }

  /** Returns the latest failure, if there was one at or after this time. */
  public @Nullable Problem failureSince(long time) {
    return failedAt >= time ? failure : null;
  }

  public void answered(Observation seen, AgentInput.PoolersAnswered answer) {
    observe(seen);
    if (!answer.problem().isEmpty()) {
      Problem problem = Problem.of(ProblemCode.POOLER_FAILED, answer.problem());
      if (!problem.equals(failureSince(seen.now() - LONGEST_PAUSE_MS))) {
        out.warn(problem.text());
      }
      failure = problem;
      failedAt = seen.now();
    }
    // The end of an attempt to pause says nothing about a pause that a successor has recorded.
    long attempted = isRecordOfAnother(seen) ? 0 : revision;
    if (!answer.mayBePaused() && !(phase.get() instanceof Pausing pausing && pausing.inherits())) {
      resumed = phase.get() instanceof Resuming resuming ? resuming.revision() : attempted;
      phase.enter(new Idle());
    } else if (phase.get() instanceof Resuming resuming) {
      phase.enter(new Resuming(resuming.revision(), seen.now() + RETRY_MS));
    } else if (answer.problem().isEmpty()) {
      phase.enter(new Paused(seen.now()));
    } else {
      resume(attempted, "not all of them could be paused");
    }
  }

  /**
   * Ends a pause that is no longer needed, whoever began it.
   *
   * @param wanted whether a procedure has yet to begin the shutdown that it pauses them for
   * @param serving whether this server is the primary, and is not being stopped
   */
  public void step(Observation seen, boolean wanted, boolean serving) {
    observe(seen);
    ClusterState cluster = seen.cluster();
    boolean anotherServes = cluster.hasPrimary() && !cluster.holder().equals(seen.node());
    if (!serving && !anotherServes) {
      unservedAt = seen.now();
    }
    long restored = cluster.get(Key.RESTORED).revision();
    boolean recordMayBeLost = restored != 0 && restored != restoredSeen;
    switch (phase.get()) {
      case Idle _ when seen.policy().poolers().isEmpty() -> {}
      case Idle _ when recordMayBeLost -> {
        restoredSeen = restored;
        resume(revision, "raled was restored, and may have forgotten a pause");
      }
      case Idle _ when revision != 0 && !out.hasWrite() -> endRecordedPause(seen, serving);
      case Paused(long since) -> resumeIfDue(seen, since, !wanted, BALANCER_MS);
      case Resuming resuming when seen.now() >= resuming.retryAt() -> retry(seen, resuming);
      case Idle _, Pausing _, Resuming _ -> {}
    }
  }

  private void retry(Observation seen, Resuming resuming) {
    boolean endedByAnother = revision != resuming.revision() && (revision == 0 || isOwnList(seen));
    if (endedByAnother) {
      // A late attempt could end that agent's next pause.
      phase.enter(new Idle());
    } else {
      resume(resuming.revision(), "the last attempt has failed");
    }
  }

  /** Ends a pause that this agent knows only from the store, and then deletes its record. */
  private void endRecordedPause(Observation seen, boolean serving) {
    if (revision != resumed) {
      boolean own = seen.cluster().poolersPausedBy().equals(seen.node());
      boolean over = own || seen.token() > revision;
      resumeIfDue(seen, revisionSeenAt, over, own || serving ? BALANCER_MS : BYSTANDER_MS);
    } else if (isRecordObsolete(seen) && !out.hasActed()) {
      out.write(seen, Update.NONE.ifUnchanged(seen.cluster(), Key.POOLERS).delete(Key.POOLERS));
    }
  }

  private static boolean isOwnList(Observation seen) {
    return seen.cluster().poolersPausedBy().equals(seen.node())
        || seen.cluster().get(Key.POOLERS).value().endsWith(" " + seen.policy().poolers());
  }

  /** Returns whether another agent has recorded a pause of the same poolers. */
  private static boolean isRecordOfAnother(Observation seen) {
    return isOwnList(seen) && !seen.cluster().poolersPausedBy().equals(seen.node());
  }

  private void observe(Observation seen) {
    if (revision != seen.cluster().get(Key.POOLERS).revision()) {
      revision = seen.cluster().get(Key.POOLERS).revision();
      revisionSeenAt = seen.now();
    }
    if (phase.get() instanceof Paused && isRecordOfAnother(seen)) {
      // The pause is now another agent's. Ending it could also delete the record that it relies on.
      phase.enter(new Idle());
    }
  }

  private void resumeIfDue(Observation seen, long pausedAt, boolean over, long delayMs) {
    out.pollSoon();
    if (over && seen.since(unservedAt) >= delayMs) {
      resume(revision, "a primary accepts writes");
    } else if (seen.since(pausedAt) >= LONGEST_PAUSE_MS) {
      resume(revision, "their clients have waited for " + LONGEST_PAUSE_MS / 1000 + " s");
    }
  }

  private void resume(long recorded, String reason) {
    phase.enter(new Resuming(recorded, Long.MAX_VALUE), reason);
    out.emit(new Action.ResumePoolers());
  }
}
