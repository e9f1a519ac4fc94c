package org.rale.agentkeys;

/**
 * The value of {@link Key#PRIMARY}. The texts are empty if the lock is free.
 *
 * @param instance see {@link AgentReport#instance}
 * @param lease {@link Text#UNKNOWN} if it is missing
 */
public record LockOwner(String node, String instance, long lease) {
  static LockOwner parse(StoredValue entry) {
    return new LockOwner(entry.word(0), entry.word(1), Text.number(entry.word(2)));
  }

  /** Returns the value for the store. */
  public String encode() {
    return node + " " + instance + " " + lease;
  }
}
