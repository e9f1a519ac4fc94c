package org.rale.replica.node;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.DStore;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.Message;
import org.rale.raft.Raft;
import org.rale.replica.HeapLimits;

/**
 * Keeps this node's heap from running out where the leader's limit on the table can't (S-16).
 *
 * <p><b>Data from the leader.</b> A node may be sent more than it can hold: it was restarted with
 * less heap. It then ignores entries and snapshots, as if they were lost, and reports the state
 * {@code heap_full}.
 *
 * <p><b>Frozen images.</b> An image keeps the rows in memory that are overwritten while it is in
 * use. The budget has room for one such copy of the table. When several backups and snapshot
 * transfers together need more, the oldest is cancelled. A rewrite of cluster.db and an incoming
 * snapshot use the same room, and are never cancelled for it.
 *
 * <p><b>Unread replies</b> keep rows in memory in the same way. They get the room that images
 * leave.
 */
public final class HeapGuard {
  /** The log has one message about a full heap in this many milliseconds. */
  private static final long REPEAT_MS = 60_000;

  /** A piece of a backup is in the encoder's buffer, in the reply, and on its way to the client. */
  private static final int PIECE_COPIES = 3;

  /** Buffers up to this size are among the fixed ones of the budget. */
  private static final long FIXED_BUFFER_BYTES = 1 << 20;

  /**
   * @param heapBytes the size of the table when it was frozen
   * @param retiredAt {@link DStore#retiredHeapBytes} at that time
   */
  private record Image(
      String name, long heapBytes, long retiredAt, BooleanSupplier inUse, Runnable cancel) {}

  private final NodeContext context;
  private final HeapLimits limits;
  private final long ceilingBytes;

  /** The images in use, oldest first. */
  private final List<Image> images = new ArrayList<>();

  /** The images of tables that a snapshot has replaced. They share no row with the present one. */
  private final List<Image> ofFormerTables = new ArrayList<>();

  /** The image of the running rewrite, which is also in one of the lists. */
  private @Nullable Image rewrite;

  /** The size of the second table while a snapshot is received. */
  private long incomingBytes;

  /** {@link DStore#storedHeapBytes} when the unread replies last fitted into their own part. */
  private long repliesFittedAt;

  private boolean full;
  private long logsAgainAt;

  HeapGuard(NodeContext context) {
    this.context = context;
    this.limits = context.config.heap();
    this.repliesFittedAt = context.store().storedHeapBytes();
    // A node that starts beyond its ceiling must still take the entries that delete its data.
    this.ceilingBytes =
        limits.equals(HeapLimits.NONE)
            ? Long.MAX_VALUE
            : Math.max(limits.ceilingBytes(), usedBytes() + 2 * limits.logBytes());
  }

  /** Entries count twice, because a long one may occupy twice its length. */
  private long usedBytes() {
    return context.store().heapBytes() + 2 * context.raft().unappliedBytes();
  }

  /**
   * Decides whether this node takes the entries. It always takes the first ones of a new term:
   * until one of them is committed, the entries that it holds can be neither applied nor cut
   * (S-08).
   */
  public boolean admits(Message.AppendRequest append) {
    List<Entry> entries = append.entries();
    Raft raft = context.raft();
    return entries.isEmpty()
        || (entries.getLast().term() == append.term()
            && raft.termAt(raft.lastIndex()) < append.term())
        || admits(pinnedByRewrite());
  }

  /**
   * Decides whether this node takes more data from its leader.
   *
   * @param extraBytes memory beside the table and the log, such as a table that is being received
   */
  public boolean admits(long extraBytes) {
    full = usedBytes() + extraBytes > ceilingBytes;
    if (full && context.now() >= logsAgainAt) {
      logsAgainAt = context.now() + context.config.ticks(REPEAT_MS);
      context.note(Event.Level.ERROR, problem());
    }
    return !full;
  }

  /** Whether there is room for the buffers of this many backups. A piece holds whole rows. */
  public boolean admitsBackups(int count) {
    long buffers = context.store().largestRowHeapBytes() * PIECE_COPIES * count;
    long free = limits.ceilingBytes() - dataBytes();
    // A single backup may use all that is free, and half of the log's room beyond the ceiling.
    return buffers <= FIXED_BUFFER_BYTES
        || (count == 1 ? buffers - limits.logBytes() <= free : buffers <= free / 2);
  }

  /** Whether the last data from the leader was ignored. */
  public boolean isFull() {
    return full && !context.leads();
  }

