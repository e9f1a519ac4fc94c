package org.rale.dstore;

/**
 * The limits of the state machine (S-16).
 *
 * <p>What is forgotten at a limit is part of the replicated state, so every node must have the same
 * limits (S-20). To change one is to change the format of the commands; {@link FormatLimits} has
 * those of earlier formats.
 */
public final class StoreLimits {
  /** The maximum length of a key in bytes; the minimum is 1. */
  public static final int MAX_KEY_BYTES = 1024;

  /** The maximum length of a value in bytes: that of a whole request to etcd. */
  public static final int MAX_VALUE_BYTES = 3 << 19;

  /**
   * The maximum number of clients that are remembered. Beyond it, the client that has been inactive
   * longest is forgotten.
   */
  public static final int MAX_SESSIONS = 65_536;

  /**
   * The maximum number of outcomes that are remembered for one client. Beyond it, that of the
   * lowest sequence is forgotten.
   */
  public static final int MAX_SESSION_OUTCOMES = 4_096;

  /**
   * The maximum number of outcomes for all clients together. Beyond it, the clients that have been
   * inactive longest are forgotten. Without this limit, there could be 268 million.
   */
  public static final int MAX_OUTCOMES = 262_144;

  /**
   * An outcome of a transaction may be long, so it counts once more against the two limits above
   * for each time that it contains this many bytes.
   */
  static final int OUTCOME_UNIT_BYTES = 64;

  /** The maximum number of conditions of a transaction, and of steps in each of its lists. */
  public static final int MAX_TXN_PARTS = 128;

  /**
   * The size that a condition or a step counts in addition to its key and value; it never takes
   * more.
   */
  public static final int TXN_PART_BYTES = 24;

  /**
   * The maximum size of all conditions and steps of a transaction together. It is above the longest
   * value, because a step counts more here than in a request to etcd.
   */
  public static final int MAX_TXN_BYTES = MAX_VALUE_BYTES + (128 << 10);

  /** The maximum size of an encoded command: the longest transaction, and 1 KiB for the rest. */
  public static final int MAX_COMMAND_BYTES = MAX_TXN_BYTES + 1024;

  /** The maximum size of the values that a transaction returns. Further values are left out. */
  public static final int MAX_TXN_READ_BYTES = MAX_VALUE_BYTES;

  /** The maximum number of steps and conditions in a nested transaction, over all levels. */
  public static final int MAX_NESTED_PARTS = 1_024;

  /** The maximum depth of a nested transaction; 1 has none inside. */
  public static final int MAX_NESTED_DEPTH = 8;

  /** The maximum number of keys that a nested transaction deletes. */
  public static final int MAX_TXN_DELETES = 1_000_000;

  /** The maximum number of rows that a nested transaction looks at, in conditions and steps. */
  public static final int MAX_READ_ROWS = 100_000;

  /**
   * The maximum size of the rows that a read of a {@link Step.Extent#PAGE} returns. It returns
   * fewer than it was asked for if they are larger.
   */
  public static final int MAX_READ_BYTES = 16 << 20;

  /**
   * The maximum size of the rows that a nested transaction returns if it also changes something,
   * because the leader may have to send them to another node.
   */
  public static final int MAX_TXN_RESULT_BYTES = 8 << 20;

  /**
   * How many changes may follow a nested transaction until its answer is not worked out again for a
   * retry. All of them have to be undone for that, in one turn.
   */
  static final int MAX_UNDONE = 20_000;

  /** The maximum number of leases, apart from those of the reserve. */
  public static final int MAX_LEASES = 10_000;

  /** The maximum number of leases of the kind {@link LeaseKind#RESERVED}. */
  public static final int MAX_RESERVED_LEASES = 1_000;

  /** The maximum number of keys on one lease. */
  public static final int MAX_LEASE_KEYS = 100_000;

  /**
   * The maximum size of the keys on one lease, with 2 more bytes for each, because the leader may
   * have to send them to another node.
   */
  public static final int MAX_LEASE_KEY_BYTES = 8 << 20;

  public static final long MIN_LEASE_TTL_MS = 1_000;

  /** About 285 years, as in etcd. */
  public static final long MAX_LEASE_TTL_MS = 9_000_000_000_000L;

  private StoreLimits() {}
}
