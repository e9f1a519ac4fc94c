package org.rale.pg.rules;

import java.util.List;
import org.rale.agentkeys.Problem;
import org.rale.pg.rules.cycle.Observation;

/**
 * What an agent is to its cluster. {@link Roles} creates a new object whenever the role changes, so
 * nothing that a role has noted outlasts it.
 */
sealed interface AgentRole
    permits Joining, Follower, Candidate, Leader, Restoring, CuttingOver, FollowingSite, Leaving {
  /** Runs before each decision, even while the store is unreachable or PostgreSQL is stopping. */
  default void observe(Observation seen) {}

  /**
   * Decides the next action. The state of the cluster is fresh, except perhaps for {@link Leaving}.
   */
  void step(Observation seen);

  /** Returns the name of the state within the role; empty if it has none. */
  default String phase() {
    return "";
  }

  /** Returns whether the server streams steadily from a primary, or only waits for its delay. */
  default boolean isFollowing() {
    return false;
  }

  /** Returns what needs attention, but does not keep the role waiting. */
  default List<Problem> warnings() {
    return List.of();
  }

  /** Returns whether the role is pausing the poolers for a shutdown that has not begun. */
  default boolean holdsClients() {
    return false;
  }

  /** Returns whether PostgreSQL must stay stopped while the store is unreachable. */
  default boolean keepsServerStopped() {
    return false;
  }
}
