package org.rale.dstore;

import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import org.rale.dstore.StepResult.KeyItem;

/**
 * The rows that a read has found. Their items are made on demand, by the thread that sends them, so
 * that a long range does not hold up the node's turn (S-16).
 */
final class RowItems extends AbstractList<KeyItem> implements RandomAccess {
  private final List<Row> rows;
  private final boolean withValues;
  private final long bytes;

  /**
   * @param rows never modified again
   * @param bytes see {@link StepResult.Found#bytes}
   */
  RowItems(List<Row> rows, boolean withValues, long bytes) {
    this.rows = rows;
    this.withValues = withValues;
    this.bytes = bytes;
  }

  long bytes() {
    return bytes;
  }

  @Override
  public KeyItem get(int index) {
    Row row = rows.get(index);
    return KeyItem.of(withValues ? row : row.withoutValue());
  }

  @Override
  public int size() {
    return rows.size();
  }
}
