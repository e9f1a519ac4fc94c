package org.rale.pg.host;

/**
 * The OIDs that a counter passes from one value on. It wraps around at 2^32, and omits those of
 * PostgreSQL's own objects.
 */
public record OidRange(long first, long count) {
  /** FirstNormalObjectId. */
  public static final long FIRST_NORMAL = 16_384;

  /** Returns by how much the counter advances from one value to another. */
  public static long distance(long from, long to) {
    return Integer.toUnsignedLong((int) (to - from));
  }

  public boolean contains(long oid) {
    return oid >= FIRST_NORMAL && distance(first, oid) < count;
  }
}
