package org.rale.raft;

import java.util.ArrayDeque;
import java.util.Locale;

/**
 * What a leader knows about one peer during its term.
 *
 * <p>A leader needs a working log (S-11). Only replies to appends and snapshot pieces count, and
 * followers send those once their earlier writes are durable. A follower that reports it is still
 * syncing counts for another 20 s.
 */
final class Progress {
  private static final long NO_SNAPSHOT = -1;

  /** How the leader sends entries to the peer. */
  enum Mode {
    /** One append request at a time, until it is known where the two logs agree. */
    PROBE,
    /** Append requests without waiting for answers, up to a window. */
    REPLICATE,
    /** A snapshot, because the leader no longer has the entries that the peer needs. */
    SNAPSHOT,
    /**
     * Nothing. The peer's disk has lost entries that the peer had acknowledged, so none of its
     * answers counts any more (S-06).
     */
    LOST;

    /** What STATUS calls it. */
    final String word = name().toLowerCase(Locale.ROOT);
  }

  final int peer;
  final long incarnation;
  private Mode mode = Mode.PROBE;

  /**
   * The last index up to which the peer's log is known to be durable and equal to the leader's. It
   * never falls: a peer that reports less has lost data.
   */
  private long match;

  /** The index of the next entry to send; always above {@link #match}. In PROBE it is a guess. */
  private long next;

  /**
   * The sequence number of the last append request that was sent before this object existed.
   * Answers up to it are about an earlier term, or about a former member with this id (S-07).
   */
  private final long sequenceAtStart;

  /** Whether the last probe is still unanswered. Used in PROBE only. */
  private boolean probeInFlight;

  /**
   * The sequence number of the last append request that was sent before {@link #match} last rose.
   * Only later requests show whether the peer still has everything up to it.
   */
  private long matchedAt;

  /**
   * An unanswered append request.
   *
   * @param lastIndex the last index in it
   * @param bytes about how long it is
   */
  private record Request(long lastIndex, long bytes) {}

  private final ArrayDeque<Request> inFlight = new ArrayDeque<>();
  private long inFlightBytes;

  // The following times are ticks.
  private long acknowledgedAt;
  private long syncingAt = Long.MIN_VALUE / 2;
  private long heardAt;
  private long sentAt;
  private long snapshotMovedAt;

  /**
   * The applied index of this leader when it began to send the peer a snapshot; {@link
   * #NO_SNAPSHOT} if it sends none and the peer has caught up after the last one.
   */
  private long snapshotFrom = NO_SNAPSHOT;

  /** The latest round of {@link Reads} that the peer has confirmed. */
  private long round;

  private long heartbeats;
  private long heartbeatAt;
  private int heartbeatLoss = Message.HeartbeatResponse.LOSS_UNKNOWN;

  /**
   * Creates the progress of a new peer, in mode PROBE.
   *
   * @param next the index at which to start probing
   * @param sequence the last sequence number that was used for any peer
   */
  Progress(Member member, long next, long sequence, long now) {
    this.peer = member.id();
    this.incarnation = member.incarnation();
    this.sequenceAtStart = sequence;
    this.matchedAt = sequence;
    this.next = next;
    this.acknowledgedAt = now;
    this.heardAt = Long.MIN_VALUE / 2;
    this.sentAt = Long.MIN_VALUE / 2;
    this.heartbeatAt = now;
  }

  Mode mode() {
    return mode;
  }

  long match() {
    return mode == Mode.LOST ? 0 : match;
  }

  /** Like {@link #match}, but includes what the peer has lost since. */
  long acknowledged() {
    return match;
  }

  long next() {
    return next;
  }

  long round() {
    return mode == Mode.LOST ? 0 : round;
  }

  /**
   * Returns the tick of the last answer to an append request or a piece of a snapshot; before the
   * first one, the tick at which this object was created. Only these answers prove that the peer's
   * disk works (S-11).
   */
  long acknowledgedAt() {
    return acknowledgedAt;
  }

  /** Records that the peer's answers wait for its disk. */
  void syncing(long now) {
    syncingAt = now;
    heardAt = now;
  }

  /** Whether the peer has just said that its answers wait for its disk. */
  boolean isSyncing(long now, RaftSettings settings) {
    return now - syncingAt <= 2L * settings.heartbeatTicks();
  }

  /**
   * Whether the peer has shown from that tick on that it stores entries, or that it is doing so on
   * a disk that is slow, but not yet hanging (S-11).
   */
  boolean isActive(long since, long tick, RaftSettings settings) {
    return mode != Mode.LOST
        && (acknowledgedAt >= since
            || (syncingAt >= since && tick - acknowledgedAt <= settings.hangingDiskTicks()));
  }

  /** Returns the tick of the last answer of any kind; far in the past if there was none. */
  long heardAt() {
    return heardAt;
  }

  /** Returns the tick of the last append request; far in the past if there was none. */
  long sentAt() {
    return sentAt;
  }

  /**
   * Returns the index after which the leader should keep entries for this peer; {@link
   * Long#MAX_VALUE} if it need not keep any.
   *
   * <p>The peer needs them after its snapshot is installed and until it has caught up. Under load
   * it would otherwise need one snapshot after another. Nothing is kept for a peer that has been
   * silent for long: one that is down for a day must not cost the leader's memory.
   */
  long neededAfter(long now, RaftSettings settings) {
    boolean lives = now - heardAt <= settings.snapshotTicks();
    return snapshotFrom != NO_SNAPSHOT && lives ? Math.max(snapshotFrom, match) : Long.MAX_VALUE;
  }

