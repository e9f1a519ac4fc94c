package org.rale.pg.rules.sync;

import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.cycle.Observation;

/**
 * The way from the standbys that the key sync names to those that it should name. {@link
 * SyncStandby} takes it.
 *
 * @param enforced whether PostgreSQL keeps the promise that is recorded
 * @param bridge what the key may promise under both the old and the new setting
 * @param fast whether failover is to be fast
 * @param term the term to record; 0 unless failover is fast
 * @param bridgeTerm the term to record with the bridge
 */
record QuorumChange(
    Quorum recorded,
    boolean enforced,
    Quorum bridge,
    Quorum wanted,
    boolean fast,
    long term,
    long bridgeTerm) {

  static QuorumChange of(
      Observation seen, Quorum recorded, boolean enforced, Quorum wanted, boolean fast) {
    boolean wasFast = seen.cluster().term() != 0;
    boolean keepsPromise = enforced && fast == wasFast && (fast || wanted.equals(recorded));
    Quorum bridge = keepsPromise ? recorded.union(wanted) : Quorum.NONE;
    long term = fast ? seen.token() : 0;
    return new QuorumChange(recorded, enforced, bridge, wanted, fast, term, term);
  }

  /**
   * Begins or ends fast failover while the key goes on naming its one standby, which can thus
   * replace the primary at any moment. Other standbys join afterwards.
   */
  static QuorumChange ofTermOnly(Observation seen, Quorum enforced, boolean fast) {
    return new QuorumChange(enforced, true, enforced, enforced, fast, fast ? seen.token() : 0, 0);
  }

  boolean altersQuorum() {
    return !wanted.equals(recorded);
  }

  /** Without fast failover, the primary is also alone between one standby and the next. */
  boolean leavesPrimaryAlone() {
    return wanted.isEmpty() || (!fast && altersQuorum());
  }

  /** Returns whether the weakened key is the final one, so that no standby has to catch up. */
  boolean endsWithBridge() {
    return wanted.equals(bridge) && term == bridgeTerm;
  }

  /** Returns whether commits are going to wait for more standbys than the bridge promises. */
  boolean raisesCount() {
    return wanted.required() > Math.max(1, bridge.required());
  }

  /** Returns whether any standby could grant the short lease, during the change or after it. */
  boolean hasGrantors() {
    return fast && !wanted.isEmpty();
  }
}
