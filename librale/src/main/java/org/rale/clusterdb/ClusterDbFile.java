package org.rale.clusterdb;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.dstore.DStore;
import org.rale.dstore.HistoryLimits;
import org.rale.wire.Identity;

/**
 * A cluster.db that a tool reads. It uses the code that a node uses at its start, but writes and
 * locks nothing, and reads the file of any node.
 *
 * <p>A daemon may be writing to the file at the same time. The tool then sees the file up to the
 * length that it had when it was opened.
 *
 * <p>Not thread-safe. Call one of {@link #survey}, {@link #load} and {@link #records}, and only
 * once.
 */
public final class ClusterDbFile implements Closeable {
  private final Storage.StorageFile file;
  private final String name;
  private final Header header;
  private final long size;

  private ClusterDbFile(Storage.StorageFile file, String name, Header header, long size) {
    this.file = file;
    this.name = name;
    this.header = header;
    this.size = size;
  }

  /**
   * Opens the file and reads its header.
   *
   * @throws IOException if the file can't be read; the message names the file
   * @throws ClusterDbException if this is no cluster.db, if a newer release wrote it, or if its
   *     header is damaged
   */
  public static ClusterDbFile open(Path path) throws IOException, ClusterDbException {
    return open(FileStorage.openToRead(path), path.toString());
  }

  /**
   * Like {@link #open(Path)}.
   *
   * @param opened the file, if it is open already; it is closed with the result, or on failure
   */
  public static ClusterDbFile open(Path path, @Nullable FileChannel opened)
      throws IOException, ClusterDbException {
    return opened == null ? open(path) : open(new ChannelFile(path, opened), path.toString());
  }

  static ClusterDbFile open(Storage.StorageFile file, String name)
      throws IOException, ClusterDbException {
    try {
      if (!Header.isOurs(file)) {
        throw ClusterDbException.notOurs(name);
      }
      Header header = Header.readAnyones(file, name, 0);
      return new ClusterDbFile(file, name, header, file.size());
    } catch (Throwable e) {
      file.close();
      throw e;
    }
  }

  /** Returns the random number that tells this file, and its copies, from every other. */
  public long salt() {
    return header.salt();
  }

  public int formatVersion() {
    return header.version();
  }

  public Identity identity() {
    return header.identity();
  }

  /** Returns whether the file is a backup; then {@link #identity} has node id 0. */
  public boolean isBackup() {
    return header.isBackup();
  }

  /** Returns the position up to which the file was durable before it got its name. */
  public long sealedEnd() {
    return header.sealedEnd();
  }

  public long size() {
    return size;
  }

  /**
   * Reads the whole file, and keeps the snapshot and all of the log in memory.
   *
   * @param applyLog whether the table in the result has the log applied to it; otherwise it is the
   *     table of the snapshot
   */
  public Survey survey(boolean applyLog) throws IOException {
    Replay replay = new Replay(/* applies= */ false, HistoryLimits.DEFAULT);
    Survey read = read(replay, Opening.WHOLE);
    if (read.reach().batches() == 0) {
      return read;
    }
    Survey.Held held = held(replay);
    return new Survey(
        read.reach(), held, applyLog ? applyLog(replay, read.damage()) : read.damage());
  }

  /**
   * Reads the whole file within the memory of a start. In the result, all entries are part of the
   * snapshot, committed or not.
   *
   * @throws ClusterDbException if a start would refuse the data as too large
   */
  public Survey load(Opening opening) throws IOException, ClusterDbException {
    Replay replay = new Replay(/* applies= */ true, opening.history());
    Survey read = read(replay, opening);
    ClusterDbException problem = read.damage();
    if (problem != null && problem.kind() == ClusterDbException.Kind.REFUSED) {
      throw problem;
    }
    if (read.reach().batches() == 0) {
      return read;
    }
    ClusterDbException damage = applyLog(replay, problem);
    return new Survey(read.reach(), held(replay), damage);
  }

  /** Passes the content to the replay, and returns a survey without it. */
  private Survey read(Replay replay, Opening opening) throws IOException {
    Recovery recovery = new Recovery(file, name, header, replay, opening);
    long cutBytes = 0;
    @Nullable ClusterDbException damage = null;
    try {
      cutBytes = judge(recovery);
    } catch (ClusterDbException e) {
      damage = isBackup() && e.kind() == ClusterDbException.Kind.DAMAGED ? e.ofBackup() : e;
    }
    return new Survey(
        new Survey.Reach(recovery.batch(), recovery.batchEnd(), cutBytes), null, damage);
  }

  private static Survey.Held held(Replay replay) {
    DStore table = replay.store();
    return new Survey.Held(
        replay.log().applied(),
        table.size(),
        table.liveBytes(),
        replay.hardState(),
        replay.log().open(),
        replay.log().committed(),
        table);
  }

  /** Applies the rest of the log. Returns the known damage, or else any that this reveals. */
  private @Nullable ClusterDbException applyLog(Replay replay, @Nullable ClusterDbException known) {
    for (long index = replay.store().appliedIndex() + 1; index <= replay.log().last(); index++) {
      try {
        replay.log().applyNext();
      } catch (MalformedException e) {
        return known != null
            ? known
            : ClusterDbException.damaged(
                name,
                identity().nodeId(),
                replay.positions().of(index),
                "The checksums are valid and raled will open the file, but entry "
                    + index
                    + " holds "
                    + e.getMessage()
                    + ": the node will stop when that entry is committed.");
      }
    }
    return known;
  }

  /**
   * Reads the file record by record, which needs little memory even for a large file.
   *
   * <p>Each record is passed on before the end of its batch is read. If the last batch has no end,
   * its records don't count. Contradictions between records are not found here, only by {@link
   * #survey}.
   *
   * @throws ClusterDbException if the file is damaged, after the last record before the damage was
   *     passed on
   */
  public Survey.Reach records(Consumer<FileRecord> target) throws IOException, ClusterDbException {
    Recovery recovery = new Recovery(file, name, header, new RecordSink(target), Opening.WHOLE);
    long cutBytes;
    try {
      cutBytes = judge(recovery);
    } catch (ClusterDbException e) {
      throw isBackup() ? e.ofBackup() : e;
    }
    return new Survey.Reach(recovery.batch(), recovery.batchEnd(), cutBytes);
  }

  /** Returns the length of the torn tail. */
  private long judge(Recovery recovery) throws IOException, ClusterDbException {
    if (!BackupStream.wrote(header)) {
      return recovery.judge(size, /* inUse= */ true);
    }
    long digestAt = size - BackupStream.DIGEST_BYTES;
    long cutBytes = recovery.judge(digestAt, /* inUse= */ false);
    if (!BackupStream.hasDigest(file, digestAt)) {
      throw ClusterDbException.damaged(
          name,
          0,
          digestAt,
          "It does not end with the SHA-256 of its content: it was cut short or changed.");
    }
    return cutBytes;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
