package org.rale.clusterdb;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The directory of cluster.db, with just the operations that are needed. It promises no more than a
 * disk does: a write may be lost or torn until {@link StorageFile#sync} has returned, and a rename
 * may be lost until {@link #syncDirectory} has returned.
 */
public interface Storage extends Closeable {

  boolean exists(String name) throws IOException;

  /**
   * Opens a file for reading and writing.
   *
   * @param create whether to create the file if it is missing
   */
  StorageFile open(String name, boolean create) throws IOException;

  /** Renames a file. If the new name is in use, the file replaces the other one atomically. */
  void rename(String from, String to) throws IOException;

  void delete(String name) throws IOException;

  void syncDirectory() throws IOException;

  /**
   * Returns a message if another program has deleted, moved, replaced or overwritten the file that
   * is open under this name.
   */
  default Optional<String> outsideChange(String name) throws IOException {
    return Optional.empty();
  }

  /** Returns the path of the file, for messages. */
  String describe(String name);

  /** An open file. Every read and write transfers all bytes or throws. */
  interface StorageFile extends Closeable {
    long size() throws IOException;

    /**
     * Fills the buffer from this position of the file on, as far as the file goes. Returns the
     * number of bytes read.
     */
    int read(long position, ByteBuffer target) throws IOException;

    void write(long position, ByteBuffer source) throws IOException;

    void truncate(long size) throws IOException;

    /** Returns when everything written so far is durable. */
    void sync() throws IOException;

    @Override
    void close() throws IOException;
  }
}
