package org.rale.dstore;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * A step of a {@link StoreCommand.NestedTxn}. Unlike a {@link TxnOp} it can concern a range of
 * keys, return the rows that it replaces, and be a transaction itself.
 */
public sealed interface Step {
  /**
   * Stores a value.
   *
   * @param lease the key is deleted when this lease ends; 0 for none, {@link #KEEP_LEASE} for the
   *     one that the key has, which must exist
   * @param value null keeps the value that the key has, which must exist
   * @param previous whether to return the row that is replaced
   */
  record Put(Bytes key, long lease, @Nullable Bytes value, boolean previous) implements Step {}

  /** In place of a lease: the key, which must exist, stays on its lease. */
  long KEEP_LEASE = -1;

  /**
   * Deletes all keys of a range, at most {@link StoreLimits#MAX_TXN_DELETES}.
   *
   * @param previous whether to return the rows that are deleted
   */
  record Delete(KeyRange range, boolean previous) implements Step {}

  /**
   * Reads a range. If the rows exceed the limits of the extent, only the first ones are returned.
   *
   * @param limit the maximum number of rows to return, 0 to {@link StoreLimits#MAX_READ_ROWS}; all
   *     keys of the range are counted
   * @param at the revision whose state is read; 0 for the present. Only {@link DStore#read} takes
   *     another one
   * @param extent is not in the log: a transaction that may change something reads pages
   */
  record Read(KeyRange range, int limit, long at, Extent extent) implements Step {
    /** Creates the read of a page. */
    public Read(KeyRange range, int limit, long at) {
      this(range, limit, at, Extent.PAGE);
    }
  }

  /** How much a read returns. */
  enum Extent {
    /** At most {@link StoreLimits#MAX_READ_BYTES}, for a client that asks again for the rest. */
    PAGE,
    /**
     * As much as the node's {@link ReadLimits} allow. A limit of {@link StoreLimits#MAX_READ_ROWS}
     * stands for all rows.
     */
    WHOLE,
    /** The same with empty values. */
    KEYS
  }

  /**
   * A transaction: carries out the steps in {@code then} if all conditions hold, and those in
   * {@code otherwise} if not.
   *
   * <p>All conditions, those of nested transactions too, are judged by the state before the first
   * change. A read sees the changes of earlier steps.
   */
  record Branch(List<RangeCompare> compares, List<Step> then, List<Step> otherwise)
      implements Step {
    public Branch {
      compares = List.copyOf(compares);
      then = List.copyOf(then);
      otherwise = List.copyOf(otherwise);
    }

    /** Creates a transaction without conditions. */
    public Branch(List<Step> steps) {
      this(List.of(), steps, List.of());
    }

    /** Returns whether a step reads or deletes more than a single key. */
    public boolean coversRange() {
      for (List<Step> steps : List.of(then, otherwise)) {
        for (Step step : steps) {
          boolean covers =
              switch (step) {
                case Put _ -> false;
                case Read read -> !read.range().isSingle();
                case Delete delete -> !delete.range().isSingle();
                case Branch branch -> branch.coversRange();
              };
          if (covers) {
            return true;
          }
        }
      }
      return false;
    }

    /** Returns the size of all keys and values, with a bound for everything around them. */
    public long payloadBytes() {
      return StepRules.payloadBytes(this);
    }

    /** Returns the lowest revision that a step reads; 0 if all read the present. */
    public long oldestRead() {
      return StepRules.oldestRead(this);
    }

    /** Returns a key that the steps would change twice, or null. */
    public @Nullable Bytes changedTwice() {
      return StepRules.changedTwice(this);
    }

    /** Returns a text that says why the transaction is invalid, or null if it is valid. */
    public @Nullable String fault() {
      return StepRules.fault(this);
    }

    /**
     * Returns the steps to carry out.
     *
     * @param succeeded whether all conditions held
     */
    public List<Step> steps(boolean succeeded) {
      return succeeded ? then : otherwise;
    }
  }

  /** Returns whether the step may change anything. */
  default boolean mayChange() {
    return switch (this) {
      case Put _, Delete _ -> true;
      case Read _ -> false;
      case Branch(_, List<Step> then, List<Step> otherwise) ->
          then.stream().anyMatch(Step::mayChange) || otherwise.stream().anyMatch(Step::mayChange);
    };
  }
}
