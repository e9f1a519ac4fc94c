package org.rale.dstore;

import java.util.List;

/** The result of applying a command. A retry gets the outcome of the first application. */
public sealed interface Outcome {
  /** Returns what is remembered of it for a retry. */
  default Outcome remembered() {
    return this;
  }

  /**
   * The value was stored.
   *
   * @param revision the log index of the command
   * @param createdRevision the revision at which the key was created
   * @param version how often the key was stored since then, from 1
   */
  record Stored(long revision, long createdRevision, long version) implements Outcome {}

  /**
   * The key was deleted, if it existed.
   *
   * @param count how many keys were deleted, 0 or 1
   * @param revision the log index of the command
   */
  record Deleted(int count, long revision) implements Outcome {}

  /**
   * The key did not have the expected revision; nothing changed.
   *
   * @param revision the key's revision, 0 if it does not exist
   */
  record Mismatch(long revision) implements Outcome {}

  /**
   * A retry was not applied, because the table has forgotten the client's outcomes and can't tell
   * whether it was applied before.
   */
  record Forgotten() implements Outcome {}

  /**
   * A transaction was carried out. For retries, everything but the values that it read is
   * remembered.
   *
   * @param succeeded whether all conditions held
   * @param revision the log index of the command
   * @param results one for each step of the list that was carried out
   */
  record Txn(boolean succeeded, long revision, List<TxnResult> results) implements Outcome {
    public Txn {
      results = List.copyOf(results);
    }

    @Override
    public Txn remembered() {
      return new Txn(
          succeeded,
          revision,
          results.stream()
              .map(result ->
                  result instanceof TxnResult.Got got
                      ? new TxnResult.Got(
                          got.revision(), got.createdRevision(), got.version(), null)
                      : result)
              .toList());
    }
  }

  /**
   * A lease was granted.
   *
   * @param lease its id
   */
  record LeaseGranted(long lease, long ttlMs) implements Outcome {}

  /**
   * The lease was ended.
   *
   * @param deleted how many keys were deleted with it
   * @param revision the log index of the command
   */
  record LeaseEnded(long lease, int deleted, long revision) implements Outcome {}

  /**
   * A nested transaction was carried out. For retries, only its revision is remembered.
   *
   * @param revision the log index of the command
   */
  record NestedTxn(long revision, StepResult.Branch result) implements Outcome {
    @Override
    public Applied remembered() {
      return new Applied(revision);
    }
  }

  /**
   * The command was carried out at this revision, and there is no other result. For a nested
   * transaction that was sent again, {@link DStore#recall} may know what it returned.
   */
  record Applied(long revision) implements Outcome {}

  /** A nested transaction could not be carried out; nothing changed. */
  enum Refused implements Outcome {
    /** A step keeps the value or the lease of a key that does not exist. */
    KEY_NOT_FOUND,
    /** A step deletes, reads or returns more than is allowed. */
    TOO_LARGE
  }

  /**
   * The state at this revision can't be read.
   *
   * @param nearest the nearest revision that can; below {@code revision} if that is in the future
   */
  record UnknownRevision(long revision, long nearest) implements Outcome {}

  /** The states before a revision are forgotten. */
  record Compacted(long revision) implements Outcome {}

  /** There is no such lease; nothing changed. */
  record LeaseMissing(long lease) implements Outcome {}

  /**
   * A limit is reached; nothing changed.
   *
   * @param lease the lease that has no room for more keys, or 0 if there can be no more leases
   */
  record LeaseLimit(long lease) implements Outcome {}
}
