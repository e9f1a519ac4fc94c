package org.rale.pg.sim;

import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Wal;

/** The WAL from the creation of a database up to {@code end}, which lies in {@code stint}. */
record Log(Stint stint, long end) {
  /** Records are multiples of this size, and never end on a page boundary. */
  static final long RECORD = 128;

  static final long PAGE = 8192;
  static final long SEGMENT = 256 << 10;
  static final long FIRST = 4 * SEGMENT + RECORD / 2;

  static long segmentStart(long lsn) {
    return lsn - lsn % SEGMENT;
  }

  long timeline() {
    return stint.timeline;
  }

  Position position() {
    return new Position(stint.timeline, end);
  }

  Wal wal() {
    return new Wal(position(), stint.forks);
  }

  /** Returns the end of the last complete record. */
  long recordEnd() {
    return end - (end - FIRST) % RECORD;
  }

  /** Returns this log without an incomplete last record. */
  Log complete() {
    return cut(recordEnd());
  }

  /** Returns the part up to this LSN. */
  Log cut(long lsn) {
    if (lsn >= end) {
      return this;
    }
    Stint last = stint;
    while (last.base != null && lsn <= last.start()) {
      last = last.base.stint;
    }
    return new Log(last, lsn);
  }

  /** Returns up to which LSN both logs have the same content; 0 if the databases differ. */
  long shared(Log other) {
    Log one = this;
    Log two = other;
    while (one.stint != two.stint) {
      if (one.stint.isDeeperThan(two.stint)) {
        one = one.stint.base;
      } else {
        two = two.stint.base;
      }
      if (one == null || two == null) {
        return 0;
      }
    }
    return Math.min(one.end, two.end);
  }

  boolean contains(Log other) {
    return shared(other) >= other.end;
  }

  /** Returns whether a commit ends after this LSN. */
  boolean hasCommitAfter(long lsn) {
    for (Log part = this; part != null && part.end > lsn; part = part.stint.base) {
      if (part.stint.lastCommit(part.end) > lsn) {
        return true;
      }
    }
    return false;
  }

  @Override
  public String toString() {
    return end + " on " + stint;
  }
}
