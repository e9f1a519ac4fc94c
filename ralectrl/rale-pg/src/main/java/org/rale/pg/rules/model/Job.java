package org.rale.pg.rules.model;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Position;

/** An operation that may take long. At most one runs at a time. */
public sealed interface Job {
  /** Returns whether the job works on the data directory, whose server must be stopped. */
  default boolean changesData() {
    return switch (this) {
      case Initdb _, Recover _, OfRepair _, OfCutover _ -> true;
      case Checkpoint _, TrialStart _, Inspect _, SupplyWal _, CheckClone _ -> false;
    };
  }

  /** Creates the first database. */
  record Initdb() implements Job {}

  /**
   * Runs checkpoints.
   *
   * @param count how many, one after the other
   */
  record Checkpoint(int count) implements Job {}

  /** Starts a scratch cluster with the server's configuration, and fails if that does not work. */
  record TrialStart() implements Job {}

  /**
   * Connects to the primary as a standby would, and yields {@link Result.Inspected}. It changes no
   * data, and is refused if the source is unreachable, rejects the login or is in recovery.
   */
  record Inspect(Address source) implements Job {}

  /**
   * Gets a stalled standby that has not diverged the WAL that streaming alone would never bring: a
   * first record after a rewind, and the segment in which two timelines begin. It does nothing in
   * other cases.
   */
  record SupplyWal(Address source) implements Job {}

  /** Runs the crash recovery with which a {@link Rewind} begins, and which needs no primary. */
  record Recover(Position fork) implements Job {}

  /** A job that makes the data of the stopped server fit to follow a primary. */
  sealed interface OfRepair extends Job {
    Address source();

    /** Returns whether the old data are unusable once the job has begun. */
    boolean overwrites();
  }

  /**
   * Runs pg_rewind on the stopped server. Its WAL beyond the fork is copied aside first if that
   * contains commits.
   */
  record Rewind(Address source, Position fork) implements OfRepair {
    @Override
    public boolean overwrites() {
      return true;
    }
  }

  /**
   * Replaces the data of the stopped server by a copy of the primary's.
   *
   * @param fork as in {@link Rewind}; null if the data have not diverged
   * @param keep whether the old directory is kept until an administrator removes it
   * @param opaque whether the data may have commits that the source lacks, although their WAL shows
   *     none
   */
  record Clone(Address source, @Nullable Position fork, boolean keep, boolean opaque, Method method)
      implements OfRepair {

    /** Where the copy finds its room. */
    public enum Method {
      /** The old data stay whole until the copy is complete. */
      BESIDE,
      /**
       * The old data are overwritten. The job is refused if they may have commits that the source
       * lacks.
       */
      IN_PLACE,
      /** The old data are overwritten, whatever commits they have. */
      DISCARDING
    }

    public Clone(Address source, @Nullable Position fork, boolean keep) {
      this(source, fork, keep, Method.BESIDE);
    }

    public Clone(Address source, @Nullable Position fork, boolean keep, Method method) {
      this(source, fork, keep, /* opaque= */ false, method);
    }

    @Override
    public boolean overwrites() {
      return method != Method.BESIDE;
    }

    public Clone by(Method chosen) {
      return chosen == Method.DISCARDING
          ? new Clone(source, null, false, chosen)
          : new Clone(source, fork, keep, opaque, chosen);
    }
  }

  /** Checks whether a clone would be refused. Nothing is changed, so the server may be running. */
  record CheckClone(Clone job) implements Job {}

  /** A step of {@code CuttingOver}. */
  sealed interface OfCutover extends Job {}

  /**
   * Completes the database that was prepared for this cutover, and yields {@link Result.Converted}.
   * Unless there is none, it leaves the server {@link Server.Undecided}.
   */
  record Convert(String id) implements OfCutover {}

  /** Makes the converted database the server's. It can be repeated after a crash. */
  record Install() implements OfCutover {}

  /** Makes the former database usable again. It can be repeated after a crash. */
  record Revert() implements OfCutover {}

  /** How a job ended. */
  sealed interface Result {
    /** Returns why the job did not succeed; empty if it did. */
    default String problem() {
      return "";
    }

    record Done() implements Result {}

    /**
     * @param end the shutdown checkpoint of the new database
     */
    record Converted(String system, Position end) implements Result {}

    /**
     * A precondition did not hold, or the job was cancelled. That says nothing about the data.
     *
     * @param problem what is wrong, and what to do
     */
    record Refused(String problem) implements Result {}

    /** Like {@link Refused}, because a clone would not fit on the disk. */
    record NoRoom(String problem) implements Result {}

    /**
     * The work itself failed.
     *
     * @param hint what to do, and on which server; may be empty
     */
    record Failed(String problem, String hint) implements Result {
      public Failed(String problem) {
        this(problem, "");
      }
    }

    /** A rewind can't give the primary's files, however often it is tried (P-16). */
    record NeedsClone(String problem) implements Result {}

    /**
     * @param primary the primary's WAL
     * @param oldest the LSN at which the primary's oldest WAL segment begins; 0 if unknown
     * @param streamable the lowest LSN from which a standby can catch up without the archive; at
     *     least {@code oldest}
     * @param commits whether the local WAL has, or may have, a commit beyond {@link Wal#forkFrom}.
     *     If the local data are {@link Data.Role#UNMANAGED} and the primary's history has their
     *     timeline's number, it is whether they have one on that timeline
     * @param differs whether the two servers were seen to have different WAL before the fork. It is
     *     compared only if a forced failover or a restore has abandoned the fork's timeline
     * @param endsAtFork whether a former primary has provably written nothing that the primary
     *     lacks, neither to its WAL nor, if it has {@linkplain Data#crashed crashed}, to its files.
     *     If its timeline could be another of the same number, the two were also seen to have the
     *     same WAL
     */
    record Inspected(
        Wal primary,
        long oldest,
        long streamable,
        boolean commits,
        boolean differs,
        boolean endsAtFork)
        implements Result {}
  }
}
