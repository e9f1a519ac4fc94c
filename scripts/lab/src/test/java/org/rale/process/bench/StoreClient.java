package org.rale.process.bench;

import java.io.IOException;

/**
 * The features of a store, through one interface. Each call waits for its reply, and fails on an
 * error. A feature that the interface lacks throws {@link UnsupportedOperationException}.
 */
interface StoreClient extends AutoCloseable {
  long NO_LEASE = 0;
  int LEASE_SECONDS = 3_600;

  /** The most steps that a transaction may have, in RALE and in etcd. */
  int MOST_STEPS = 128;

  /** The limit of the views that have one. */
  int PAGE = 10;

  /** What a range returns. */
  enum View {
    VALUES,
    KEYS,
    COUNT,
    /** The first {@link #PAGE} keys and their values. */
    FIRST,
    /** The same in descending order of the keys. */
    LAST,
    /** The same in descending order of the revisions. */
    NEWEST
  }

  /** A watch that has been started. */
  interface Watcher extends AutoCloseable {
    /** Waits for the next message, and returns the number of its events. */
    int next() throws Exception;

    @Override
    void close() throws IOException;
  }

  /** The release of a lock, or the resignation of a leader. */
  interface Release {
    void run() throws Exception;
  }

  void put(String key, String value) throws Exception;

  /** Returns the length of the value. */
  int get(String key) throws Exception;

  /** Returns the number of keys that were received or, for {@link View#COUNT}, counted. */
  long range(String prefix, View view) throws Exception;

  /** Returns the number of keys that were deleted. */
  long delete(String prefix) throws Exception;

  /** Puts the keys in one transaction, whose condition holds. Returns its revision. */
  long transaction(Iterable<String> keys, String value, long lease) throws Exception;

  long grant() throws Exception;

  void keepAlive(long lease) throws Exception;

  void revoke(long lease) throws Exception;

  /** Returns the number of leases. */
  int leases() throws Exception;

  /** Watches the changes after the revision. */
  Watcher watch(String prefix, long revision) throws Exception;

  void compact(long revision) throws Exception;

  default Release lock(String name, long lease) throws Exception {
    throw new UnsupportedOperationException();
  }

  default Release campaign(String name, long lease) throws Exception {
    throw new UnsupportedOperationException();
  }

  @Override
  void close() throws IOException;

  /** The first key after all keys with the prefix. */
  static String end(String prefix) {
    int last = prefix.length() - 1;
    return prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
  }
}
