package org.rale.pg.rules.health;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import java.util.Set;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.slf4j.event.Level;

/**
 * Asks the other machines whether they reach the primary: at once if no standby confirms its WAL,
 * and otherwise now and then.
 *
 * <p>While replication works, only two machines together can declare the port closed.
 */
public final class Witnesses {
  private static final long CONFIRM_AFTER_MS = 200;
  private static final long ASK_AGAIN_MS = 3000;

  /** A firewall may refuse new connections only. Each round costs the servers a connection. */
  private static final long PATROL_MS = 15_000;

  /** So many rounds in a row may fail to give an opinion before the primary counts as cleared. */
  private static final int MAX_INCONCLUSIVE = 2;

  sealed interface Phase {}

  record Idle() implements Phase {}

  record Asking(long since) implements Phase {}

  /**
   * The primary is not to blame, or no machine has an opinion.
   *
   * @param lost the servers that are unreachable although the primary is reachable
   */
  record Cleared(Set<String> lost) implements Phase {}

  record Unreachable(long since, long confirmedAt) implements Phase {}

  static final Transitions TRANSITIONS =
      Transitions.of("witnesses")
          .allow(List.of(Idle.class), Asking.class, "no standby confirms WAL")
          .allow(
              List.of(Asking.class, Unreachable.class),
              Cleared.class,
              "nothing points to the primary")
          .allowFromAny(Unreachable.class, "other machines reach a standby, but not the primary")
          .allowFromAny(Idle.class, "a standby confirms, or the question is obsolete")
          .announce(Unreachable.class, Level.ERROR, "");

  private final Outbox out;
  private final StateMachine<Phase> phase;

  private boolean pending;
  private long askedAt;
  private long answeredAt;
  private int inconclusive;

  /** When a standby last showed that it does not hear the primary. */
  private long suspectedAt = LONG_AGO;

  public Witnesses(Outbox out) {
    this.out = out;
    phase = new StateMachine<>(out, TRANSITIONS, new Idle());
  }

  /** Begins or continues an inquiry, because no standby confirms. */
  public void consult(Observation seen) {
    suspectedAt = seen.now();
    if (phase.get() instanceof Idle) {
      inconclusive = 0;
      phase.enter(new Asking(seen.now()));
    }
    askIfDue(seen);
  }

  /**
   * Keeps watch while the standbys owe no WAL, which an idle primary's do even if they are cut off.
   */
  public void patrol(Observation seen) {
    if (!(phase.get() instanceof Unreachable)) {
      dismiss();
    }
    askIfDue(seen);
  }

  /** Notes a standby's challenge, which brings the next round forward. */
  public void challenged(Observation seen) {
    suspectedAt = seen.now();
  }

  private void askIfDue(Observation seen) {
    long pauseMs =
        switch (phase.get()) {
          case Idle _ -> suspectedAt > answeredAt ? CONFIRM_AFTER_MS : PATROL_MS;
          case Asking _ -> 0;
          case Cleared _ -> ASK_AGAIN_MS;
          case Unreachable _ -> blamePrimary(seen) ? ASK_AGAIN_MS : CONFIRM_AFTER_MS;
        };
    if (!pending && seen.since(answeredAt) >= pauseMs) {
      pending = true;
      askedAt = seen.now();
      out.emit(new Action.AskWitnesses());
    }
  }

  public void dismiss() {
    phase.enter(new Idle());
  }

  public void answered(Observation seen, AgentInput.Witnessed view) {
    pending = false;
    answeredAt = seen.now();
    if (phase.get() instanceof Asking asking && askedAt < asking.since()) {
      return;
    }
    boolean reached = view.reached().contains(seen.node());
    // While all else is well, a single failure may be due to a firewall against that one machine.
    boolean credible =
        view.failures() > 1 || !(phase.get() instanceof Idle) || isSuspectedSince(askedAt);
    // A machine that reaches no server at all says nothing about this one.
    if (credible && view.unreached().contains(seen.node()) && !view.reached().isEmpty()) {
      inconclusive = 0;
      phase.enter(
          phase.get() instanceof Unreachable verdict
              ? new Unreachable(verdict.since(), seen.now())
              : new Unreachable(askedAt, askedAt));
    } else if (!(phase.get() instanceof Idle) && (reached || ++inconclusive >= MAX_INCONCLUSIVE)) {
      phase.enter(new Cleared(reached ? view.unreached() : Set.of()));
    }
  }

  /** Returns whether the verdict is pending, or against the primary. */
  public boolean mayBlamePrimary() {
    return switch (phase.get()) {
      case Asking _, Unreachable _ -> true;
      case Idle _, Cleared _ -> false;
    };
  }

  /**
   * Returns whether the primary has been unreachable for long enough. Without a sign from a standby
   * that takes longer, because a storm of connections looks the same.
   */
  public boolean blamePrimary(Observation seen) {
    if (!(phase.get() instanceof Unreachable verdict)) {
      return false;
    }
    int factor = isSuspectedSince(verdict.since()) ? 1 : 4;
    return verdict.confirmedAt() - verdict.since() >= factor * seen.policy().stallTimeoutMs();
  }

  private boolean isSuspectedSince(long time) {
    return suspectedAt >= time - ASK_AGAIN_MS;
  }

  public boolean hasLost(String standby) {
    return phase.get() instanceof Cleared verdict && verdict.lost().contains(standby);
  }
}
