package org.rale.dstore;

import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** An entry of the {@link SparseHistory}. */
sealed interface PastEntry {
  /** Returns the lowest key that the entry is about. */
  byte[] key();

  /** Returns the revision of the latest change that the entry is about. */
  long until();

  /** Returns the size that the entry counts against {@link HistoryLimits#sparseBytes}. */
  int bytes();

  /** Returns what must remain of the entry if it is dropped; null if nothing. */
  @Nullable Gap remainder();

  /**
   * A row that was overwritten or deleted.
   *
   * @param until the revision at which that happened
   * @param hasValue false if the row's value was dropped to save room
   */
  record Version(Row row, long until, boolean deleted, boolean hasValue) implements PastEntry {
    @Override
    public byte[] key() {
      return row.key();
    }

    @Override
    public int bytes() {
      return bytesOf(row);
    }

    static int bytesOf(Row row) {
      return History.CHANGE_BYTES + row.key().length + row.value().length;
    }

    /** An overwritten row leaves nothing: the version of its successor shows that it existed. */
    @Override
    public @Nullable Gap remainder() {
      return deleted ? new Gap(KeyRange.of(Bytes.wrap(key())), until, until) : null;
    }

    Version withoutValue() {
      return new Version(row.withoutValue(), until, deleted, false);
    }
  }

  /**
   * Stands for forgotten deletions: any key of the range may have been deleted at any revision from
   * {@code since} to {@code until}, both included.
   */
  record Gap(KeyRange range, long since, long until) implements PastEntry {
    @Override
    public byte[] key() {
      return range.from().shared();
    }

    @Override
    public int bytes() {
      return History.CHANGE_BYTES + range.length();
    }

    @Override
    public Gap remainder() {
      return this;
    }

    /** Returns the smallest gap that covers both. */
    Gap merge(Gap other) {
      return new Gap(
          range.span(other.range), Math.min(since, other.since), Math.max(until, other.until));
    }
  }
}
