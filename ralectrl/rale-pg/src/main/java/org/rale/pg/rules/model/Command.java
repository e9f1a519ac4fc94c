package org.rale.pg.rules.model;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Quorum;

/** A short operation on the local server. */
public sealed interface Command {
  /** The value of synchronous_standby_names that makes commits wait without any standby. */
  String NOBODY = "rale_nobody";

  /** The application_name of the {@code StandIn}. No server can have this name. */
  String STAND_IN = "rale-pg:alone";

  /** The value of synchronous_standby_names that lets any stand-in release commits. */
  String ALONE = "ANY 1 (\"" + STAND_IN + "\")";

  /**
   * Starts PostgreSQL as a standby, below a new guard, and without a {@code Grant}.
   *
   * @param source the server to stream from; null for none
   * @param syncNames synchronous_standby_names, for the time after a promotion
   * @param usesArchive see {@link UseArchive}
   */
  record Start(
      @Nullable Address source, String syncNames, boolean usesArchive, Confinement confinement)
      implements Command {

    public Start(@Nullable Address source, String syncNames) {
      this(source, syncNames, true, Confinement.NONE);
    }
  }

  /**
   * Starts a cleanly shut down primary without recovery, below a new guard. It continues its
   * timeline, and keeps its unlogged tables. The data become {@link Data.Role#PRIMARY} first. The
   * guard starts nothing unless it has a {@link Action.Deadline} that has not passed.
   */
  record Resume(String syncNames, Confinement confinement) implements Command {

    public Resume(String syncNames) {
      this(syncNames, Confinement.NONE);
    }
  }

  /** Begins a fast shutdown. */
  record Stop() implements Command {}

  /**
   * Stops a primary without a shutdown checkpoint, once its sessions have ended and this standby
   * and perhaps the archive have its WAL; yields {@link AgentInput.Drained}. If that takes long, it
   * does a {@link Stop}.
   */
  record Drain(String standby, boolean waitsForArchive) implements Command {}

  /** Lets the archiver finish its file, but begin no other. A shutdown is about to follow. */
  record StopArchiver() implements Command {}

  /** Undoes {@link StopArchiver}, because no shutdown has followed. */
  record RestartArchiver() implements Command {}

  /** Ends all WAL senders but those to these servers, because a shutdown waits for each. */
  record EndSenders(Set<String> except) implements Command {}

  /** Records that a restart follows for these items of listen_addresses, so that it is the last. */
  record NoteRebind(List<String> items) implements Command {}

  /** Writes a WAL record on the primary, to which each standby replies. */
  record PromptStandbys() implements Command {}

  /** Ends the WAL sender of one connection. */
  record Disconnect(Server.Client client) implements Command {}

  /** Makes a running standby stream from this server, and try to connect at once. */
  record Follow(Address source) implements Command {}

  /** Sets the term that a standby tells a primary's guard when asked; 0 for none. */
  record Grant(long term) implements Command {}

  /** Empties primary_conninfo, and ends the WAL receiver if there is one. */
  record Detach() implements Command {}

  /** Sets synchronous_standby_names to {@link #NOBODY}, {@link #ALONE} or {@link Quorum#names}. */
  record SetSyncNames(String name) implements Command {}

  /** Starts a {@code StandIn} in place of any earlier one. It ends with its connection. */
  record StartStandIn() implements Command {}

  record StopStandIn() implements Command {}

  /** Ends the sessions whose queries may block replay. */
  record EndReaders() implements Command {}

  /** Makes restore_command fail at once, including a call that is under way, or lets it run. */
  record UseArchive(boolean use) implements Command {}

  /** Begins to look in the archive for the history files of this timeline and later ones. */
  record ScanArchive(long from) implements Command {}

  /**
   * Asks the standby to promote itself to this timeline, once the guard has confirmed a {@link
   * Action.Deadline}. The data become {@link Data.Role#PRIMARY} first. Even if the command fails,
   * the server may be promoted.
   */
  record Promote(long timeline) implements Command {}

  /**
   * Declares the data good, so that a directory that a clone has replaced can be removed.
   *
   * @param standby true if the server streams on the primary's timeline, which makes the data
   *     {@link Data.Role#STANDBY}. False if it is the primary
   */
  record Confirm(boolean standby) implements Command {}

  /**
   * Makes the agent and PostgreSQL read their configuration; yields {@link AgentInput.Reloaded}.
   */
  record Reload() implements Command {}
}
