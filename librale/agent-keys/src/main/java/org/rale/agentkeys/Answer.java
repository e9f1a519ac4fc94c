package org.rale.agentkeys;

/** An agent's answer to a {@link ServerRequest}. */
public record Answer(Outcome outcome, String message) {
  /** How the request ended. The names are stored. */
  public enum Outcome {
    DONE,
    /** The files are valid, but the changes in rale-pg.conf apply only after the agent restarts. */
    AGENT_RESTART_NEEDED,
    /** A configuration file has an error. */
    INVALID_CONFIGURATION,
    /** Nothing was changed. */
    REFUSED,
    /** PostgreSQL was stopped, and is not back in service. */
    FAILED
  }
}
