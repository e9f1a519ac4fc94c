package org.rale.pg.rules.lock;

import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.AgentInvariant;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.ServerReport;

/**
 * Every write of the lock and of {@link Key#SYNC}, each with the conditions that make it harmless
 * however late it arrives (P-03). Callers may add conditions and other keys. The model {@code
 * src/test/promela/failover.pml} must agree with this class.
 */
public final class LockUpdates {
  public static final ChangeCause CUTOVER_CANCELED =
      new ChangeCause(
          ChangeCause.Code.CUTOVER_CANCELED,
          "a restore or an upgrade was begun, and then canceled");

  /** These keys describe the WAL of one database. */
  private static final List<Key> OF_DATABASE =
      List.of(
          Key.POSITION,
          Key.TIMELINE,
          Key.ARCHIVED,
          Key.ARCHIVE_BACKLOG,
          Key.RESUMED,
          Key.ABANDONED);

  /** The primary that {@link Key#SYNC} names at a following site. No server can have this name. */
  private static final String OTHER_SITE = "other.site";

  private LockUpdates() {}

  /** Takes the lock, unless anything has changed that the choice of this server rested on. */
  public static Update takeLock(Observation seen, PrimaryLock lock) {
    return retakeLock(seen, lock)
        .ifUnchanged(
            seen.cluster(),
            Key.PAUSE,
            Key.LAST,
            Key.HANDOVER,
            Key.SYNC,
            Key.SUSPECT,
            Key.POSITION,
            Key.SYSTEM)
        .ifUnchanged(seen.cluster(), ClusterState.NODE + seen.node());
  }

  /** Replaces the lock of this server's previous agent, with a new token. */
  public static Update retakeLock(Observation seen, PrimaryLock lock) {
    AgentInvariant.check(seen.fresh(), "the lock is taken only after a fresh read of the store");
    return seen.asHolder()
        .ifUnchanged(seen.cluster(), Key.AGENT_SETTINGS)
        .put(Key.PRIMARY.path(), lock.owner(seen).encode(), lock.lease())
        .put(Key.LAST, seen.node())
        .delete(Key.SUSPECT)
        .delete(Key.HANDOVER);
  }

  /** Deletes a lock in this server's name that no primary relies on. */
  public static Update discardLock(Observation seen) {
    return seen.asHolder().delete(Key.PRIMARY);
  }

  /** Releases the lock. No process of PostgreSQL may be left. */
  public static Update releaseLock(Observation seen, ChangeCause cause) {
    AgentInvariant.check(
        !seen.running(), "the lock is released only after PostgreSQL has stopped (P-03)");
    return recordRelease(seen, cause).delete(Key.PRIMARY);
  }

  /** Releases the lock, and reserves it for a standby that has all WAL. */
  public static Update handOver(
      Observation seen, ChangeCause cause, String successor, long reservedMs) {
    // The check in releaseLock would not hold here: a handover is repeated until it is confirmed,
    // even if someone has started PostgreSQL meanwhile.
    return recordRelease(seen, cause)
        .delete(Key.PRIMARY)
        .delete(Key.SWITCHOVER)
        .putFor(Key.HANDOVER, successor, reservedMs);
  }

  /**
   * Promises that these standbys have every acknowledged commit. It voids any {@link #takeLock}.
   */
  public static Update promise(Observation seen, Quorum quorum, long term) {
    return onSameSync(seen).put(Key.SYNC, quorum.encode(seen.node(), term));
  }

  /** Lets any server be promoted, as in mode off. */
  public static Update withdrawPromise(Observation seen) {
    return onSameSync(seen).delete(Key.SYNC);
  }

  private static Update onSameSync(Observation seen) {
    return seen.asHolder().ifUnchanged(seen.cluster(), Key.SYNC);
  }

  /** Ends a restore of the store in favour of this server (P-11). */
  public static Update endRestore(Observation seen, long reservedMs) {
    Cutover stale = Cutover.underWay(seen.cluster());
    return (stale == null
            ? Update.NONE
            : stale.canceled("raled was restored").replacing(seen.cluster()))
        .ifUnchanged(seen.cluster(), Key.TIMELINE, Key.POSITION, Key.PAUSE, Key.SYSTEM)
        .delete(Key.RESTORED)
        .delete(Key.PRIMARY)
        .delete(Key.SUSPECT)
        .put(Key.SYNC, Quorum.NONE.encode(seen.node(), 0))
        .putFor(Key.HANDOVER, seen.node(), reservedMs);
  }

