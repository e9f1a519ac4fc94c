package org.rale.pg.rules.model;

import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;

/** An administrator's permission for a clone to overwrite the local data (P-15). */
public sealed interface Consent {
  Consent NONE = new None();

  /** Returns how the server may be cloned in this state of the cluster. */
  Job.Clone.Method allows(ClusterState cluster);

  record None() implements Consent {
    @Override
    public Job.Clone.Method allows(ClusterState cluster) {
      return Job.Clone.Method.BESIDE;
    }
  }

  /**
   * The consent that was given to {@code rale-pg reinit}.
   *
   * @param lock the revision of {@link Key#LAST} when the plan was made
   * @param discards whether the plan said that commits are lost
   */
  record ToReinit(long lock, boolean discards) implements Consent {
    @Override
    public Job.Clone.Method allows(ClusterState cluster) {
      if (cluster.get(Key.LAST).revision() != lock) {
        return Job.Clone.Method.BESIDE;
      }
      return discards ? Job.Clone.Method.DISCARDING : Job.Clone.Method.IN_PLACE;
    }
  }

  /**
   * The consent that was given to a restore or an upgrade, for a clone of the server that has made
   * it.
   */
  record ToCutover(String id) implements Consent {
    @Override
    public Job.Clone.Method allows(ClusterState cluster) {
      Cutover cutover = Cutover.of(cluster);
      return cutover != null
              && Cutover.isCommitted(cluster, id)
              && cutover.node().equals(cluster.lastHolder())
          ? Job.Clone.Method.DISCARDING
          : Job.Clone.Method.BESIDE;
    }
  }

  /** The overwriting has begun, so nothing is left to lose. */
  record Used() implements Consent {
    @Override
    public Job.Clone.Method allows(ClusterState cluster) {
      return Job.Clone.Method.DISCARDING;
    }
  }
}
