package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.model.Server;

/** What a standby tells the guard of a primary, and when it was last asked. */
final class Grantor {
  private final Machine machine;
  private long configured;
  private long inSessions;
  private long reloadAt;
  private @Nullable Caller caller;
  private long calledAt;

  Grantor(Machine machine) {
    this.machine = machine;
  }

  void set(long term) {
    if (term != configured) {
      inSessions = term();
      configured = term;
      World world = machine.world;
      reloadAt = world.in(0, machine.has(Trouble.SLOW_SIGNALS) ? 1000 : 30);
    }
  }

  long term() {
    return machine.world.now() >= reloadAt ? configured : inSessions;
  }

  long answer(Caller asking) {
    caller = asking;
    calledAt = machine.world.now();
    return term();
  }

  /** See {@link Server.UpstreamLink#callSilentMs}. */
  long callSilentMs() {
    if (caller != null && caller.closed && caller.from.sendsTo(machine)) {
      caller = null;
    }
    return caller == null ? -1 : machine.world.now() - calledAt;
  }
}
