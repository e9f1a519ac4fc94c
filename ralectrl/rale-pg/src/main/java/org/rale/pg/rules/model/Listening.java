package org.rale.pg.rules.model;

import java.util.List;

/**
 * How the sockets of a running server differ from its listen_addresses. PostgreSQL binds them only
 * at its start, and merely logs those that it can't.
 *
 * @param loopbackOnly whether no other machine can reach any of its sockets
 */
public record Listening(List<Gap> gaps, boolean loopbackOnly) {
  /** Nothing is known to be missing. */
  public static final Listening COMPLETE = new Listening(List.of(), false);

  /**
   * An item of listen_addresses on which the server does not listen.
   *
   * @param item as the setting has it
   */
  public record Gap(String item, Cause cause) {}

  /** What keeps the server from listening there. */
  public enum Cause {
    /** The machine does not have the address, or the name is unknown. */
    ABSENT,
    /** Another program has the port. */
    TAKEN,
    /** Only a restart is needed. */
    LATE,
    /**
     * Like {@link #LATE}, but a restart that followed {@link Command.NoteRebind} has not helped.
     */
    STILL_LATE
  }
}
