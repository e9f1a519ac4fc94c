package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.Identity;

/**
 * Encodes a backup from front to back, for clients of etcd, which copy a stream to a file.
 *
 * <p>It differs from a {@link BackupFile} at both ends. The header is sent before the length is
 * known, so it seals only itself. And the file ends as etcd's snapshots do, because etcdctl keeps
 * no other: with zeros up to a multiple of 512 bytes, and the SHA-256 of everything before it.
 */
public final class BackupStream {
  static final int DIGEST_BYTES = 32;

  private static final int BLOCK_BYTES = 512;

  private final ByteWriter unsent = new ByteWriter();
  private final MessageDigest digest = sha256();
  private final FrameWriter writer;
  private final SnapshotMeta meta;
  private final long term;

  /**
   * @param clusterId the id of the cluster that is backed up
   * @param term the highest term that the sender of the snapshot knows
   * @param salt a random number
   */
  public BackupStream(long clusterId, SnapshotMeta meta, long term, long salt) {
    this.meta = meta;
    this.term = term;
    this.writer = new FrameWriter(new Sink(), salt, Layout.HEADER_BYTES, 0);
    Identity nobody = new Identity(clusterId, Header.BACKUP_NODE, 0);
    append(new Header(Layout.FORMAT_VERSION, nobody, salt, Layout.HEADER_BYTES).encode());
  }

  /**
   * Returns the next bytes of the file, up to the end of this piece of the table, or of the file.
   */
  public Bytes next(Bytes piece, boolean last) {
    try {
      if (writer.position() == Layout.HEADER_BYTES) {
        writer.begin();
        writer.snapshotMeta(meta);
        writer.hardState(new HardState(term, 0));
      }
      writer.snapshotPiece(piece);
      if (last) {
        writer.end(meta.index());
      }
      writer.flush();
    } catch (IOException e) {
      throw new IllegalStateException("there is no file that could fail", e);
    }
    if (last) {
      append(ByteBuffer.allocate(Math.floorMod(-writer.position(), BLOCK_BYTES)));
      unsent.raw(Bytes.wrap(digest.digest()));
    }
    Bytes bytes = unsent.toBytes();
    unsent.clear();
    return bytes;
  }

  private void append(ByteBuffer source) {
    byte[] bytes = new byte[source.remaining()];
    source.get(bytes);
    digest.update(bytes);
    unsent.raw(bytes, 0, bytes.length);
  }

  /** Whether the header is that of a streamed backup. All other files seal their first batch. */
  static boolean wrote(Header header) {
    return header.isBackup() && header.sealedEnd() == Layout.HEADER_BYTES;
  }

  /** Whether the first {@code length} bytes of the file are followed by their digest. */
  static boolean hasDigest(Storage.StorageFile file, long length) throws IOException {
    MessageDigest actual = sha256();
    ByteBuffer buffer = ByteBuffer.allocate(Layout.PIECE_BYTES);
    for (long at = 0; at < length; at += buffer.capacity()) {
      file.read(at, buffer.clear().limit((int) Math.min(buffer.capacity(), length - at)));
      actual.update(buffer.flip());
    }
    byte[] expected = new byte[DIGEST_BYTES];
    file.read(length, ByteBuffer.wrap(expected));
    return Arrays.equals(actual.digest(), expected);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-256", e);
    }
  }

  /** Takes what the writer flushes, which comes in order. */
  private final class Sink implements Storage.StorageFile {
    @Override
    public void write(long position, ByteBuffer source) {
      append(source);
    }

    @Override
    public long size() {
      return writer.position();
    }

    @Override
    public int read(long position, ByteBuffer target) {
      throw new UnsupportedOperationException("a stream can't be read back");
    }

    @Override
    public void truncate(long size) {
      throw new UnsupportedOperationException("a stream can't be truncated");
    }

    @Override
    public void sync() {}

    @Override
    public void close() {}
  }
}
