package org.rale.dstore;

import java.util.Arrays;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare.Relation;

/**
 * A condition of a {@link Step.Branch}: it must hold for every key in a range.
 *
 * <p>If the range has no keys, all numbers count as 0, and a comparison of the value fails,
 * whatever the relation is. {@link Compare} differs there: it takes the value of a missing key for
 * unequal to any other.
 *
 * @param number the number to compare with; 0 for {@link Target#VALUE}
 * @param value the value to compare with; empty for other targets
 */
public record RangeCompare(
    KeyRange range, Target target, Relation relation, long number, Bytes value) {
  /** The property of a key that is compared. The codes in {@link StepCodec} follow this order. */
  public enum Target {
    REVISION,
    CREATED_REVISION,
    VERSION,
    VALUE,
    LEASE
  }

  public RangeCompare {
    if (target == Target.VALUE ? number != 0 : !value.isEmpty()) {
      throw new IllegalArgumentException("invalid condition: " + target + " with number and value");
    }
  }

  /**
   * Returns a condition on a number.
   *
   * @param target any but {@link Target#VALUE}
   */
  public static RangeCompare number(KeyRange range, Target target, Relation relation, long number) {
    return new RangeCompare(range, target, relation, number, Bytes.EMPTY);
  }

  public static RangeCompare value(KeyRange range, Relation relation, Bytes value) {
    return new RangeCompare(range, Target.VALUE, relation, 0, value);
  }

  /** Returns whether the condition holds, if these are the rows of the range. */
  boolean holds(List<Row> rows) {
    return rows.isEmpty()
        ? target != Target.VALUE && relation.holds(Long.compare(0, number))
        : rows.stream().allMatch(this::holds);
  }

  private boolean holds(Row row) {
    return relation.holds(
        switch (target) {
          case REVISION -> Long.compare(row.revision(), number);
          case CREATED_REVISION -> Long.compare(row.createdRevision(), number);
          case VERSION -> Long.compare(row.version(), number);
          case LEASE -> Long.compare(row.lease(), number);
          case VALUE -> Arrays.compareUnsigned(row.value(), value.shared());
        });
  }
}
