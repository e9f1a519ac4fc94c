package org.rale.wire;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;

/**
 * What tells one node's committed history from another's.
 *
 * @param index the last index that is known to be committed
 * @param keys the number of keys in the table
 * @param terms the latest terms up to that index, each under the first index known to have it
 */
public record LogSummary(long index, long keys, NavigableMap<Long, Long> terms) {
  public static final int MAX_TERMS = 32;

  /** Stands for the summary of a node that has sent only its moves, which count as applied. */
  public static final LogSummary UNKNOWN = new LogSummary(Long.MAX_VALUE, 0, new TreeMap<>());

  public LogSummary {
    terms = Collections.unmodifiableNavigableMap(new TreeMap<>(terms));
  }

  /** The summary in words, without commas. */
  public String describe() {
    return terms.isEmpty()
        ? "see its STATUS"
        : keys + " keys at index " + index + " of term " + terms.lastEntry().getValue();
  }

  void write(ByteWriter out) {
    out.i64(index).i64(keys).i32(terms.size());
    terms.forEach((first, term) -> out.i64(first).i64(term));
  }

  static LogSummary read(ByteReader in) throws MalformedException {
    long index = in.readPosition();
    long keys = in.readPosition();
    NavigableMap<Long, Long> terms = new TreeMap<>();
    for (int left = in.count(MAX_TERMS); left > 0; left--) {
      long first = in.readPosition();
      if (terms.ceilingKey(first) != null) {
        throw new MalformedException("terms that are out of order");
      }
      terms.put(first, in.readPosition());
    }
    return new LogSummary(index, keys, terms);
  }
}
