package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Position;

/**
 * The WAL that one server wrote between becoming writable and its next stop. Stints form a tree, so
 * two logs have the same content only as far as they share stints, whatever their timelines are.
 */
final class Stint {
  /** The WAL of the last transaction during which no standby begins to admit sessions. */
  long batchFrom = Long.MAX_VALUE;

  long batchTo;
  boolean batchLocksLogins;

  final String writer;
  final long timeline;

  /** The log that this stint continues; null for the first stint of a database. */
  final @Nullable Log base;

  /** The content of the timeline's history file. */
  final List<Position> forks;

  /** False if the server was promoted by hand, and its agent has not taken it as its own. */
  boolean managed;

  long end;

  /** The end of the last commit that was acknowledged; 0 if none was. */
  long acknowledged;

  /** The end of the last commit that every later primary must have; 0 if there is none. */
  long promised;

  /** The end of the last acknowledged commit that the store could know of; 0 if there is none. */
  long reported;

  /** Up to where a replaced disk had this WAL. Its confirmation may still be on the way. */
  long destroyed;

  /** For each position that the agent has seen, the last commit that it could see acknowledged. */
  final Map<Long, Long> seen = new HashMap<>();

  /** Up to where the archive has the WAL of this timeline. */
  long archived;

  /**
   * Whether segments waited for the archive at the agent's last look before it ordered a shutdown.
   */
  boolean seenUnarchived;

  /** The end of the last change of a template whose files were copied; 0 if there is none. */
  long templateChanged;

  /** Whether a forced failover gave up commits of this stint. */
  boolean abandoned;

  private final int depth;
  private long[] commits = new long[16];
  private int count;

  Stint(String writer, long timeline, @Nullable Log base, boolean managed) {
    this.writer = writer;
    this.timeline = timeline;
    this.base = base;
    this.managed = managed;
    List<Position> history = new ArrayList<>();
    if (base != null) {
      history.addAll(base.stint().forks);
      if (base.timeline() != timeline) {
        history.add(base.position());
      }
    }
    forks = List.copyOf(history);
    depth = base == null ? 0 : base.stint().depth + 1;
    end = start();
    archived = Log.segmentStart(end);
  }

  long start() {
    return base == null ? Log.FIRST : base.end();
  }

  /** Marks the last record as a commit. */
  void commit() {
    if (count == commits.length) {
      commits = Arrays.copyOf(commits, 2 * count);
    }
    commits[count++] = end;
  }

  /** Returns the end of the last commit up to this LSN; 0 if there is none. */
  long lastCommit(long lsn) {
    int index = count - 1;
    while (index >= 0 && commits[index] > lsn) {
      index--;
    }
    return index < 0 ? 0 : commits[index];
  }

  Log upTo(long lsn) {
    return new Log(this, lsn);
  }

  boolean isDeeperThan(Stint other) {
    return depth > other.depth;
  }

  @Override
  public String toString() {
    return "timeline " + timeline + " of " + writer + (managed ? "" : " (by hand)");
  }
}
