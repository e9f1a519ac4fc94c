package org.rale.clusterdb;

import java.io.IOException;
import org.rale.raft.Entry;
import org.rale.raft.HardState;

/** Appends batches to cluster.db, and keeps the file longer than its content. */
final class Appender {
  /** Frees disk space for the log. */
  interface Room {
    /** Returns whether any space was freed. */
    boolean free() throws IOException;
  }

  private final Room room;
  private HardState hardState;

  /** The commit index that the last batch recorded. */
  private long commit;

  private EntryPositions positions;
  private FrameWriter writer;

  /** The length of the file. Everything from the writer's position on is zeros. */
  private long size;

  Appender(Recovery.Result found, FrameWriter writer, Room room) {
    this.room = room;
    this.hardState = found.replay().hardState();
    this.commit = found.replay().store().appliedIndex();
    this.positions = found.replay().positions();
    this.writer = writer;
    this.size = found.size();
  }

  FrameWriter writer() {
    return writer;
  }

  EntryPositions positions() {
    return positions;
  }

  HardState hardState() {
    return hardState;
  }

  long commit() {
    return commit;
  }

  /** Switches to a new file, which has no preallocated space. */
  void switchTo(FrameWriter next, EntryPositions index) {
    writer = next;
    size = next.position();
    positions = index;
  }

  /** Takes the term, vote and commit index of a snapshot that replaces the log. */
  void install(HardState state, long index) {
    setHardState(state);
    commit = index;
  }

  /** Restores term, vote and commit index after a write ran out of space, or resets them. */
  void rollBack(HardState formerState, long formerCommit) {
    hardState = formerState;
    commit = formerCommit;
  }

  /** Writes the batch, and returns when it is durable. */
  void write(Batch batch) throws IOException {
    growFor(batch);
    fill(batch);
    if (writer.position() > size) {
      throw new IllegalStateException("a batch longer than its bound, of " + batch);
    }
    writer.file().sync();
  }

  /**
   * Writes the batch into the room that {@link #growFor} made.
   *
   * <p>A file system that copies on write, such as btrfs, needs new space even for that, and takes
   * it when it accepts the write. So a full disk is reported here, before the sync. A part of the
   * batch may then be in the file; it does not count without its end mark, and the same bytes are
   * written over it when there is room.
   */
  private void fill(Batch batch) throws IOException {
    long start = writer.position();
    long first = batch.entries().isEmpty() ? Long.MAX_VALUE : batch.entries().getFirst().index();
    long[] replaced = positions.from(first);
    try {
      append(writer, positions, batch);
      writer.flush();
    } catch (ResourceExhaustedException e) {
      writer.takeBack(start);
      positions.putBack(first, replaced);
      if (!room.free()) {
        throw new NoRoomException(writer.position(), e);
      }
      fill(batch);
    }
  }

  /**
   * Extends the file with zeros if the batch may not fit into it, and syncs. This has three
   * advantages:
   *
   * <ul>
   *   <li>The next syncs don't change the length of the file, which makes them about twice as fast.
   *   <li>A full disk is noticed before any of the batch is written, unless the file system copies
   *       on write.
   *   <li>A power loss never leaves a file that ends inside a batch. Such a file was cut short.
   * </ul>
   */
  private void growFor(Batch batch) throws NoRoomException, IOException {
    long end = writer.position() + Layout.boundOf(batch);
    if (end <= size) {
      return;
    }
    try {
      growTo(Layout.grownSize(end));
    } catch (ResourceExhaustedException _) {
      growToFit(end);
    }
  }

  /**
   * Extends the file by no more than the batch needs, because the disk is almost full. If even that
   * fails, a compaction is dropped: the log needs the space more than the new file does.
   */
  private void growToFit(long end) throws NoRoomException, IOException {
    try {
      growTo(Layout.align(end));
    } catch (ResourceExhaustedException e) {
      if (!room.free()) {
        throw new NoRoomException(writer.position(), e);
      }
      growToFit(end);
    }
  }

  private void growTo(long grown) throws IOException {
    writer.zeros(size, grown);
    writer.file().sync();
    size = grown;
  }

  /** Puts the frames of a batch into this file or a new one, without a sync. */
  void append(FrameWriter target, EntryPositions index, Batch batch) throws IOException {
    target.begin();
    if (batch.hardState() != null) {
      setHardState(batch.hardState());
      target.hardState(batch.hardState());
    }
    long expected = 0;
    for (Entry entry : batch.entries()) {
      if (expected != 0 && entry.index() != expected) {
        throw new IllegalStateException("entry " + entry.index() + " instead of " + expected);
      }
      expected = entry.index() + 1;
      index.put(entry.index(), target.position());
      target.entry(entry);
    }
    advanceCommit(batch.commit(), index.last());
    target.end(commit);
  }

  private void advanceCommit(long next, long last) {
    if (next > last) {
      throw new IllegalStateException("a log up to " + last + " committed up to " + next);
    }
    // A write that was ordered before an install may know an older commit index than the snapshot.
    commit = Math.max(commit, next);
  }

  /**
   * Sets term and vote. Refuses a falling term, and a vote for another node in the same term
   * (S-01).
   */
  private void setHardState(HardState next) {
    boolean back = next.term() < hardState.term();
    boolean changed =
        next.term() == hardState.term()
            && hardState.votedFor() != 0
            && next.votedFor() != HardState.RETIRED
            && next.votedFor() != hardState.votedFor();
    if (back || changed) {
      throw new IllegalStateException(next + " after " + hardState);
    }
    hardState = next;
  }
}
