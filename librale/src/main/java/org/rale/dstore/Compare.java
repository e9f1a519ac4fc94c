package org.rale.dstore;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * A condition of a transaction.
 *
 * <p>If the key does not exist, its revision, created revision and version count as 0, and its
 * value equals no value.
 *
 * @param number the number to compare with; 1 or 0 for {@link Target#EXISTS}, 0 for {@link
 *     Target#VALUE}
 * @param value the value to compare with; empty for other targets
 */
public record Compare(Bytes key, Target target, Relation relation, long number, Bytes value) {
  /** The property of the key that is compared. The codes in {@link TxnCodec} follow this order. */
  public enum Target {
    REVISION,
    CREATED_REVISION,
    VERSION,
    VALUE,
    EXISTS;

    /** Whether the property can be compared with less and greater. */
    public boolean isOrdered() {
      return this != VALUE && this != EXISTS;
    }
  }

  /** The codes in {@link TxnCodec} follow this order. */
  public enum Relation {
    EQUAL("="),
    NOT_EQUAL("!="),
    LESS("<"),
    GREATER(">");

    private final String sign;

    Relation(String sign) {
      this.sign = sign;
    }

    public String sign() {
      return sign;
    }

    boolean holds(int order) {
      return switch (this) {
        case EQUAL -> order == 0;
        case NOT_EQUAL -> order != 0;
        case LESS -> order < 0;
        case GREATER -> order > 0;
      };
    }
  }

  public Compare {
    boolean good =
        (target.isOrdered() || relation == Relation.EQUAL || relation == Relation.NOT_EQUAL)
            && number >= 0
            && (target != Target.EXISTS || number <= 1)
            && (target == Target.VALUE ? number == 0 : value.isEmpty());
    if (!good) {
      throw new IllegalArgumentException("invalid condition: " + target + " " + relation);
    }
  }

  /**
   * Returns a condition on a number.
   *
   * @param target any but {@link Target#VALUE}
   */
  public static Compare number(Bytes key, Target target, Relation relation, long number) {
    return new Compare(key, target, relation, number, Bytes.EMPTY);
  }

  public static Compare value(Bytes key, Relation relation, Bytes value) {
    return new Compare(key, Target.VALUE, relation, 0, value);
  }

  boolean holds(@Nullable Row row) {
    return switch (target) {
      case REVISION -> relation.holds(Long.compare(row == null ? 0 : row.revision(), number));
      case CREATED_REVISION ->
          relation.holds(Long.compare(row == null ? 0 : row.createdRevision(), number));
      case VERSION -> relation.holds(Long.compare(row == null ? 0 : row.version(), number));
      case VALUE ->
          relation.holds(row != null && Arrays.equals(row.value(), value.shared()) ? 0 : 1);
      case EXISTS -> relation.holds(Long.compare(row == null ? 0 : 1, number));
    };
  }
}