  /** Overrules the promise in favour of this server. An administrator has accepted the loss. */
  public static Update force(ClusterState state, String server, long reservedMs) {
    Update update =
        Update.NONE
            .ifUnchanged(
                state,
                Key.PRIMARY,
                Key.LAST,
                Key.SYNC,
                Key.POSITION,
                Key.PAUSE,
                Key.CUTOVER,
                Key.SITE)
            .putFor(Key.HANDOVER, server, reservedMs);
    return state.has(Key.SYNC) ? update.put(Key.SYNC, Quorum.NONE.encode(server, 0)) : update;
  }

  /**
   * Like {@link #force}, for a server whose WAL was reset. It has no position, and without one only
   * {@link Key#SYNC} keeps the other servers from taking the lock, even in mode off (P-25).
   */
  public static Update forceReset(ClusterState state, String server, long reservedMs) {
    Update update = force(state, server, reservedMs);
    if (state.site().isTakingOver() && !state.isRestored()) {
      update = update.put(Key.SITE, state.site().opened().encode());
    }
    return state.has(Key.SYNC) ? update : update.put(Key.SYNC, Quorum.NONE.encode(server, 0));
  }

  /** Gives a cluster without a primary another database, which no promise covers. */
  public static Update replaceDatabase(ClusterState state, String system) {
    Update update = Update.NONE.ifUnchanged(state, Key.CUTOVER);
    return withDatabase(
        state.has(Key.LAST)
            ? update.put(
                Key.REASON, ChangeCause.DATABASE_ADOPTED.encode(state.get(Key.LAST).revision()))
            : update.delete(Key.REASON),
        state,
        system);
  }

  private static Update withDatabase(Update base, ClusterState state, String system) {
    Update update =
        base.ifUnchanged(state, Key.PRIMARY, Key.LAST, Key.SYSTEM)
            .put(Key.SYSTEM, system)
            .put(
                Key.FORMER_TIMELINES, PrimaryChange.serial(state, state.get(Key.TIMELINE).number()))
            .delete(Key.SYNC);
    for (Key key : OF_DATABASE) {
      update = update.delete(key);
    }
    if (state.site().isPaired()) {
      update =
          update
              .ifUnchanged(state, Key.SITE)
              .put(Key.SITE, state.site().withOtherDatabase().encode());
    }
    for (KnownServer server : state.servers()) {
      if (server.acknowledged().isAfter(Position.ZERO)) {
        update =
            update.put(
                new KnownServer(server.name(), server.address(), server.zone(), Position.ZERO));
      }
    }
    return update;
  }

  /**
   * Withdraws what the keys say about the last primary of a site that follows. They would go stale.
   */
  public static Update leaveToOtherSite(ClusterState state) {
    return promiseNoServer(Update.NONE.ifUnchanged(state, Key.PRIMARY))
        .delete(Key.POSITION)
        .delete(Key.HANDOVER)
        .delete(Key.SUSPECT)
        .delete(Key.SWITCHOVER)
        .delete(Key.ARCHIVE_BACKLOG);
  }

  /** With this, not even an agent that knows no sites promotes its server. */
  public static Update promiseNoServer(Update update) {
    return update.put(Key.SYNC, Quorum.NONE.encode(OTHER_SITE, 0));
  }

  public static boolean isLeftToOtherSite(ClusterState state) {
    return state.syncPrimary().equals(OTHER_SITE);
  }

  /** Makes the database of the other site's primary that of this site too. */
  public static Update followOtherDatabase(ClusterState state, ServerReport primary) {
    return withDatabase(Update.NONE, state, primary.system());
  }

