package org.rale.raft;

import java.util.List;

/**
 * An entry of the log.
 *
 * @param index its position, from 1
 * @param term the term of the leader that created it, from 1
 */
public record Entry(long index, long term, Payload payload) {
  /** The bytes counted for each entry in addition to its payload: index, term, object headers. */
  private static final int OVERHEAD = 64;

  public Entry {
    if (index < 1 || term < 1) {
      throw new IllegalArgumentException("entry " + index + " of term " + term);
    }
  }

  /** Returns about how many bytes the entry takes in memory. */
  public long memoryBytes() {
    return switch (payload) {
      case Payload.Command command -> (long) OVERHEAD + command.bytes().length();
      case Payload.Members(Membership membership) -> OVERHEAD * (1L + membership.size());
      case Payload.Empty _ -> OVERHEAD;
    };
  }

  /** Returns about how much memory all these entries take, in bytes. */
  public static long memoryBytes(List<Entry> entries) {
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.memoryBytes();
    }
    return bytes;
  }
}