  /** Stops keeping entries for this peer if it has caught up with the leader's applied index. */
  void caughtUp(long applied) {
    if (mode == Mode.REPLICATE && match >= applied) {
      snapshotFrom = NO_SNAPSHOT;
    }
  }

  /** Whether the logs agree, and every append request was answered. */
  boolean isIdle() {
    return mode == Mode.REPLICATE && inFlight.isEmpty();
  }

  /** Whether another append request may be sent now. */
  boolean maySend(RaftSettings settings) {
    return switch (mode) {
      case PROBE -> !probeInFlight;
      case REPLICATE ->
          inFlight.size() < settings.maxInFlight() && inFlightBytes < settings.maxInFlightBytes();
      case SNAPSHOT, LOST -> false;
    };
  }

  /**
   * Records that an append request was sent.
   *
   * @param lastIndex the last index in it
   * @param bytes about how long it is
   */
  void sent(long lastIndex, long bytes, long now) {
    sentAt = now;
    if (mode == Mode.PROBE) {
      probeInFlight = true;
    } else {
      inFlight.add(new Request(lastIndex, bytes));
      inFlightBytes += bytes;
      next = lastIndex + 1;
    }
  }

  /** Allows another probe, because the last one has gone unanswered for too long. */
  void forgetProbe() {
    probeInFlight = false;
  }

  /**
   * Whether append requests or pieces of a snapshot have gone unanswered for so long that they must
   * be lost.
   */
  boolean isStuck(long now, RaftSettings settings) {
    return switch (mode) {
      case REPLICATE ->
          !inFlight.isEmpty()
              && now - Math.max(acknowledgedAt, syncingAt) > settings.electionTicksMax();
      case SNAPSHOT -> now - snapshotMovedAt > settings.snapshotTicks();
      case PROBE, LOST -> false;
    };
  }

  /** Whether the answer is about a request of this term and to this very member (S-07). */
  boolean concerns(Message.AppendResponse answer) {
    return answer.sequence() > sequenceAtStart;
  }

  /** Whether the answer is about the current snapshot, and not about an earlier one. */
  boolean concerns(Message.SnapshotResponse answer) {
    return mode == Mode.SNAPSHOT && answer.index() >= snapshotFrom;
  }

  void heard(long now) {
    heardAt = now;
  }

  /** Returns the number for a heartbeat that is sent now. */
  long nextHeartbeat(long now) {
    heartbeatAt = now;
    return ++heartbeats;
  }

  /** Returns the tick of the last heartbeat. */
  long heartbeatAt() {
    return heartbeatAt;
  }

  /** Records the share of heartbeats that the peer says it loses, in thousandths. */
  void recordLoss(int perMille) {
    heartbeatLoss = perMille;
  }

  /**
   * Returns the share of heartbeats that the peer loses, in thousandths, or {@link
   * Message.HeartbeatResponse#LOSS_UNKNOWN}.
   */
  int heartbeatLoss() {
    return heartbeatLoss;
  }

  void confirmed(long readRound) {
    round = Math.max(round, readRound);
  }

  /**
   * Whether the answer shows that the peer has lost entries that it had acknowledged. Only answers
   * to requests sent after {@link #match} last rose can show that. The peer may have answered
   * earlier requests before it had those entries.
   */
  boolean fellBack(Message.AppendResponse answer) {
    return answer.sequence() > matchedAt && answer.lastIndex() < match;
  }

  void lost() {
    mode = Mode.LOST;
    snapshotFrom = NO_SNAPSHOT;
    forgetInFlight();
  }

  /**
   * Records that the peer's log matches up to this index.
   *
   * @param sequence the last sequence number that was used for any peer
   */
  void accepted(long index, long sequence, long now) {
    acknowledgedAt = now;
    raise(index, sequence);
    next = Math.max(next, match + 1);
    while (!inFlight.isEmpty() && inFlight.peek().lastIndex() <= match) {
      inFlightBytes -= inFlight.remove().bytes();
    }
    if (mode == Mode.PROBE) {
      replicate();
    }
  }

  /** Whether the refusal is about a request that still matters. */
  boolean refusalCounts(Message.AppendResponse answer) {
    return switch (mode) {
      case PROBE -> answer.index() == next - 1;
      case REPLICATE -> answer.index() > match;
      case SNAPSHOT, LOST -> false;
    };
  }

  void refused(long agreement, long now) {
    acknowledgedAt = now;
    probe(Math.max(agreement, match) + 1);
  }

  void probe(long from) {
    mode = Mode.PROBE;
    next = from;
    probeInFlight = false;
    forgetInFlight();
  }

  /**
   * Switches to sending a snapshot.
   *
   * @param applied the leader's applied index; the snapshot is as of this index or a later one
   */
  void snapshot(long applied, long now) {
    mode = Mode.SNAPSHOT;
    snapshotFrom = applied;
    snapshotMovedAt = now;
    forgetInFlight();
  }

  /** Records that the peer has installed the snapshot at this index. */
  void installed(long index, long sequence, long now) {
    acknowledgedAt = now;
    raise(index, sequence);
    probe(match + 1);
  }

  private void forgetInFlight() {
    inFlight.clear();
    inFlightBytes = 0;
  }

  private void raise(long index, long sequence) {
    if (index > match) {
      match = index;
      matchedAt = sequence;
    }
  }

  /**
   * Records that the peer accepted a piece of the snapshot. This proves that its earlier writes are
   * durable and that TCP works.
   */
  void pieceTaken(long now) {
    acknowledgedAt = now;
    snapshotMovedAt = now;
  }

  private void replicate() {
    mode = Mode.REPLICATE;
    probeInFlight = false;
    next = match + 1;
    forgetInFlight();
  }
}
