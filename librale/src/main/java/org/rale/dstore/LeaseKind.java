package org.rale.dstore;

import org.rale.bytes.MalformedException;

/**
 * The kinds of leases. All but {@link #ORDINARY} need a table of {@link
 * StoreCodec#LEASE_KINDS_FORMAT}.
 */
public enum LeaseKind {
  /** A lease that ends only when it expires or is revoked. */
  ORDINARY(0),

  /** A lease that also ends with the command that removes its last key. */
  ENDS_WITH_KEYS(1),

  /**
   * A lease of the reserve, which does not count against {@link StoreLimits#MAX_LEASES}. If the
   * reserve is used up, the grant makes an ordinary lease.
   */
  RESERVED(2);

  /** The position of the kind in a packed number: above the longest ttl. */
  private static final int SHIFT = 56;

  private final long code;

  LeaseKind(long code) {
    this.code = code;
  }

  /** Returns kind and ttl in one number, as they are stored: u8 kind, u56 ttl in milliseconds. */
  long pack(long ttlMs) {
    return code << SHIFT | ttlMs;
  }

  /** Returns the ttl in a packed number, in milliseconds. */
  static long ttlMs(long packed) {
    return packed & ((1L << SHIFT) - 1);
  }

  /** Returns the kind in a packed number. */
  static LeaseKind of(long packed) throws MalformedException {
    long code = packed >>> SHIFT;
    for (LeaseKind kind : values()) {
      if (kind.code == code) {
        return kind;
      }
    }
    throw new MalformedException("a lease of unknown kind " + code);
  }
}
