package org.rale.dstore;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** The result of a {@link Step}. */
public sealed interface StepResult {
  /**
   * A key with its value and revisions.
   *
   * @param item with the lease
   */
  record KeyItem(Bytes key, Item item) {
    static KeyItem of(Row row) {
      return new KeyItem(Bytes.wrap(row.key()), row.item());
    }

    /** Returns the size of key and value in bytes. */
    public long bytes() {
      return (long) key.length() + item.value().length();
    }
  }

  /**
   * The result of a put.
   *
   * @param previous the row that was replaced; null if there was none or it was not asked for
   */
  record Stored(@Nullable KeyItem previous) implements StepResult {}

  /**
   * The result of a delete.
   *
   * @param previous the rows that were deleted, if they were asked for
   */
  record Deleted(int count, List<KeyItem> previous) implements StepResult {
    public Deleted {
      previous = List.copyOf(previous);
    }
  }

  /**
   * The result of a read.
   *
   * @param items in the order of their keys, as many as were asked for
   * @param count the number of keys in the range
   */
  record Found(List<KeyItem> items, int count) implements StepResult {
    public Found {
      items = items instanceof RowItems ? items : List.copyOf(items);
    }

    /** Returns the size of the keys and values in bytes. */
    public long bytes() {
      return items instanceof RowItems rows
          ? rows.bytes()
          : items.stream().mapToLong(KeyItem::bytes).sum();
    }
  }

  /**
   * The result of a transaction.
   *
   * @param succeeded whether all conditions held
   * @param results one for each step that was carried out
   */
  record Branch(boolean succeeded, List<StepResult> results) implements StepResult {
    public Branch {
      results = List.copyOf(results);
    }
  }
}
