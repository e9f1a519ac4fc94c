package org.rale.pg.rules.lock;

import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Server;

/**
 * Works out how much WAL a primary may have acknowledged, which a successor must have (P-06).
 *
 * <p>The primary reports only whole records, because a restart drops an incomplete one.
 */
public final class AcknowledgedWal {
  /** A flush that ends on a page boundary may end within a record. No page is smaller than this. */
  private static final long SMALLEST_PAGE = 1024;

  private AcknowledgedWal() {}

  /**
   * Adds the primary's position to an update.
   *
   * @param acknowledged see {@link KnownServer#acknowledged}
   */
  public static Update withPosition(Observation seen, Update update, long acknowledged) {
    Position own = seen.position();
    Position last = seen.cluster().position();
    // A position that was read from pg_wal may be a little short.
    Position position = last.timeline() == own.timeline() && last.isAfter(own) ? last : own;
    KnownServer self = CollationBar.record(seen, new Position(own.timeline(), acknowledged));
    return update.put(Key.POSITION, position.encode()).put(self);
  }

  public static long end(Observation seen) {
    return seen.server() instanceof Server.Primary primary
        ? end(seen, primary, seen.cluster().quorum())
        : recorded(seen);
  }

  /** Returns how far commits may have been acknowledged, if this quorum covers all earlier ones. */
  public static long end(Observation seen, Server.Primary primary, Quorum quorum) {
    return Math.max(
        recorded(seen),
        quorum.isEmpty()
            ? ifEndOfRecord(seen.position().lsn())
            : reachedBy(primary, quorum, AcknowledgedWal::endOfRecords));
  }

  /**
   * Returns the acknowledged end for a quorum that is about to be named, having flushed the
   * barrier.
   */
  public static long endAtBarrier(
      Observation seen, Server.Primary primary, Quorum quorum, long barrier) {
    long earlier = recorded(seen) <= flushedBy(primary, quorum) ? recorded(seen) : 0;
    return Math.max(
        Math.max(earlier, ifEndOfRecord(barrier)),
        reachedBy(primary, quorum, AcknowledgedWal::endOfRecords));
  }

  /** Returns the LSN that the required number of standbys have flushed. */
  public static long flushedBy(Server.Primary primary, Quorum quorum) {
    return reachedBy(primary, quorum, Server.Sender::flushed);
  }

  private static long reachedBy(
      Server.Primary primary, Quorum quorum, ToLongFunction<Server.Sender> position) {
    long[] reached = new long[quorum.standbys().size()];
    for (int index = 0; index < reached.length; index++) {
      Server.Sender sender = primary.sender(quorum.standbys().get(index));
      reached[index] = sender == null ? 0 : position.applyAsLong(sender);
    }
    Arrays.sort(reached);
    return reached[reached.length - quorum.required()];
  }

  /** Returns what was last reported as acknowledged on this timeline. */
  public static long recorded(Observation seen) {
    KnownServer self = seen.cluster().server(seen.node());
    long timeline = seen.position().timeline();
    if (self != null && self.acknowledged().timeline() == timeline) {
      return self.acknowledged().lsn();
    }
    List<Position> forks = seen.data().wal().forks();
    return forks.isEmpty() ? 0 : forks.getLast().lsn();
  }

  private static long endOfRecords(Server.Sender sender) {
    return Math.max(ifEndOfRecord(sender.flushed()), sender.replayed());
  }

  /** A server that restarts drops an incomplete record, and must not seem to lack anything then. */
  public static long ifEndOfRecord(long flushed) {
    return flushed % SMALLEST_PAGE == 0 ? 0 : flushed;
  }
}
