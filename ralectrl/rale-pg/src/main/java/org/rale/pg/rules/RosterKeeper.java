package org.rale.pg.rules;

import org.rale.agentkeys.Roster;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;

/**
 * Keeps the {@link Roster} on the agent's disk up to date, for use after a restore of the store.
 */
final class RosterKeeper {
  private final Outbox out;
  private Roster kept;

  RosterKeeper(Outbox out, Roster kept) {
    this.out = out;
    this.kept = kept;
  }

  Roster get() {
    return kept;
  }

  void observe(Observation seen) {
    Roster next = seen.isOtherSystem() ? kept : kept.updatedBy(seen.cluster());
    if (!next.equals(kept)) {
      kept = next;
      out.emit(new Action.Remember(next));
    }
  }

  /** Returns whether the store knows no database, although the local one belonged to a cluster. */
  boolean isForgottenByStore(Observation seen) {
    return seen.cluster().knowsNoDatabase()
        && !kept.system().isEmpty()
        && kept.system().equals(seen.data().system());
  }
}
