package org.rale.ralectrl.keys;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Copies a stream to a temporary file while it is parsed. Nothing is written before the parser has
 * found an item, and only a bounded amount after the last one, so a wrong input fills no disk.
 */
final class StreamCopy extends InputStream {
  /** More than the longest item, with every byte of its value escaped. */
  private static final int MAX_BYTES_WITHOUT_ITEM = 12 << 20;

  private final InputStream input;
  private final Path directory;
  private final ByteArrayOutputStream head = new ByteArrayOutputStream();
  private @Nullable FileChannel file;
  private long sinceItem;

  /** The stream goes on without yielding an item. */
  static final class NoItem extends IOException {
    private static final long serialVersionUID = 1;

    NoItem() {
      super("it has more than %d MB without an item".formatted(MAX_BYTES_WITHOUT_ITEM >> 20));
    }
  }

  /** The temporary file could not be created or written. */
  static final class NotWritten extends IOException {
    private static final long serialVersionUID = 1;

    NotWritten(Path directory, IOException cause) {
      super("in " + directory + ": " + cause, cause);
    }
  }

  StreamCopy(InputStream input, Path directory) {
    this.input = input;
    this.directory = directory;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int count = input.read(buffer, offset, length);
    if (count <= 0) {
      return count;
    }
    sinceItem += count;
    if (sinceItem > MAX_BYTES_WITHOUT_ITEM) {
      throw new NoItem();
    }
    try {
      (file == null ? head : Channels.newOutputStream(file)).write(buffer, offset, count);
    } catch (IOException e) {
      throw new NotWritten(directory, e);
    }
    return count;
  }

  /** Accepts what has been read as a part of an export, and returns the file that has it. */
  FileChannel accept() throws NotWritten {
    sinceItem = 0;
    if (file == null) {
      try {
        file = TemporaryFile.open(directory);
        head.writeTo(Channels.newOutputStream(file));
      } catch (IOException e) {
        throw new NotWritten(directory, e);
      }
    }
    return file;
  }

  /** Discards the copy. The input stays open. */
  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
