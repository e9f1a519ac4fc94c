package org.rale.pg.rules.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.model.Action;
import org.slf4j.event.Level;

final class ShutdownTest {
  @Test
  void transitionIsLoggedButReenteringTheSameStateWithNewDataIsNot() {
    Outbox out = new Outbox(new PollSchedule());
    StateMachine<Shutdown.Phase> machine =
        new StateMachine<>(out, Shutdown.TRANSITIONS, new Shutdown.Idle());
    machine.enter(new Shutdown.Fencing(1), "first");
    machine.enter(new Shutdown.Fencing(2), "second");
    assertThat(machine.get()).isEqualTo(new Shutdown.Fencing(2));
    assertThat(out.takeActions())
        .containsExactly(
            new Action.Transition("shutdown", "idle", "fencing", "first"),
            new Action.Log(Level.WARN, "first"));
  }
}