  /**
   * Ends the promotion of a site in favor of this server (P-18).
   *
   * @param replayed the end of the WAL that this server has replayed
   */
  public static Update openSite(Observation seen, Position replayed, long reservedMs) {
    ClusterState state = seen.cluster();
    boolean forced = Position.ZERO.equals(state.site().required());
    long timeline =
        state.members().stream()
            .mapToLong(AgentReport::timeline)
            .reduce(Math.max(state.get(Key.TIMELINE).number(), replayed.timeline()), Math::max);
    ChangeCause real = forced ? ChangeCause.SITE_FORCED : ChangeCause.SITE_PROMOTED;
    ChangeCause cause = state.site().state().isDrill() ? ChangeCause.SITE_DRILL : real;
    Update update =
        Update.NONE
            .ifUnchanged(
                state, Key.PRIMARY, Key.LAST, Key.TIMELINE, Key.ABANDONED, Key.PAUSE, Key.SYSTEM)
            .put(Key.SITE, state.site().opened().encode())
            .put(Key.SYNC, Quorum.NONE.encode(seen.node(), 0))
            .put(Key.TIMELINE, timeline)
            .put(Key.POSITION, replayed.encode())
            .put(CollationBar.record(seen, replayed))
            .put(Key.REASON, cause.encode(state.get(Key.LAST).revision()))
            .delete(Key.SUSPECT)
            .delete(Key.SWITCHOVER)
            .putFor(Key.HANDOVER, seen.node(), reservedMs);
    // A server that was left out may have the only copy of a commit, and must keep its data (P-07).
    return forced
        ? update.put(Key.ABANDONED, Math.max(timeline, state.get(Key.ABANDONED).number()))
        : update;
  }

  /** Begins a cutover, unless another server has become the primary since the state was read. */
  public static Update beginCutover(ClusterState state, Cutover cutover) {
    return cutover
        .replacing(state)
        .ifUnchanged(
            state,
            Key.LAST,
            Key.SYSTEM,
            Key.PAUSE,
            Key.RESTORED,
            Key.SWITCHOVER,
            Key.HANDOVER,
            Key.SITE);
  }

  /** Releases any lock for a cutover. No process of PostgreSQL may be left. */
  public static Update beginConversion(Observation seen, Cutover cutover) {
    AgentInvariant.check(
        !seen.running(), "a conversion begins only after PostgreSQL has stopped (P-14)");
    Update update =
        cutover
            .in(Cutover.Phase.CONVERTING)
            .replacing(seen.cluster())
            .ifUnchanged(seen.cluster(), Key.PRIMARY, Key.LAST)
            .delete(Key.PRIMARY);
    return seen.report()
        .notes()
        .archived()
        .addTo(because(update, seen, CUTOVER_CANCELED, seen.epochMs()), seen.cluster());
  }

  /**
   * Makes the converted database the cluster's. No server can be promoted with the former one
   * (P-14).
   */
  public static Update commitCutover(
      Observation seen, Cutover cutover, Job.Result.Converted converted, long reservedMs) {
    ClusterState state = seen.cluster();
    long stoppedAt = state.releaseTime(state.get(Key.LAST).revision());
    Update update =
        cutover
            .in(Cutover.Phase.COMMITTED)
            .replacing(state)
            .delete(Key.SUSPECT)
            .delete(Key.SWITCHOVER)
            .putFor(Key.HANDOVER, seen.node(), reservedMs);
    if (cutover.kind() == Cutover.Kind.UPGRADE) {
      return withDatabase(
          because(update, seen, cutover.cause(), stoppedAt), state, converted.system());
    }
    if (!converted.system().equals(state.system())) {
      update = update.put(Key.SYSTEM, converted.system()).delete(Key.ARCHIVED);
    }
    Position end = converted.end();
    if (state.site().isPaired()) {
      // The other site keeps the former database until an administrator asks for this one (P-21).
      update = update.put(Key.SITE, state.site().withRestoredOn(end.timeline()).encode());
    }
    return because(update, seen, cutover.cause(), stoppedAt)
        .ifUnchanged(state, Key.PRIMARY, Key.LAST)
        .put(Key.SYNC, Quorum.NONE.encode(seen.node(), 0))
        .put(Key.POSITION, end.encode())
        .put(CollationBar.record(seen, end))
        .put(Key.ABANDONED, end.timeline() - 1)
        .delete(Key.ARCHIVE_BACKLOG);
  }

  private static Update because(Update update, Observation seen, ChangeCause cause, long epochMs) {
    return update.put(
        Key.REASON, cause.encode(seen.cluster().get(Key.LAST).revision()) + " " + epochMs);
  }

  /** Returns an update that says why this server is about to release the lock. */
  public static Update recordRelease(Observation seen, ChangeCause cause) {
    Update update =
        seen.asHolder().put(Key.REASON, cause.encode(seen.token()) + " " + seen.epochMs());
    // The successor need not repeat what was archived during the shutdown.
    return seen.report().notes().archived().addTo(update, seen.cluster());
  }
}
