package org.rale.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Collects effects between two drains, and holds messages back that must wait for the disk.
 *
 * <p>Votes and acknowledgements promise something about durable state. They are sent only when
 * everything that was decided before them is on disk (S-01, S-02).
 *
 * <p>All state that changed since the last drain is written as one batch, so a burst of changes
 * costs one sync. A message that needs no new write waits only for batches that are already being
 * written.
 */
final class RaftOutput {
  /**
   * A batch that is being written.
   *
   * @param lastIndex the last index of the log when the batch was given to the disk
   * @param cuts {@link RaftLog#cuts} at that time
   * @param since the tick at which that was
   */
  private record InFlight(long batch, long lastIndex, long cuts, HardState hardState, long since) {}

  /** How many messages may wait for a batch that is already being written. */
  static final int MAX_HELD = 256;

  private final RaftLog log;
  private final List<Effect> now = new ArrayList<>();
  private final List<Effect.Send> held = new ArrayList<>();
  private final Queue<InFlight> inFlight = new ArrayDeque<>();
  private HardState submitted;
  private HardState durable;
  private long batches;

  RaftOutput(RaftLog log, HardState restored) {
    this.log = log;
    this.submitted = restored;
    this.durable = restored;
  }

  /** Adds an effect that need not wait for the disk. */
  void add(Effect effect) {
    now.add(effect);
  }

  void send(int to, Message message) {
    now.add(new Effect.Send(to, message));
  }

  /** Sends the message when everything that was decided so far is durable. */
  void sendDurably(int to, Message message) {
    held.add(new Effect.Send(to, message));
  }

  /**
   * Drops acknowledgements of entries that were cut. The disk may never have been given those
   * entries, so they will not become durable (S-02).
   */
  void cutFrom(long index) {
    held.removeIf(send ->
        send.message() instanceof Message.AppendResponse answer
            && answer.accepted()
            && answer.index() >= index);
  }

  void note(Event.Level level, String text) {
    now.add(new Effect.Note(new Event(level, text)));
  }

  /** Returns the term and vote that are known to be durable. */
  HardState durable() {
    return durable;
  }

  /**
   * Returns the tick at which the oldest unfinished batch was given to the disk, or {@code tick} if
   * there is none.
   */
  long waitingSince(long tick) {
    InFlight oldest = inFlight.peek();
    return oldest == null ? tick : oldest.since();
  }

  /** Leaves a pause of this process out of the time that the disk has taken. */
  void slept(int ticks) {
    for (int left = inFlight.size(); left > 0; left--) {
      InFlight write = inFlight.remove();
      inFlight.add(
          new InFlight(
              write.batch(),
              write.lastIndex(),
              write.cuts(),
              write.hardState(),
              write.since() + ticks));
    }
  }

  /** Notes that the batch with this number, and all before it, are durable. */
  void persisted(long batch) {
    while (!inFlight.isEmpty() && inFlight.peek().batch() <= batch) {
      InFlight done = inFlight.remove();
      log.markDurable(done.lastIndex(), done.cuts());
      durable = done.hardState();
    }
  }

  /**
   * Returns the collected effects. If state has changed that must be durable, they begin with an
   * {@link Effect.Persist}, which also carries the messages that wait for it.
   *
   * @param state the current term and vote
   * @param commit the current commit index
   * @param tick the current time
   */
  List<Effect> drain(HardState state, long commit, long tick) {
    List<Effect> effects = new ArrayList<>();
    boolean stateChanged = !state.equals(submitted);
    boolean needsWrite = stateChanged || log.hasUnwritten();
    if (needsWrite) {
      effects.add(persist(stateChanged ? state : null, state, commit, tick));
      held.clear();
    } else if (inFlight.isEmpty()) {
      effects.addAll(held);
      held.clear();
    }
    dropOldestHeld();
    effects.addAll(now);
    now.clear();
    return effects;
  }

  /**
   * Drops the oldest messages if too many wait for a disk that hangs (S-16). That is safe, because
   * any message may get lost.
   */
  private void dropOldestHeld() {
    if (held.size() > MAX_HELD) {
      held.subList(0, held.size() - MAX_HELD).clear();
    }
  }

  private Effect.Persist persist(
      @Nullable HardState changed, HardState state, long commit, long tick) {
    List<Entry> entries = log.takeUnwritten();
    submitted = state;
    batches++;
    inFlight.add(new InFlight(batches, log.lastIndex(), log.cuts(), state, tick));
    return new Effect.Persist(batches, changed, entries, commit, held);
  }
}
