package org.rale.pg.rules.model;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Position;

/**
 * The WAL that a server has.
 *
 * @param forks where each ancestor of the timeline ended, the oldest first, as in its history file
 */
public record Wal(Position end, List<Position> forks) {
  public static final Wal NONE = new Wal(Position.ZERO, List.of());

  /** Returns up to which LSN the server has the WAL of a timeline; 0 if it is no ancestor. */
  public long endOn(long timeline) {
    if (timeline == end.timeline()) {
      return end.lsn();
    }
    for (Position fork : forks) {
      if (fork.timeline() == timeline) {
        return Math.min(fork.lsn(), end.lsn());
      }
    }
    return 0;
  }

  /** Returns whether the server has all WAL up to a position. */
  public boolean includes(Position position) {
    return endOn(position.timeline()) >= position.lsn();
  }

  /**
   * Returns where this history and another one part: the last timeline that they share, and the LSN
   * at which the first of them leaves it. The LSN is {@link Long#MAX_VALUE} if neither does.
   */
  public Position forkFrom(Wal other) {
    List<Position> mine = segments();
    List<Position> theirs = other.segments();
    // Data from a backup may lack the history file of their timeline.
    while (forks.isEmpty() && theirs.size() > 1 && theirs.getFirst().timeline() < end.timeline()) {
      theirs.remove(0);
    }
    Position shared = Position.ZERO;
    for (int index = 0; index < Math.min(mine.size(), theirs.size()); index++) {
      Position one = mine.get(index);
      Position two = theirs.get(index);
      if (one.timeline() != two.timeline()) {
        break;
      }
      shared = new Position(one.timeline(), Math.min(one.lsn(), two.lsn()));
      if (one.lsn() != two.lsn()) {
        break;
      }
    }
    return shared;
  }

  private List<Position> segments() {
    List<Position> segments = new ArrayList<>(forks);
    segments.add(new Position(end.timeline(), Long.MAX_VALUE));
    return segments;
  }
}
