package org.rale.agentkeys;

/**
 * The value of a key.
 *
 * @param revision 0 if the key does not exist
 */
public record StoredValue(long revision, String value) {
  public static final StoredValue ABSENT = new StoredValue(0, "");

  /**
   * Returns the entry for an untrusted value from the store.
   *
   * @param path the name of its key below {@code pg/CLUSTER/}
   */
  public static StoredValue read(String path, long revision, String value) {
    if (path.startsWith(ClusterState.DETAIL)) {
      return new StoredValue(revision, value.length() > Details.MAX_CHARS ? "" : value);
    }
    return new StoredValue(revision, Text.clean(value));
  }

  public boolean exists() {
    return revision != 0;
  }

  /** Returns a word of the value, counted from 0; empty if there are fewer. */
  String word(int index) {
    int start = 0;
    for (int skipped = 0; skipped < index; skipped++) {
      start = value.indexOf(' ', start) + 1;
      if (start == 0) {
        return "";
      }
    }
    int end = value.indexOf(' ', start);
    return value.substring(start, end < 0 ? value.length() : end);
  }

  /** Returns the value as a number; 0 if it is none. */
  public long number() {
    return Math.max(0, Text.number(value));
  }
}
