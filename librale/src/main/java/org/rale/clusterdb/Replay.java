package org.rale.clusterdb;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.MalformedException;
import org.rale.dstore.DStore;
import org.rale.dstore.HeapCost;
import org.rale.dstore.HistoryLimits;
import org.rale.dstore.ImageReader;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.EntryCodec;

/**
 * Rebuilds the state of the node from the frames of its file. A batch takes effect at its end mark,
 * or not at all.
 *
 * <p>If frames have good checksums but a content that no node writes, this throws a
 * MalformedException. Then either this program or the one that wrote the file has a bug, and
 * stopping is better than guessing.
 */
final class Replay implements FrameSink {
  private final boolean applies;
  private final HistoryLimits history;
  private SnapshotMeta snapshot = SnapshotMeta.NONE;
  private HardState hardState = HardState.INITIAL;
  private final ImageReader loader = ImageReader.atOnce();
  private @Nullable DStore store;
  private @Nullable LogTail log;
  private EntryPositions positions = new EntryPositions(1);

  private boolean snapshotBegun;
  private int pieces;
  private @Nullable HardState newHardState;
  private final List<Entry> newEntries = new ArrayList<>();
  private final List<Long> newPositions = new ArrayList<>();
  private long newEntriesHeapBytes;

  /**
   * @param applies whether committed entries are applied to the table and not kept; see {@link
   *     LogTail}
   */
  Replay(boolean applies, HistoryLimits history) {
    this.applies = applies;
    this.history = history;
  }

  @Override
  public long heapBytes() {
    // The batch and the positions use the heap's reserves. Adding them to the data would refuse
    // files that release 0.3 opens, so they count only if they alone are too large.
    return store == null
        ? loader.heapBytes()
        : Math.max(
            store.heapBytes() + log().openHeapBytes(), newEntriesHeapBytes + positions.heapBytes());
  }

  @Override
  public void frame(FrameType type, ByteReader in, long position) throws MalformedException {
    boolean inSnapshot = store == null;
    if (inSnapshot && (type == FrameType.SNAPSHOT_META) == snapshotBegun) {
      throw new MalformedException("a snapshot that does not begin with its log position");
    }
    if (inSnapshot != (type != FrameType.ENTRY) && type != FrameType.HARD_STATE) {
      throw new MalformedException("an unexpected frame of type " + type);
    }
    switch (type) {
      case SNAPSHOT_META -> {
        snapshot = EntryCodec.readSnapshotMeta(in);
        snapshotBegun = true;
      }
      case SNAPSHOT_PIECE -> {
        loader.add(in);
        pieces++;
      }
      case HARD_STATE -> newHardState = EntryCodec.readHardState(in);
      case ENTRY -> {
        Entry entry = EntryCodec.readEntry(in);
        newEntries.add(entry);
        newEntriesHeapBytes += HeapCost.ofArray(entry.memoryBytes());
        newPositions.add(position);
      }
      case END -> throw new IllegalStateException("unexpected end mark");
    }
    in.finish();
  }

  @Override
  public void endOfBatch(long commit) throws MalformedException {
    LogTail tail = log == null ? begin() : log;
    if (newHardState != null) {
      if (newHardState.term() < hardState.term()) {
        throw new MalformedException(
            "term " + newHardState.term() + " after term " + hardState.term());
      }
      hardState = newHardState;
      newHardState = null;
    }
    if (!newEntries.isEmpty() && newEntries.getFirst().index() <= tail.last()) {
      tail.cutFrom(newEntries.getFirst().index());
    }
    for (int i = 0; i < newEntries.size(); i++) {
      tail.append(newEntries.get(i));
      positions.put(newEntries.get(i).index(), newPositions.get(i));
    }
    newEntriesHeapBytes = 0;
    newEntries.clear();
    newPositions.clear();
    tail.commit(commit);
  }

  @Override
  public void dropBatch() {
    newHardState = null;
    newEntries.clear();
    newEntriesHeapBytes = 0;
    newPositions.clear();
  }

  /** Begins the log when the first batch, which holds the snapshot, is complete. */
  private LogTail begin() throws MalformedException {
    if (!snapshotBegun) {
      throw new MalformedException("no snapshot in the first batch");
    }
    DStore loaded = loadStore();
    loaded.past().limitHistory(history);
    LogTail tail = new LogTail(snapshot, loaded, applies);
    store = loaded;
    log = tail;
    positions = new EntryPositions(snapshot.index() + 1);
    return tail;
  }

  private DStore loadStore() throws MalformedException {
    DStore loaded = snapshot.index() == 0 && pieces == 0 ? new DStore() : loader.finish();
    if (loaded.appliedIndex() != snapshot.index()) {
      throw new MalformedException(
          "a table as of index "
              + loaded.appliedIndex()
              + " in a snapshot as of index "
              + snapshot.index());
    }
    return loaded;
  }

  SnapshotMeta snapshot() {
    return snapshot;
  }

  HardState hardState() {
    return hardState;
  }

  /**
   * Returns the table, which has the committed entries applied if that was requested. Call it only
   * after the first batch.
   */
  DStore store() {
    if (store == null) {
      throw new IllegalStateException("the snapshot was not read");
    }
    return store;
  }

  /** Returns the log after the snapshot. Call it only after the first batch. */
  LogTail log() {
    if (log == null) {
      throw new IllegalStateException("the snapshot was not read");
    }
    return log;
  }

  EntryPositions positions() {
    return positions;
  }
}
