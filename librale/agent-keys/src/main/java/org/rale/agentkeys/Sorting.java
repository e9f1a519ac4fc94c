package org.rale.agentkeys;

/**
 * What is known of the order in which a server sorts text. It outlasts the server's agent, in its
 * {@link KnownServer}.
 */
public enum Sorting {
  /** No agent has examined the server's databases yet. */
  UNKNOWN,
  /** The server's libraries have the versions with which the indexes were built. */
  SOUND,
  /**
   * The server accepts {@link ProblemCode#COLLATION_CHANGED}, or it has that finding while the
   * primary is not known to be better off. As the primary, it bars no standby.
   */
  TOLERATED,
  /** The server has that finding, and the primary does not. See {@link AgentReport#barred}. */
  DIFFERENT
}
