package org.rale.pg.rules.model;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;

/** What the local PostgreSQL is doing. */
public sealed interface Server {
  /** Returns whether PostgreSQL has answered the agent's query. */
  default boolean answers() {
    return switch (this) {
      case Primary _ -> true;
      case Standby standby -> standby.hot();
      case Empty _, Foreign _, Undecided _, Stopped _, Unavailable _ -> false;
    };
  }

  /** The data directory is missing or empty. */
  record Empty() implements Server {}

  /**
   * The data directory contains something other than a readable database.
   *
   * @param problem what is wrong, and what to do
   */
  record Foreign(String problem) implements Server {}

  /**
   * A {@link Job.Convert} has begun for this cutover. Nothing may start before {@link Job.Install}
   * or {@link Job.Revert}.
   */
  record Undecided(String id) implements Server {}

  /**
   * There is a database, but no guard and no process of PostgreSQL.
   *
   * @param recoveryFailed whether the last start ended because the startup process failed. That
   *     points to the data, and not to the configuration or the machine
   * @param unlogged whether there are unlogged relations. It is determined only for a cleanly
   *     stopped database that the agent has not seen running
   * @param unarchived the number of WAL segments that wait for a configured archive
   */
  record Stopped(Ending ending, boolean recoveryFailed, boolean unlogged, int unarchived)
      implements Server {}

  /** How PostgreSQL ended, according to its control file. */
  enum Ending {
    /** A primary shut down cleanly. */
    CLEAN,
    /** A primary crashed or was killed. */
    CRASHED,
    /** PostgreSQL was in recovery, or the data are a fresh base backup. */
    IN_RECOVERY
  }

  /** PostgreSQL or its guard runs. */
  sealed interface Running extends Server {
    Vitals vitals();
  }

  /**
   * Signs of life of the running processes.
   *
   * @param activity changes whenever recovery or shutdown makes progress. Waiting and retrying
   *     don't change it. It need not be measured while a standby streams or a primary answers
   * @param recovered the start of the furthest segment that recovery was seen to read; 0 if none
   * @param checkpointed how many bytes the checkpointer has written
   * @param crashes how often this postmaster has reinitialized after the crash of a child
   * @param guardSilentMs for how long the guard has not checked the deadline
   * @param source the server in primary_conninfo; null if none, or if the agent did not set it
   * @param receiverPort see {@link AgentReport#receiverPort}
   */
  record Vitals(
      long activity,
      long recovered,
      long checkpointed,
      int crashes,
      long guardSilentMs,
      @Nullable Address source,
      long receiverPort) {}

  /**
   * PostgreSQL did not answer the agent.
   *
   * @param writable whether it is not a standby
   * @param detail PostgreSQL's message; empty if there is none
   * @param awaited the lowest LSN for which a commit waits for a standby, as the titles of the
   *     processes show it; 0 if none waits. It is known only with {@link Cause#REFUSING}
   */
  record Unavailable(Vitals vitals, Cause cause, boolean writable, String detail, long awaited)
      implements Running {}

  /** Why PostgreSQL did not answer. */
  enum Cause {
    /** The server starts, or recovers from a crash, and accepts no sessions yet. */
    STARTING,
    STOPPING,
    /** The shutdown is complete, except that WAL segments are still being archived. */
    ARCHIVING,
    /**
     * The server serves other clients, but refuses the agent, is overloaded, or has a catalog
     * locked.
     */
    REFUSING,
    /** A query or a connection attempt timed out, or failed with an internal error. */
    SILENT
  }

  /**
   * A standby whose data are consistent.
   *
   * @param hot whether it admits sessions. A warm standby waits for a transaction with many
   *     subtransactions to end, or has a catalog locked. It can be promoted, but its settings are
   *     known only from its files, and {@code replayed} is as far as a promotion would replay
   * @param replayed the end of the replayed WAL, in bytes
   * @param streaming whether its WAL receiver streams
   * @param sourceSilentMs the time since the WAL receiver's last message; 0 if there is no receiver
   * @param delayed whether recovery_min_apply_delay is set
   * @param syncNamesEmpty whether synchronous_standby_names is empty, or will be after a reload
   * @param walEnd where the last record in pg_wal ends. It is 0 unless the standby is delayed and
   *     cannot receive more WAL
   */
  record Standby(
      Vitals vitals,
      boolean hot,
      long replayed,
      boolean streaming,
      long sourceSilentMs,
      Replay replay,
      boolean delayed,
      boolean syncNamesEmpty,
      UpstreamLink upstream,
      long walEnd)
      implements Running {

    /** Creates a standby of which only the replayed WAL is known. */
    public Standby(
        Vitals vitals,
        boolean hot,
        long replayed,
        boolean streaming,
        long sourceSilentMs,
        Replay replay,
        boolean delayed,
        boolean syncNamesEmpty,
        UpstreamLink upstream) {
      this(
          vitals,
          hot,
          replayed,
          streaming,
          sourceSilentMs,
          replay,
          delayed,
          syncNamesEmpty,
          upstream,
          0);
    }

    /** Returns how far a promotion is known to replay, in bytes. */
    public long replayable() {
      return Math.max(replayed, walEnd);
    }
  }

