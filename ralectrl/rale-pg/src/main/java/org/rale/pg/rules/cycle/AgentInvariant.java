package org.rale.pg.rules.cycle;

/**
 * Stops an agent whose own rules are about to risk a second primary or the loss of data.
 *
 * <p>That also stops a healthy primary. So a condition belongs here only if every caller has made
 * sure of it in the same step, whatever the store, PostgreSQL or another agent has reported. The
 * simulator's judges check everything else.
 */
public final class AgentInvariant {
  private AgentInvariant() {}

  public static void check(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalStateException("broken invariant: " + rule);
    }
  }
}
