package org.rale.clusterdb;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.rale.bytes.ByteReader;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.ImageChecksum;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.Identity;

/**
 * Writes a backup: a cluster.db that holds only a snapshot and has node id 0. Everything that reads
 * a cluster.db can therefore read a backup, but no node starts with one.
 *
 * <p>The file is called {@code FILE.partial} until {@link #finish} has made it durable, read it
 * again and compared the checksums. Only then does it get its name.
 */
public final class BackupFile implements Closeable {
  private final Rewrite rewrite;
  private final String name;
  private final ImageChecksum received = new ImageChecksum();
  private boolean done;

  private BackupFile(Rewrite rewrite, String name) {
    this.rewrite = rewrite;
    this.name = name;
  }

  /**
   * Begins the file.
   *
   * @param replace whether an existing file of that name may be replaced at the end
   * @param clusterId the id of the cluster that is backed up
   * @param term the highest term that the sender of the snapshot knows
   * @param salt a random number
   * @throws IOException if the file exists and must not be replaced, if it can't be written, or if
   *     another process is writing it
   */
  public static BackupFile begin(
      Path file, boolean replace, long clusterId, SnapshotMeta meta, long term, long salt)
      throws IOException {
    requireFree(file, replace);
    return begin(new BackupTarget(file, replace), clusterId, meta, term, salt);
  }

  /** Returns the name that the file has until it is complete. */
  public static Path partial(Path file) {
    return file.resolveSibling(file.getFileName() + ".partial");
  }

  /**
   * Checks that the file could get its name at the moment.
   *
   * @throws IOException if the path is a directory, or if a file of that name exists and must not
   *     be replaced
   */
  public static void requireFree(Path file, boolean replace) throws IOException {
    new BackupTarget(file, replace).requireFree();
  }

  static BackupFile begin(Storage storage, long clusterId, SnapshotMeta meta, long term, long salt)
      throws IOException {
    Identity nobody = new Identity(clusterId, Header.BACKUP_NODE, 0);
    Rewrite rewrite = Rewrite.begin(storage, nobody, salt);
    BackupFile backup = new BackupFile(rewrite, storage.describe(Layout.NEW_FILE));
    try {
      rewrite.beginSnapshot(meta, new HardState(term, 0));
      return backup;
    } catch (Throwable e) {
      backup.close();
      throw e;
    }
  }

  /** Appends the next piece of the table. */
  public void write(Bytes piece) throws IOException {
    received.add(piece);
    rewrite.writer().snapshotPiece(piece);
    rewrite.syncSometimes();
  }

  /**
   * Makes the backup durable, reads it again, and gives it its name.
   *
   * @return the length of the file in bytes
   * @throws ClusterDbException if the file does not hold what was written
   */
  public long finish() throws IOException, ClusterDbException {
    rewrite.endSnapshot();
    rewrite.finish();
    long size = readAgain();
    rewrite.publish();
    done = true;
    rewrite.writer().file().close();
    return size;
  }

  private long readAgain() throws IOException, ClusterDbException {
    Storage.StorageFile file = rewrite.writer().file();
    Header header = Header.readAnyones(file, name, 0);
    PieceSum sum = new PieceSum();
    long size = file.size();
    new Recovery(file, name, header, sum, Opening.WHOLE).judge(size, /* inUse= */ false);
    if (sum.read.value() != received.value()) {
      throw ClusterDbException.damaged(
          name, 0, Layout.HEADER_BYTES, "Its content differs from what was written.");
    }
    return size;
  }

  /** Deletes the partial file, unless the backup is finished. */
  @Override
  public void close() throws IOException {
    if (!done) {
      done = true;
      rewrite.abandon();
    }
  }

  /** Computes the checksum of the pieces that are in the file. */
  private static final class PieceSum implements FrameSink {
    final ImageChecksum read = new ImageChecksum();

    @Override
    public void frame(FrameType type, ByteReader in, long position) throws MalformedException {
      if (type == FrameType.SNAPSHOT_PIECE) {
        read.add(in.raw(in.remaining()));
      }
    }

    @Override
    public void endOfBatch(long commit) {}

    @Override
    public void dropBatch() {}
  }
}