  /**
   * What ties a standby to its primary in a fast failover.
   *
   * @param grant the term of the last {@link Command.Grant}, as the standby's sessions see it
   * @param grantInFile the term in postgresql.auto.conf, which the next reload would apply
   * @param callSilentMs the time since a primary's guard last asked for the grant, whatever the
   *     answer was; negative if no such connection exists
   * @param detached whether it has no primary_conninfo and no WAL receiver, has replayed all its
   *     WAL, and waits to look for more
   * @param disconnected whether it has neither of the two, however far replay is
   * @param sourceInFile whether the next reload would give it a primary_conninfo
   */
  record UpstreamLink(
      long grant,
      long grantInFile,
      long callSilentMs,
      boolean detached,
      boolean disconnected,
      boolean sourceInFile) {}

  /** What the startup process of a standby is doing. */
  enum Replay {
    BUSY,
    /** Replay waits for recovery_min_apply_delay. */
    DELAYED,
    /** The standby has replayed all WAL that it can get, and waits for more. */
    IDLE,
    /** Replay waits for queries that conflict with a record. */
    BLOCKED,
    /** Replay waits for restore_command. */
    RESTORING,
    /** Replay is paused by {@code pg_wal_replay_pause()}. */
    PAUSED,
    /** Replay is paused until a restart, because a setting is lower than on the primary. */
    NEEDS_RESTART
  }

  /**
   * A server that accepts writes.
   *
   * @param rewindTimeline the timeline that pg_rewind would take it to be on. Before PostgreSQL 16,
   *     that is the timeline of its last checkpoint
   * @param syncNames synchronous_standby_names, without surrounding double quotes
   * @param syncNamesInFile the same in postgresql.auto.conf, which the next reload would apply
   * @param allSenders the WAL senders that stream or catch up, the most advanced first
   * @param unarchived as in {@link Stopped}
   * @param archiving whether the archiver is in the middle of one of those
   * @param waitsForDisk whether a session is waiting for a write or a sync
   * @param unreachable the standbys that have long left the guard's calls unanswered
   * @param granting the standbys that have just granted the lock's token to the guard. It is known
   *     only while {@code sync} has no term
   */
  record Primary(
      Vitals vitals,
      long rewindTimeline,
      String syncNames,
      String syncNamesInFile,
      List<Sender> allSenders,
      int unarchived,
      boolean archiving,
      boolean waitsForDisk,
      Set<Address> unreachable,
      Set<Address> granting)
      implements Running {
    /** Returns whether the setting is empty, or will be after a reload. */
    public boolean syncNamesEmpty() {
      return syncNames.isEmpty() || syncNamesInFile.isEmpty();
    }

    /** Returns the senders that have caught up. Only they can release commits. */
    public List<Sender> senders() {
      return allSenders.stream().filter(Sender::streaming).toList();
    }

    /** Returns the most advanced of {@link #senders} with this name, or null. */
    public @Nullable Sender sender(String name) {
      for (Sender sender : allSenders) {
        if (sender.streaming() && sender.name().equals(name)) {
          return sender;
        }
      }
      return null;
    }
  }

  /**
   * A row of pg_stat_replication. Positions are in bytes, and 0 if unknown.
   *
   * @param name the application_name of the receiver, in lower case because PostgreSQL ignores case
   *     in the names of standbys
   * @param synchronous whether its sync_priority is above 0
   */
  record Sender(
      String name,
      Client client,
      boolean streaming,
      long flushed,
      long replayed,
      boolean synchronous) {}

  /**
   * The connection that a WAL sender serves.
   *
   * @param pid the sender's process ID
   * @param port the receiver's TCP port; 0 for a Unix socket
   */
  record Client(long pid, String host, long port) {}
}
