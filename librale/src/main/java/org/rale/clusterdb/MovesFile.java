package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;

/**
 * The contents of {@code cluster.db.moves}: the members' latest moves, and whether this disk is
 * superseded (S-24). A snapshot forgets the order of moves, and a new format of cluster.db would
 * prevent a downgrade. The file is replaced atomically.
 *
 * <pre>
 * version u8 (1), cluster_id u64, incarnation u64, superseded_at i64, moves as on a link,
 * CRC32C u32 over all before it
 * </pre>
 *
 * @param supersededAt the last index of the log when the disk was superseded, or {@link #CURRENT}
 */
public record MovesFile(List<CompletedMove> moves, long supersededAt) {
  public static final String NAME = "cluster.db.moves";
  public static final long CURRENT = -1;
  public static final MovesFile NONE = new MovesFile(List.of(), CURRENT);

  private static final String NEW_NAME = NAME + ".new";
  private static final int VERSION = 1;
  private static final int MAX_BYTES = 64 << 10;

  public MovesFile {
    moves = List.copyOf(moves);
  }

  /**
   * Whether the cluster.db whose log ends at this index is superseded. Such a log never grows, so a
   * longer one is the member's current file, which was copied over it.
   */
  public boolean supersedes(long lastIndex) {
    return lastIndex <= supersededAt;
  }

  /**
   * Reads the file. Returns {@link #NONE} if it is missing, or belongs to an earlier cluster.db.
   *
   * @throws ClusterDbException if it is damaged, or has a later version
   */
  public static MovesFile read(Storage storage, Identity owner)
      throws IOException, ClusterDbException {
    if (!storage.exists(NAME)) {
      return NONE;
    }
    try (Storage.StorageFile file = storage.open(NAME, false)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
      file.read(0, bytes);
      return decode(bytes.array(), owner);
    } catch (MalformedException e) {
      String name = storage.describe(NAME);
      throw ClusterDbException.refused(
          name,
          "file \"" + name + "\" can't be read",
          "It has " + e.getMessage() + ".",
          "Delete it; the node learns its contents again. But unless LIST on another member shows"
              + " this machine's address, start raled only with --rejoin.");
    }
  }

  private static MovesFile decode(byte[] bytes, Identity owner) throws MalformedException {
    int length = bytes.length - Integer.BYTES;
    if (length < 0 || ByteBuffer.wrap(bytes).getInt(length) != checksum(bytes, length)) {
      throw new MalformedException("a wrong checksum");
    }
    ByteReader in = new ByteReader(bytes, 0, length);
    if (in.u8() != VERSION) {
      throw new MalformedException("the format of a later release");
    }
    Identity writer = new Identity(in.i64(), owner.nodeId(), in.i64());
    long supersededAt = in.i64();
    List<CompletedMove> moves = CompletedMove.readAll(in);
    in.finish();
    return writer.equals(owner) ? new MovesFile(moves, supersededAt) : NONE;
  }

  void write(Storage storage, Identity owner) throws IOException {
    ByteWriter out = new ByteWriter();
    out.u8(VERSION).i64(owner.clusterId()).i64(owner.incarnation()).i64(supersededAt);
    CompletedMove.writeAll(out, moves);
    out.i32(checksum(out.array(), out.size()));
    if (storage.exists(NEW_NAME)) {
      storage.delete(NEW_NAME);
    }
    try (Storage.StorageFile file = storage.open(NEW_NAME, true)) {
      file.write(0, ByteBuffer.wrap(out.array(), 0, out.size()));
      file.sync();
    }
    storage.rename(NEW_NAME, NAME);
    storage.syncDirectory();
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
