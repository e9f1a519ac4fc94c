package org.rale.process.bench;

import java.util.Locale;

/** A row of {@link CommandBench}, in the order in which they are measured. */
enum Feature {
  IMPORT,
  PUT("bytes", 256, 1_000_000),
  GET("bytes", 256, 1_000_000),
  DELETE,
  TXN("steps", 2, 128),
  LEASE_GRANT,
  LEASE_KEEPALIVE,
  LEASE_TIME("keys", 10, 10_000),
  LEASE_REVOKE("keys", 10, 10_000),
  /** A node keeps about 16 MiB of changes, which limits the large size. */
  WATCH("events", 100, 20_000),
  LOCK,
  KEYS,
  KEYS_VALUES,
  KEYS_JSON,
  STATUS,
  LIST,
  DOCTOR,
  TRANSFER,
  BACKUP,
  DB_CHECK,
  /** From a backup, until the node serves a read. */
  RESTORE,
  /** Of a follower, until it serves a linearizable read. */
  START,
  /** From the start of an empty node, until it serves a linearizable read. */
  ADD,
  REMOVE,
  DELETE_PREFIX;

  /** The case that has all features. */
  static final String ALL = "commands";

  private static final int AS_THE_STORE = 0;

  final String unit;
  private final int small;
  private final int large;

  /** A feature whose input is the store. */
  Feature() {
    this("keys", AS_THE_STORE, AS_THE_STORE);
  }

  Feature(String unit, int small, int large) {
    this.unit = unit;
    this.small = small;
    this.large = large;
  }

  /**
   * @param keys the number of keys in the store
   */
  int size(boolean isLarge, int keys) {
    if (small == AS_THE_STORE) {
      return keys;
    }
    return isLarge ? large : small;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  String caseName() {
    return ALL + "-" + label();
  }

  boolean matches(String wanted) {
    return wanted.equals(ALL) || wanted.equals(caseName());
  }
}
