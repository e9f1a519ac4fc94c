package org.rale.replica.requests;

import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.dstore.FrozenStore;
import org.rale.dstore.ImageChecksum;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.node.NodeContext;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.EntryCodec;

/**
 * Serves backups, which clients fetch from this node piece by piece. Each is a copy of the table as
 * it was when the backup began. The client sets the pace. If a reply is lost, it asks for the same
 * piece again, over any connection.
 *
 * <p>A backup keeps alive what is overwritten in the table meanwhile. So there are only a few at
 * once, and one that nobody fetches is dropped (S-16).
 */
public final class Backups {
  /**
   * How many backups there may be at once. A finished one is kept, in case the reply with its last
   * piece is lost, until a new backup needs its place.
   */
  public static final int MAX = 4;

  /** How long a backup is kept after the last request for it, in milliseconds. */
  public static final int IDLE_MS = 60_000;

  /**
   * How long a backup may take in all, in milliseconds. The memory that it keeps alive grows
   * meanwhile, up to a second table.
   */
  public static final int LONGEST_MS = 3_600_000;

  private static final int PIECE_BYTES = 128 << 10;

  /** About how many bytes an image takes for a key, beside key and value. */
  private static final long ROW_OVERHEAD = 30;

  private static final String BEGIN_ANEW = "begin a new one with BACKUP";

  private final NodeContext context;

  /** The backups by id, the oldest first. */
  private final Map<Long, FrozenBackup> backups = new LinkedHashMap<>();

  Backups(NodeContext context) {
    this.context = context;
  }

  /** Whether this node can answer the request without any other node. */
  public static boolean isLocal(Request request) {
    return request instanceof Request.BackupPiece
        || (request instanceof Request.Backup backup && backup.local());
  }

  /** One backup, and how far it has been fetched. */
  private static final class FrozenBackup {
    private final ImageChecksum checksum = new ImageChecksum();
    private Iterator<Bytes> pieces;
    private Response.@Nullable BackupPart last;
    private final long begunAt;
    private long lastAskedAt;

    FrozenBackup(Iterator<Bytes> pieces, long now) {
      this.pieces = pieces;
      this.begunAt = now;
      this.lastAskedAt = now;
    }

    /** The number of the piece that was sent last; -1: none was. */
    int lastPiece() {
      return last == null ? -1 : last.piece();
    }

    boolean isFetched() {
      return !pieces.hasNext();
    }

    Response.BackupPart next() {
      Bytes data = pieces.next();
      checksum.add(data);
      Response.BackupPart part =
          new Response.BackupPart(lastPiece() + 1, !pieces.hasNext(), checksum.value(), data);
      if (part.last()) {
        // The frozen table may go. The piece stays, in case its reply is lost.
        pieces = Collections.emptyIterator();
      }
      last = part;
      return part;
    }
  }

  /** Begins a backup of the table as it is now. */
  Response begin() {
    if (context.raft().isInstalling()) {
      return Failed.of(
          ErrorCode.OVERLOADED,
          "node " + context.nodeId() + " is installing a snapshot",
          "try again in a moment, or ask another node");
    }
    if (backups.size() == MAX && !backups.values().removeIf(FrozenBackup::isFetched)) {
      return Failed.of(
          ErrorCode.OVERLOADED,
          MAX + " backups of node " + context.nodeId() + " are being fetched, which is the maximum",
          "try again when one has ended, or ask another node; an idle backup is dropped"
              + " after "
              + IDLE_MS / 1000
              + " s");
    }
    int running = (int) backups.values().stream().filter(backup -> !backup.isFetched()).count();
    if (!context.heap.admitsBackups(running + 1)) {
      return Failed.of(
          ErrorCode.OVERLOADED,
          "node " + context.nodeId() + " has no memory for this backup",
          (context.heap.admitsBackups(1) ? "wait for other backups to end" : "delete keys")
              + ", ask another node, or give raled more heap");
    }
    SnapshotMeta meta = context.meta();
    FrozenStore table = context.store().freeze();
    if (table.index() != meta.index()) {
      throw new IllegalStateException(
          "a table as of index " + table.index() + " for a backup at " + meta.index());
    }
    long id;
    do {
      id = context.random.nextLong() >>> 11;
    } while (id == 0 || backups.containsKey(id));
    keep(id, new FrozenBackup(table.pieces(PIECE_BYTES), context.now()));
    ByteWriter encoded = new ByteWriter();
    EntryCodec.writeSnapshotMeta(encoded, meta);
    return new Response.BackupBegun(
        id,
        context.identity().clusterId(),
        meta.index(),
        context.raft().term(),
        table.size(),
        table.liveBytes() + ROW_OVERHEAD * table.size(),
        encoded.toBytes());
  }

  private void keep(long id, FrozenBackup backup) {
    backups.put(id, backup);
    context.heap.froze(
        "backup " + id,
        () -> backups.containsKey(id) && !backup.isFetched(),
        () -> backups.remove(id));
  }

  /** The next piece, or the last one once more. */
  Response piece(Request.BackupPiece request) {
    FrozenBackup backup = backups.get(request.id());
    if (backup == null) {
      return Failed.of(
          ErrorCode.BAD_REQUEST,
          "node " + context.nodeId() + " has no backup " + request.id(),
          "ask the node that began it, and within "
              + IDLE_MS / 1000
              + " s of the previous piece, "
              + LONGEST_MS / 60_000
              + " min in all; or "
              + BEGIN_ANEW);
    }
    backup.lastAskedAt = context.now();
    Response.BackupPart last = backup.last;
    if (last != null && request.piece() == last.piece()) {
      return last;
    }
    if (request.piece() != backup.lastPiece() + 1 || backup.isFetched()) {
      return Failed.of(
          ErrorCode.BAD_REQUEST,
          "piece "
              + request.piece()
              + " of backup "
              + request.id()
              + " is not available: "
              + (backup.isFetched() ? "the last one was " : "the next one is ")
              + (backup.isFetched() ? backup.lastPiece() : backup.lastPiece() + 1),
          "fetch them in order, or " + BEGIN_ANEW);
    }
    return backup.next();
  }

  boolean isEmpty() {
    return backups.isEmpty();
  }

  /** Drops backups that nobody fetches any more, or that take too long. */
  void tick() {
    long patience = context.config.ticks(IDLE_MS);
    long longest = context.config.ticks(LONGEST_MS);
    backups
        .values()
        .removeIf(backup ->
            context.now() - backup.lastAskedAt > patience
                || context.now() - backup.begunAt > longest);
  }
}
