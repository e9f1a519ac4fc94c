package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.raft.HardState;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;

/**
 * The contents of {@code cluster.db.moves}: the members' latest moves, and whether this disk is
 * superseded (S-24). A snapshot forgets the order of moves, and a new format of cluster.db would
 * prevent a downgrade. The file is replaced atomically.
 *
 * <pre>
 * version u8, cluster_id u64, incarnation u64, superseded_at i64 (-1: no verdict), moves as on a link,
 * in version 2: term u64, voted_for u32, the rival's length u32 and UTF-8;
 * CRC32C u32 over all before it
 * </pre>
 *
 * <p>Only a superseded disk has version 2, so that a member can return to release 0.6.
 *
 * @param verdict null unless the disk was superseded
 */
public record MovesFile(List<CompletedMove> moves, @Nullable Verdict verdict) {
  /**
   * Describes the cluster.db that is superseded.
   *
   * @param hardState with the vote {@link HardState#RETIRED}; null in version 1
   * @param rival what is known of the other side; empty unless this disk may have writes that the
   *     other side lacks
   */
  public record Verdict(long lastIndex, @Nullable HardState hardState, String rival) {}

  public static final String NAME = "cluster.db.moves";
  public static final MovesFile NONE = new MovesFile(List.of(), null);

  private static final String NEW_NAME = NAME + ".new";
  private static final long NO_VERDICT = -1;
  private static final int MAX_BYTES = 64 << 10;

  public MovesFile {
    moves = List.copyOf(moves);
  }

  /** Whether the verdict was passed on this cluster.db, and not on one that it has replaced. */
  public boolean supersedes(long lastIndex, HardState hardState) {
    return verdict != null
        && verdict.lastIndex == lastIndex
        && (verdict.hardState == null || verdict.hardState.equals(hardState));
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
    int version = in.u8();
    if (version != 1 && version != 2) {
      throw new MalformedException("the format of a later release");
    }
    Identity writer = new Identity(in.i64(), owner.nodeId(), in.i64());
    long supersededAt = in.i64();
    List<CompletedMove> moves = CompletedMove.readAll(in);
    Verdict verdict = null;
    if (version == 2) {
      verdict = new Verdict(supersededAt, new HardState(in.i64(), in.i32()), in.text(MAX_BYTES));
    } else if (supersededAt != NO_VERDICT) {
      verdict =
          new Verdict(supersededAt, null, "release 0.6 has kept nothing about the other side");
    }
    in.finish();
    return writer.equals(owner) ? new MovesFile(moves, verdict) : NONE;
  }

  void write(Storage storage, Identity owner) throws IOException {
    ByteWriter out = new ByteWriter();
    HardState state = verdict == null ? null : verdict.hardState;
    out.u8(state == null ? 1 : 2).i64(owner.clusterId()).i64(owner.incarnation());
    CompletedMove.writeAll(out.i64(verdict == null ? NO_VERDICT : verdict.lastIndex), moves);
    if (verdict != null && state != null) {
      out.i64(state.term()).i32(state.votedFor()).text(verdict.rival);
    }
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
