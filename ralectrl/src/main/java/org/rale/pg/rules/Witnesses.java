package org.rale.pg.rules;

import java.util.Set;

/** Asks the other machines whose fault it is when no standby confirms the primary's WAL. */
final class Witnesses {
  private static final long CONFIRM_AFTER_MS = 200;
  private static final long ASK_AGAIN_MS = 3000;

  sealed interface Phase {}

  record Idle() implements Phase {}

  record Asking(long since) implements Phase {}

  /**
   * The primary is not to blame, or no machine has an opinion.
   *
   * @param lost the servers that are unreachable although the primary is reachable
   */
  record Cleared(Set<String> lost) implements Phase {}

  record Unreachable(long since) implements Phase {}

  private final Outbox out;
  private final StateMachine<Phase> phase;

  private boolean pending;
  private long askedAt;
  private long answeredAt;

  Witnesses(Outbox out) {
    this.out = out;
    phase = new StateMachine<>(out, new Idle());
  }

  /** Begins or continues the inquiry. */
  void consult(Observation seen) {
    if (phase.get() instanceof Idle) {
      phase.enter(new Asking(seen.now()));
    }
    long pauseMs =
        phase.get() instanceof Asking
            ? 0
            : isUnreachableFor(seen.policy().stallTimeoutMs()) || !mayBlamePrimary()
                ? ASK_AGAIN_MS
                : CONFIRM_AFTER_MS;
    if (!pending && seen.since(answeredAt) >= pauseMs) {
      pending = true;
      askedAt = seen.now();
      out.emit(new Action.AskWitnesses());
    }
  }

  void dismiss() {
    phase.enter(new Idle());
  }

  void answered(Observation seen, Input.Witnessed view) {
    pending = false;
    answeredAt = seen.now();
    if (phase.get() instanceof Idle
        || (phase.get() instanceof Asking asking && askedAt < asking.since())) {
      return;
    }
    // A machine that reaches no server at all says nothing about this one.
    if (!view.unreached().contains(seen.node()) || view.reached().isEmpty()) {
      phase.enter(new Cleared(view.reached().contains(seen.node()) ? view.unreached() : Set.of()));
    } else if (!(phase.get() instanceof Unreachable)) {
      phase.enter(new Unreachable(askedAt));
    }
  }

  /** Returns whether the verdict is pending, or against the primary. */
  boolean mayBlamePrimary() {
    return phase.get() instanceof Asking || phase.get() instanceof Unreachable;
  }

  /** Returns whether several answers over this time all found the primary unreachable. */
  boolean isUnreachableFor(long ms) {
    return phase.get() instanceof Unreachable verdict
        && askedAt > verdict.since()
        && answeredAt - verdict.since() >= ms;
  }

  boolean hasLost(String standby) {
    return phase.get() instanceof Cleared verdict && verdict.lost().contains(standby);
  }
}
