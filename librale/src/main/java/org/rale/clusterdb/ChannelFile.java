package org.rale.clusterdb;

import static org.rale.clusterdb.FileStorage.failed;
import static org.rale.clusterdb.FileStorage.lacking;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A real file, whose errors name its path and the failed operation. */
final class ChannelFile implements Storage.StorageFile {
  private Path path;
  private final FileChannel channel;
  private boolean truncated;

  ChannelFile(Path path, FileChannel channel) {
    this.path = path;
    this.channel = channel;
  }

  Path path() {
    return path;
  }

  void renamedTo(Path newPath) {
    path = newPath;
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  @Override
  public long size() throws IOException {
    return channel.size();
  }

  @Override
  public int read(long position, ByteBuffer target) throws IOException {
    int before = target.position();
    try {
      long at = position;
      while (target.hasRemaining()) {
        int count = channel.read(target, at);
        if (count < 0) {
          break;
        }
        at += count;
      }
    } catch (IOException e) {
      throw failed("read at byte " + position + " of file", path, e);
    }
    return target.position() - before;
  }

  @Override
  public void write(long position, ByteBuffer source) throws IOException {
    try {
      long at = position;
      while (source.hasRemaining()) {
        at += channel.write(source, at);
      }
    } catch (IOException e) {
      throw lacking("write at byte " + position + " of file", path, e);
    }
  }

  @Override
  public void truncate(long size) throws IOException {
    try {
      channel.truncate(size);
      truncated = true;
    } catch (IOException e) {
      throw failed("truncate to " + size + " bytes file", path, e);
    }
  }

  /**
   * Makes the written data durable. force(false) is fdatasync, which also stores the new length of
   * a file that has grown, but omits time stamps and so saves a write to the file system's journal.
   * Whether it covers a file that has shrunk is less clear. That is rare, so fsync is used then.
   */
  @Override
  public void sync() throws IOException {
    try {
      channel.force(truncated);
      truncated = false;
    } catch (IOException e) {
      throw failed("sync file", path, e);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
