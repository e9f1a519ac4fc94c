package org.rale.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rale.raft.Entry;
import org.rale.raft.Payload;

/** Entries of equal index and term are equal, and so are those before them (Raft figure 3). */
final class LogMatching {
  private record Place(long index, long term) {}

  private record CoveragePoint(Payload payload, long termBefore) {}

  private static final long UNKNOWN = -1;

  private final Map<Place, CoveragePoint> seen = new HashMap<>();

  void look(NodeProcess process, List<Entry> fresh) {
    ExpectedLog expectedLog = process.expectedLog();
    for (Entry entry : fresh) {
      Entry before = expectedLog.at(entry.index() - 1);
      CoveragePoint now =
          new CoveragePoint(entry.payload(), before == null ? UNKNOWN : before.term());
      CoveragePoint first = seen.putIfAbsent(new Place(entry.index(), entry.term()), now);
      if (first != null && !agree(first, now)) {
        throw new SimFailure(
            "node "
                + process.id()
                + " has "
                + entry
                + " after term "
                + now.termBefore()
                + ", another node had "
                + first);
      }
    }
  }

  private static boolean agree(CoveragePoint one, CoveragePoint other) {
    return one.payload().equals(other.payload())
        && (one.termBefore() == UNKNOWN
            || other.termBefore() == UNKNOWN
            || one.termBefore() == other.termBefore());
  }
}
