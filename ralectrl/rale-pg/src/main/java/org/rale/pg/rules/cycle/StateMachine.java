package org.rale.pg.rules.cycle;

import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.model.Action;

/**
 * The current state of the role or of one procedure. Every transition of an agent passes through
 * here, is checked against its {@link Transitions}, and is logged.
 *
 * @param <S> a sealed type whose subtypes are the states
 */
public final class StateMachine<S> {
  private final Outbox out;
  private final Transitions transitions;
  private S state;

  public StateMachine(Outbox out, Transitions transitions, S initial) {
    this.out = out;
    this.transitions = transitions;
    this.state = initial;
  }

  public S get() {
    return state;
  }

  /** Returns the name of the state, as the log and the manual have it. */
  public String name() {
    return transitions.nameOf(state.getClass());
  }

  /** Enters a state for the reason that the table gives. */
  public void enter(S next) {
    enter(next, null);
  }

  /**
   * Enters a state. If that is the current one, only its data are replaced.
   *
   * @throws IllegalStateException if the table lacks the transition
   */
  public void enter(S next, @Nullable String reason) {
    if (next.getClass() != state.getClass()) {
      Transitions.Rule rule = transitions.find(state.getClass(), next.getClass());
      String cause = reason != null ? reason : rule.reason();
      out.emit(
          new Action.Transition(
              transitions.subject(), name(), transitions.nameOf(next.getClass()), cause));
      transitions.event(next.getClass(), cause).ifPresent(out::emit);
    }
    state = next;
  }

  /**
   * Like {@link #enter}, but a repeated attempt is not logged: it would bury the cause of the
   * failure.
   */
  public void enterAttempt(S next, String reason, boolean repeated) {
    if (!repeated || next.getClass() == state.getClass()) {
      enter(next, reason);
      return;
    }
    transitions.find(state.getClass(), next.getClass());
    state = next;
  }
}
