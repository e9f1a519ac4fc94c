package org.rale.dstore;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which changes of which clients were applied, so that a retry is not applied twice
 * (S-15; dissertation 6.3). It is part of the replicated state, like the keys (S-14).
 *
 * <p>At its limits it forgets the clients whose last command is oldest by log index. Only the
 * highest of these indexes is kept, in {@link #forgottenThrough}. A retry of an unknown client that
 * was first sent after that index can't be of a forgotten change, so it is applied. Any other retry
 * of an unknown client may be, and is not applied.
 *
 * <p>A retried transaction may omit values. The table remembers what a transaction did, but not the
 * up to 128 values that it read.
 */
final class Sessions {
  private final SessionBounds bounds;

  /**
   * The sessions in the order of their last use, oldest first. Each log index uses one session at
   * most, so the order is the same on all nodes. A look-up counts as a use.
   */
  private final Map<ClientId, Session> byClient = new LinkedHashMap<>(16, 0.75f, true);

  private long epoch;
  private long forgottenThrough;

  /** The sum of {@link Session#units} over all sessions. */
  private int outcomes;

  /** The sum of the digests of all sessions but {@link #latest}. */
  private long digest;

  /** The session that changed last. It usually changes again before its digest is needed. */
  private @Nullable Session latest;

  private long liveBytes;

  Sessions(SessionBounds bounds) {
    this.bounds = bounds;
  }

  int size() {
    return byClient.size();
  }

  long forgottenThrough() {
    return forgottenThrough;
  }

  long digest() {
    return latest == null ? digest : digest + latest.digest();
  }

  long liveBytes() {
    return liveBytes;
  }

  /**
   * Returns the session of the client whose command is about to be applied, or null if it has none.
   */
  @Nullable Session of(Origin origin) {
    return byClient.get(ClientId.of(origin));
  }

  /**
   * Returns the outcome of a command that must not be applied, or null if it must be applied; see
   * {@link Session#recall}.
   */
  @Nullable Outcome recall(@Nullable Session session, Origin origin) {
    if (session != null) {
      return session.recall(origin);
    }
    boolean mayHaveBeenApplied = origin.retry() && forgottenThrough > origin.since();
    return mayHaveBeenApplied ? new Outcome.Forgotten() : null;
  }

  /** Notes that the client repeated a command at this index. */
  void touch(@Nullable Session session, long index, Origin origin) {
    if (session != null) {
      use(session, index, origin, null);
    }
  }

  /** Remembers the outcome of a command that was applied. */
  void remember(@Nullable Session known, long index, Origin origin, Outcome outcome) {
    Session session = known;
    if (session == null) {
      session = new Session(epoch, ClientId.of(origin), forgottenThrough, index, 0);
      add(session);
    }
    use(session, index, origin, outcome);
    makeRoom();
  }

  private void use(Session session, long index, Origin origin, @Nullable Outcome outcome) {
    subtractFromTotals(session);
    Session own = session;
    if (session.epoch() != epoch) {
      own = session.copy(epoch);
      byClient.put(own.client(), own);
    }
    own.use(index);
    if (outcome != null) {
      own.remember(origin.sequence(), outcome.remembered(), bounds.sessionOutcomes());
    }
    own.acknowledge(origin.acknowledged());
    addToTotals(own);
  }

  private void makeRoom() {
    while (byClient.size() > 1
        && (byClient.size() > bounds.sessions() || outcomes > bounds.outcomes())) {
      Iterator<Session> quietest = byClient.values().iterator();
      Session session = quietest.next();
      byClient.remove(session.client());
      subtractFromTotals(session);
      forgottenThrough = session.lastUsed();
    }
  }

  /** Adds a session, as the one that was used last. */
  private void add(Session session) {
    byClient.put(session.client(), session);
    addToTotals(session);
  }

  private void addToTotals(Session session) {
    outcomes += session.units();
    digest = digest();
    latest = session;
    liveBytes += session.liveBytes();
  }

  private void subtractFromTotals(Session session) {
    outcomes -= session.units();
    if (session == latest) {
      latest = null;
    } else {
      digest -= session.digest();
    }
    liveBytes -= session.liveBytes();
  }

  /**
   * Returns all sessions by last use, oldest first. They are never modified again: later changes
   * copy them. The time is proportional to the number of clients.
   */
  Session[] freeze() {
    epoch++;
    return byClient.values().toArray(new Session[0]);
  }

  /** For loading: sets {@link #forgottenThrough}, as the first step. */
  void restoreForgotten(long through) {
    forgottenThrough = through;
  }

  /**
   * For loading: adds a session of this epoch.
   *
   * @return false if the client already has one or there is no room
   */
  boolean restore(Session session) {
    if (byClient.containsKey(session.client())
        || byClient.size() == bounds.sessions()
        || (!byClient.isEmpty() && session.units() > bounds.outcomes() - outcomes)) {
      return false;
    }
    add(session);
    return true;
  }
}