  /** Describes the state {@code heap_full}. */
  public String problem() {
    return "node "
        + context.nodeId()
        + " has no memory for more of the cluster's data and has stopped replicating: "
        + Failures.raiseHeap(context.nodeId(), Math.max(limits.heapBytes(), 2 * usedBytes()));
  }

  /**
   * Registers an image that was just frozen.
   *
   * @param name its purpose, for the log
   * @param cancel releases the image
   */
  public void froze(String name, BooleanSupplier inUse, Runnable cancel) {
    DStore store = context.store();
    images.add(new Image(name, store.heapBytes(), store.retiredHeapBytes(), inUse, cancel));
  }

  /** Registers the image of a rewrite that has just begun. */
  public void frozeForRewrite(BooleanSupplier inUse) {
    // The previous rewrite may have ended in this turn.
    images.remove(rewrite);
    ofFormerTables.remove(rewrite);
    froze("the rewrite", inUse, () -> {});
    rewrite = images.getLast();
  }

  private long pinnedByRewrite() {
    Image image = rewrite;
    return image == null || !image.inUse().getAsBoolean() || !images.contains(image)
        ? 0
        : Math.min(image.heapBytes(), context.store().retiredHeapBytes() - image.retiredAt());
  }

  /** Returns the memory of the tables, and of rows that can't be released before a rewrite ends. */
  public long dataBytes() {
    return context.store().heapBytes() + pinnedByRewrite() + incomingBytes;
  }

  /** Whether a rewrite holds so many old rows that no more may be overwritten until it ends. */
  public boolean isFilledByRewrite() {
    long pinned = pinnedByRewrite();
    return pinned > limits.logBytes() / 4
        && context.store().heapBytes() + pinned > limits.ceilingBytes();
  }

  /**
   * Decides whether unread replies may stay. Call it after each turn. They cost memory only as far
   * as new rows have been stored since they were made.
   *
   * @param overdraftBytes the most that they keep alive; 0 if they fit into their own part
   */
  public boolean admitsReplies(long overdraftBytes) {
    long stored = context.store().storedHeapBytes();
    if (overdraftBytes == 0) {
      repliesFittedAt = stored;
    }
    long pinned = Math.min(overdraftBytes, stored - repliesFittedAt);
    return pinned == 0 || pinned + pinnedBytes() <= roomForImages();
  }

  void storeReplaced() {
    // All rows of the next table are new, and its count begins at 0.
    repliesFittedAt -= context.store().storedHeapBytes();
    ofFormerTables.addAll(images);
    images.clear();
  }

  /**
   * Cancels the oldest images until the others fit into memory.
   *
   * @param receivedBytes the size of a second table that is being received, or 0
   */
  public void limitImages(long receivedBytes) {
    incomingBytes = receivedBytes;
    images.removeIf(image -> !image.inUse().getAsBoolean());
    ofFormerTables.removeIf(image -> !image.inUse().getAsBoolean());
    while (!(images.isEmpty() && ofFormerTables.isEmpty()) && pinnedBytes() > roomForImages()) {
      Image oldest =
          Stream.concat(ofFormerTables.stream(), images.stream())
              .filter(image -> !image.equals(rewrite))
              .findFirst()
              .orElse(null);
      if (oldest == null) {
        return;
      }
      ofFormerTables.remove(oldest);
      images.remove(oldest);
      oldest.cancel().run();
      context.note(
          Event.Level.WARNING,
          "cancelled "
              + oldest.name()
              + ": too much data was overwritten in the meantime to keep it in memory. If this"
              + " repeats, "
              + Failures.raiseHeap(context.nodeId(), limits.heapBytes()));
    }
  }

  /** Returns the memory of the rows that only images refer to. */
  private long pinnedBytes() {
    long pinned = ofFormerTables.stream().mapToLong(Image::heapBytes).sum();
    long retiredUntil = context.store().retiredHeapBytes();
    for (int i = images.size() - 1; i >= 0; i--) {
      Image image = images.get(i);
      pinned += Math.min(image.heapBytes(), retiredUntil - image.retiredAt());
      retiredUntil = image.retiredAt();
    }
    return pinned;
  }

  /** The reserve for one copy of the table, or less if the table itself is beyond its limit. */
  private long roomForImages() {
    long room = Math.min(limits.tableBytes(), (limits.ceilingBytes() - usedBytes()) / 4 * 3);
    return Math.max(0, room - incomingBytes);
  }
}
