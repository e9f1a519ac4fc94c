package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.wire.Identity;

/**
 * The first page of the file. It is written last, just before the new file gets its name, and never
 * changes after that. Only a rewrite of the file brings a new one.
 *
 * @param version the format version, {@link Layout#OLDEST_FORMAT_VERSION} to {@link
 *     Layout#FORMAT_VERSION}
 * @param salt a random number, different in each file, so that left-over frames of a deleted file
 *     in reused disk blocks never count
 * @param sealedEnd everything before this position was durable when the file got its name, so
 *     damage there can't be a torn tail
 */
record Header(int version, Identity identity, long salt, long sealedEnd) {
  private static final byte[] MAGIC = {(byte) 0x8f, 'R', 'A', 'L', 'E', 'D', 'B', '\n'};

  /** The node id of a backup. Its incarnation is 0, too. */
  static final int BACKUP_NODE = 0;

  /**
   * The checksum is at the end of the page in every format version, so that a newer file can be
   * told from a damaged one.
   */
  private static final int CRC_AT = Layout.HEADER_BYTES - 4;

  ByteBuffer encode() {
    ByteWriter out = new ByteWriter(Layout.HEADER_BYTES);
    out.raw(MAGIC, 0, MAGIC.length).i32(version).i32(identity.nodeId());
    out.i64(identity.clusterId()).i64(identity.incarnation()).i64(salt).i64(sealedEnd);
    out.raw(new byte[CRC_AT - out.size()], 0, CRC_AT - out.size());
    out.i32(crc(out.array()));
    return ByteBuffer.wrap(out.array(), 0, out.size());
  }

  /**
   * Reads the header of this node's own file.
   *
   * @param name the path of the file, for messages
   * @throws ClusterDbException if the header is damaged, if a newer release wrote it, or if the
   *     file is a backup or belongs to another node
   */
  static Header read(Storage.StorageFile file, String name, int nodeId)
      throws IOException, ClusterDbException {
    Header header = readAnyones(file, name, nodeId);
    int owner = header.identity().nodeId();
    if (header.isBackup()) {
      throw ClusterDbException.backup(name);
    }
    if (owner != nodeId) {
      throw ClusterDbException.foreign(name, owner, nodeId);
    }
    return header;
  }

  /**
   * Returns whether at least half of the first 8 bytes are those of a cluster.db. Then the file is
   * a cluster.db, although it may be damaged. An empty file counts as one, too.
   */
  static boolean isOurs(Storage.StorageFile file) throws IOException {
    byte[] first = new byte[MAGIC.length];
    int length = file.read(0, ByteBuffer.wrap(first));
    int right = 0;
    for (int i = 0; i < length; i++) {
      right += first[i] == MAGIC[i] ? 1 : 0;
    }
    return 2 * right >= length;
  }

  /**
   * Reads the header of a file that may belong to any node.
   *
   * @param name the path of the file, for messages
   * @param nodeId the node that the file should belong to, for messages; 0 if unknown
   */
  static Header readAnyones(Storage.StorageFile file, String name, int nodeId)
      throws IOException, ClusterDbException {
    byte[] page = new byte[Layout.HEADER_BYTES];
    int length = file.read(0, ByteBuffer.wrap(page));
    if (length < page.length) {
      // A file this short is never a new one, because a file gets its name only when it is
      // complete. Whoever emptied it has also deleted the node's votes.
      throw ClusterDbException.cutShort(
          name,
          nodeId,
          length,
          "The file ends here; its header alone takes " + page.length + " bytes.",
          "");
    }
    if (!Arrays.equals(page, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
      throw ClusterDbException.damaged(
          name, nodeId, 0, "It does not begin with the signature \"RALEDB\".");
    }
    ByteReader in = new ByteReader(page, MAGIC.length, page.length - MAGIC.length);
    try {
      int version = in.i32();
      if (new ByteReader(page, CRC_AT, 4).i32() != crc(page)) {
        throw ClusterDbException.damaged(name, nodeId, 0, "The checksum of the header is wrong.");
      }
      if (Integer.compareUnsigned(version, Layout.FORMAT_VERSION) > 0) {
        throw ClusterDbException.newerVersion(name, version);
      }
      int owner = in.i32();
      if (version < Layout.OLDEST_FORMAT_VERSION) {
        throw ClusterDbException.damaged(
            name, nodeId, 8, "No release wrote format version " + version + ".");
      }
      return new Header(
          version, new Identity(in.i64(), owner, in.i64()), in.i64(), in.readPosition());
    } catch (MalformedException e) {
      throw ClusterDbException.damaged(name, nodeId, 0, "The header holds " + e.getMessage() + ".");
    }
  }

  /**
   * Returns whether the file is a backup. Those have node id 0, and the ids of nodes begin at 1.
   */
  boolean isBackup() {
    return identity.nodeId() == BACKUP_NODE;
  }

  private static int crc(byte[] page) {
    CRC32C crc = new CRC32C();
    crc.update(page, 0, CRC_AT);
    return (int) crc.getValue();
  }
}
