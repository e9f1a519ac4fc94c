package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.rale.pg.host.OperationException;

/**
 * Tells when things happened, from the archived WAL itself. The times of the files prove nothing.
 */
interface WalEvents {
  enum Kind {
    /** A transaction has ended. Recovery treats a rollback like a commit. */
    COMMIT,
    PROMOTION
  }

  /**
   * @param lsn where its record begins
   */
  record Event(long lsn, Instant time) {}

  /**
   * @param last the last event
   * @param fault why a later one may have gone unseen; empty if none has
   */
  record Found(Optional<Event> first, Optional<Event> last, String fault) {
    static final Found NOTHING = new Found(Optional.empty(), Optional.empty(), "");

    /** Returns the time of the last event; {@link Instant#MIN} if there is none. */
    Instant time() {
      return last.map(Event::time).orElse(Instant.MIN);
    }
  }

  /** Reads the events from one LSN to before another, which lie in one archived segment. */
  Found read(Lineage lineage, Kind kind, long from, long to) throws IOException, OperationException;

  /**
   * Returns whether the archived segment with this LSN is known to be unfinished, and to have no
   * record from there on.
   */
  boolean endsBy(Lineage lineage, long lsn) throws IOException, OperationException;

  /** Searches backwards for the last commit from one LSN to before another. */
  default Found lastCommit(Lineage lineage, long from, long to)
      throws IOException, OperationException {
    String fault = "";
    Found found = Found.NOTHING;
    for (long end = to; end > from && found.last().isEmpty(); ) {
      long start = lineage.segments().floor(end - 1);
      if (lineage.fileAt(start).isEmpty()) {
        fault = "the archive lacks the WAL segment " + lineage.segments().nameAt(start);
      } else {
        found = read(lineage, Kind.COMMIT, Math.max(from, start), end);
        fault = found.fault().isEmpty() ? fault : found.fault();
      }
      end = start;
    }
    return new Found(found.first(), found.last(), fault);
  }

  /** Searches forwards for the first commit that can be read, from one LSN to before another. */
  default Optional<Event> firstCommit(Lineage lineage, long from, long to)
      throws IOException, OperationException {
    Optional<Event> first = Optional.empty();
    for (long start = from; start < to && first.isEmpty(); ) {
      long end = lineage.segments().floor(start) + lineage.segments().size();
      if (lineage.fileAt(start).isPresent()) {
        first =
            read(lineage, Kind.COMMIT, start, Math.min(to, Math.min(end, lineage.endFrom(start))))
                .first();
      }
      start = end;
    }
    return first;
  }

  /** Searches forwards, from the fork to before an LSN or to a gap. */
  default Optional<Event> firstOnTimeline(Lineage lineage, Kind kind, long to)
      throws IOException, OperationException {
    Optional<Event> first = Optional.empty();
    for (long start = lineage.fork().lsn();
        start < Math.min(to, lineage.end())
            && first.isEmpty()
            && lineage.fileAt(start).equals(Optional.of(lineage.segments().nameAt(start))); ) {
      long end = lineage.segments().floor(start) + lineage.segments().size();
      first = read(lineage, kind, start, Math.min(to, end)).first();
      start = end;
    }
    return first;
  }
}
