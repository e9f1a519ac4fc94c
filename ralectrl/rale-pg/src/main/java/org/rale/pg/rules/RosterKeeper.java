package org.rale.pg.rules;

import java.util.Optional;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;

/**
 * Keeps the {@link Roster} on the agent's disk up to date, for use after a restore of the store. It
 * also gives the store back the shared settings that it has lost (P-27).
 */
final class RosterKeeper {
  /** A write that the store refuses must leave time for the agent's other duties. */
  private static final long WRITE_AGAIN_MS = 1000;

  private final Outbox out;
  private Roster kept;

  /** The shared settings from which the agent's policy comes. */
  private SharedSettings applied;

  /** The key of the shared settings, as it was when this agent last tried to replace it. */
  private StoredValue replaced = StoredValue.ABSENT;

  private long replacedAt = Observation.LONG_AGO;

  RosterKeeper(Outbox out, Roster kept) {
    this.out = out;
    this.kept = kept;
    applied = kept.settings();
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

  void reconfigured(SharedSettings shared) {
    applied = shared;
  }

  /** Returns whether the policy lacks shared settings that the agent has seen. */
  boolean isPolicyOutdated() {
    return !applied.equals(kept.settings());
  }

  /**
   * Writes the settings that the store has lost, and returns whether all else must wait for that.
   */
  boolean restoreSettings(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (kept.settings().entries().isEmpty()
        || kept.system().isEmpty()
        || !kept.system().equals(cluster.system())) {
      return false;
    }
    SharedSettings stored = SharedSettings.of(cluster);
    StoredValue key = cluster.get(Key.AGENT_SETTINGS);
    if (stored == null || stored.merge(kept.settings()).equals(stored)) {
      return false;
    } else if (key.equals(replaced) && seen.since(replacedAt) < WRITE_AGAIN_MS) {
      return cluster.has(Key.RESTORED);
    }
    replaced = key;
    replacedAt = seen.now();
    out.write(
        seen,
        Update.NONE
            .ifUnchanged(cluster, Key.SYSTEM, Key.AGENT_SETTINGS)
            .put(Key.AGENT_SETTINGS, stored.merge(kept.settings()).encode()),
        _ ->
            out.warn(
                "raled had lost a change of the agents' shared settings, which it now has again"));
    return true;
  }

  /** Returns a warning if the store has shared settings that this agent cannot read. */
  static Optional<Problem> warning(Observation seen) {
    return SharedSettings.of(seen.cluster()) != null
        ? Optional.empty()
        : Optional.of(
            Problem.of(
                ProblemCode.AGENT_SETTING_DIFFERS,
                "the key %s is not in a form that this release reads, so the last shared settings stay"
                    .formatted(Key.AGENT_SETTINGS.path()),
                "upgrade rale-pg, or delete that key if rale-pg config did not write it"));
  }

  /** Returns whether the store knows no database, although the local one belonged to a cluster. */
  boolean isForgottenByStore(Observation seen) {
    return seen.cluster().knowsNoDatabase()
        && !kept.system().isEmpty()
        && kept.system().equals(seen.data().system());
  }
}
