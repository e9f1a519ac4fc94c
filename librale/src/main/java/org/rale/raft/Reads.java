package org.rale.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Linearizable reads by read index (dissertation 6.4).
 *
 * <ol>
 *   <li>The leader notes its commit index as the read index.
 *   <li>It asks a majority, with heartbeats, whether it still leads. Reads that arrive before the
 *       question is sent share it.
 *   <li>When a majority has confirmed, the read may be answered as soon as its index is applied.
 * </ol>
 *
 * <p>Each question has a round number that is never used again within the term (S-12), because an
 * answer to an earlier question proves nothing about a later read.
 *
 * <p>A read is also released when an entry that was appended after it arrived is committed. The
 * majority that stored this entry still followed this leader at that time. So no read waits longer
 * than the changes that came after it, even if its question gets lost.
 */
final class Reads {
  /**
   * How many reads may wait for a majority, and how many for the leader (S-16). That is as many as
   * 16 busy nodes have in progress together. Further reads are refused and may be tried again.
   */
  static final int MAX_WAITING = 65_536;

  /**
   * A read that waits on this leader for a majority.
   *
   * @param from the node that reads: this one or a follower
   * @param tokenOrId the token of a local read, or the id of a follower's request
   * @param index the read index
   * @param logEnd the last index of the log when the read arrived
   * @param round the round that confirms it
   */
  private record Waiting(int from, long tokenOrId, long index, long logEnd, long round) {}

  /**
   * A read of this follower that waits for the leader's answer.
   *
   * @param since the tick at which the leader was asked
   */
  private record Forwarded(long token, long since) {}

  private final Core core;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private final Map<Long, Forwarded> forwarded = new LinkedHashMap<>();
  private long round;
  private boolean roundUnsent;
  private long nextId;

  Reads(Core core, long firstId) {
    this.core = core;
    this.nextId = firstId;
  }

  long round() {
    return round;
  }

  /** Starts a term as leader. Rounds start again, because messages also carry the term. */
  void startTerm() {
    round = 0;
    roundUnsent = false;
  }

  /**
   * Adds a read on the leader.
   *
   * @param from the node that reads: this one or a follower
   * @param tokenOrId the token of a local read, or the id of a follower's request
   * @param index the read index: what must be applied before the read is answered
   * @param logEnd the last index of the log now
   */
  void add(int from, long tokenOrId, long index, long logEnd) {
    if (waiting.size() >= MAX_WAITING) {
      refuse(from, tokenOrId, Refusal.OVERLOADED);
      return;
    }
    if (!roundUnsent) {
      round++;
      roundUnsent = true;
    }
    waiting.add(new Waiting(from, tokenOrId, index, logEnd, round));
  }

  private void refuse(int from, long tokenOrId, Refusal why) {
    if (from == core.self()) {
      core.out.add(new Effect.Refused(tokenOrId, why));
    } else {
      core.out.send(from, new Message.ReadIndexResponse(core.term(), tokenOrId, -1));
    }
  }

  /** Whether reads wait for a round that has not been sent yet. */
  boolean hasUnsentRound() {
    return roundUnsent;
  }

  /** Whether reads wait on this leader for a majority. */
  boolean isWaiting() {
    return !waiting.isEmpty();
  }

  /**
   * Returns the current round, for heartbeats that are sent now, and closes it: later reads need a
   * new round, because answers to these heartbeats prove nothing about them.
   */
  long closeRound() {
    roundUnsent = false;
    return round;
  }

  /** Returns the last round that was sent. */
  long lastSentRound() {
    return roundUnsent ? round - 1 : round;
  }

  /**
   * Releases the reads that are confirmed.
   *
   * @param upTo the last round that a majority has confirmed
   * @param commit the commit index, reached by counting entries of this term
   */
  void confirmed(long upTo, long commit) {
    while (!waiting.isEmpty()
        && (waiting.peek().round() <= upTo || waiting.peek().logEnd() < commit)) {
      Waiting read = waiting.remove();
      if (read.from() == core.self()) {
        core.out.add(new Effect.ReadReady(read.tokenOrId(), read.index(), core.term()));
      } else {
        core.out.send(
            read.from(),
            new Message.ReadIndexResponse(core.term(), read.tokenOrId(), read.index()));
      }
    }
  }

  /** Asks the leader for a read index, for a read of this follower. */
  void askLeader(long token) {
    if (forwarded.size() >= MAX_WAITING) {
      core.out.add(new Effect.Refused(token, Refusal.OVERLOADED));
      return;
    }
    long id = nextId++;
    forwarded.put(id, new Forwarded(token, core.now));
    core.out.send(core.leaderId(), new Message.ReadIndexRequest(core.term(), id));
  }

  void answered(Message.ReadIndexResponse response) {
    Forwarded read = forwarded.remove(response.id());
    if (read != null) {
      core.out.add(
          response.index() < 0
              ? new Effect.Refused(read.token(), Refusal.LOST)
              : new Effect.ReadReady(read.token(), response.index(), core.term()));
    }
  }

  /** Refuses reads that the leader has not answered within the longest election timeout. */
  void tick() {
    Iterator<Forwarded> reads = forwarded.values().iterator();
    while (reads.hasNext()) {
      Forwarded read = reads.next();
      if (core.now - read.since() < core.settings.electionTicksMax()) {
        break;
      }
      reads.remove();
      core.out.add(new Effect.Refused(read.token(), Refusal.LOST));
    }
  }

  /** Returns how many of the next ticks refuse nothing. */
  long idleTicks() {
    return forwarded.isEmpty()
        ? Long.MAX_VALUE
        : forwarded.values().iterator().next().since()
            + core.settings.electionTicksMax()
            - core.now
            - 1;
  }

  /** Refuses all waiting reads, because the leader changed and nobody will confirm them. */
  void refuseAll() {
    List<Forwarded> lost = new ArrayList<>(forwarded.values());
    forwarded.clear();
    lost.forEach(read -> core.out.add(new Effect.Refused(read.token(), Refusal.LOST)));
    waiting.forEach(read -> refuse(read.from(), read.tokenOrId(), Refusal.LOST));
    waiting.clear();
  }
}
