package org.rale.agentkeys;

import java.util.Locale;

/**
 * A position in the WAL. Positions are ordered by timeline first.
 *
 * @param lsn in bytes
 */
public record Position(long timeline, long lsn) implements Comparable<Position> {
  public static final Position ZERO = new Position(0, 0);

  /** Returns the position, or {@link #ZERO} if a number is malformed. */
  static Position of(String timeline, String lsn) {
    long first = Text.number(timeline);
    long second = Text.number(lsn);
    return first < 0 || second < 0 ? ZERO : new Position(first, second);
  }

  /** Formats an LSN as PostgreSQL does, such as {@code 0/3000148}. */
  public static String format(long lsn) {
    String text = Long.toHexString(lsn >>> 32) + "/" + Long.toHexString(lsn & 0xffffffffL);
    return text.toUpperCase(Locale.ROOT);
  }

  /** Returns the value for the store. */
  public String encode() {
    return timeline + " " + lsn;
  }

  public boolean isAfter(Position other) {
    return compareTo(other) > 0;
  }

  @Override
  public int compareTo(Position other) {
    return timeline != other.timeline
        ? Long.compare(timeline, other.timeline)
        : Long.compare(lsn, other.lsn);
  }

  @Override
  public String toString() {
    return format(lsn) + " on timeline " + timeline;
  }
}
