package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A set of WAL positions, in bytes.
 *
 * @param ranges in ascending order; they neither overlap nor touch
 */
public record LsnRanges(List<Range> ranges) {
  public static final LsnRanges NONE = new LsnRanges(List.of());

  /** The end of a range that has none. */
  public static final long OPEN = Long.MAX_VALUE;

  public static final LsnRanges ALL = NONE.plus(0, OPEN);

  private static final int MAX_STORED = 100;

  /**
   * @param to the first position after the range
   */
  public record Range(long from, long to) {}

  /** Reverses {@link #encode}; returns null if the text is malformed. */
  static @Nullable LsnRanges parse(String text) {
    List<Range> ranges = new ArrayList<>();
    long previous = -1;
    for (String word : text.split(",", MAX_STORED)) {
      String[] ends = word.split("-", 2);
      long from = Text.number(ends[0]);
      long to = ends.length < 2 ? Text.UNKNOWN : ends[1].isEmpty() ? OPEN : Text.number(ends[1]);
      if (from <= previous || to <= from) {
        return null;
      }
      ranges.add(new Range(from, to));
      previous = to;
    }
    return new LsnRanges(List.copyOf(ranges));
  }

  /** Returns a text such as {@code 16-32,64-}. Beyond 100 ranges, the oldest are joined. */
  String encode() {
    int excess = ranges.size() - MAX_STORED;
    LsnRanges bounded = excess > 0 ? plus(ranges.get(0).from, ranges.get(excess).to) : this;
    return bounded.ranges.stream()
        .map(range -> range.from + "-" + (range.to == OPEN ? "" : Long.toString(range.to)))
        .collect(Collectors.joining(","));
  }

  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  public boolean contains(long lsn) {
    return firstFrom(lsn) == lsn;
  }

  /** Returns the first position in the set that is not before this one; {@link #OPEN} if none. */
  public long firstFrom(long lsn) {
    for (Range range : ranges) {
      if (lsn < range.to) {
        return Math.max(lsn, range.from);
      }
    }
    return OPEN;
  }

  /** Adds the positions from one up to, but not including, another. */
  public LsnRanges plus(long from, long to) {
    if (from >= to) {
      return this;
    }
    List<Range> result = new ArrayList<>();
    Range joined = new Range(from, to);
    for (Range range : ranges) {
      if (range.to < from || range.from > to) {
        result.add(range);
      } else {
        joined = new Range(Math.min(joined.from, range.from), Math.max(joined.to, range.to));
      }
    }
    result.add(joined);
    result.sort(Comparator.comparingLong(Range::from));
    return new LsnRanges(List.copyOf(result));
  }

  /** Removes the positions from one up to, but not including, another. */
  public LsnRanges minus(long from, long to) {
    if (from >= to) {
      return this;
    }
    List<Range> result = new ArrayList<>();
    for (Range range : ranges) {
      if (range.from < from) {
        result.add(new Range(range.from, Math.min(range.to, from)));
      }
      if (range.to > to) {
        result.add(new Range(Math.max(range.from, to), range.to));
      }
    }
    return new LsnRanges(List.copyOf(result));
  }

  public LsnRanges minus(LsnRanges other) {
    LsnRanges result = this;
    for (Range range : other.ranges) {
      result = result.minus(range.from, range.to);
    }
    return result;
  }
}
