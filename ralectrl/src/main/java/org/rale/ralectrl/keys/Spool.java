package org.rale.ralectrl.keys;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Output;

/**
 * Takes output as fast as the server sends it, however slowly it is read, so that the server can
 * let go of the listed state. A thread of its own prints the output. What does not fit into memory
 * waits in a temporary file. If that file can't be written, the writer waits for the reader.
 */
public final class Spool implements Closeable {
  /** The size of a pipe. */
  static final int BLOCK_BYTES = 64 << 10;

  private static final int MAX_BLOCKS = 64;

  private final Output output;
  private final Path directory;

  /** The blocks to print, oldest first. All are older than what the file has. */
  private final Deque<ByteBuffer> full = new ArrayDeque<>();

  private final Deque<ByteBuffer> free = new ArrayDeque<>();

  private @Nullable FileChannel file;
  private long fileWritten;
  private long fileRead;
  private @Nullable IOException fileError;

  private boolean started;
  private boolean printing;
  private boolean closed;
  private @Nullable IOException outputError;

  /**
   * @param directory for the temporary file
   */
  public Spool(Output output, Path directory) {
    this.output = output;
    this.directory = directory;
  }

  /** Whether anything has been written. */
  synchronized boolean hasBegun() {
    return started;
  }

  /** Returns a note if the writer had to wait for want of a temporary file; otherwise null. */
  synchronized @Nullable String obstacle() {
    return fileError == null
        ? null
        : "The output was read slowly, and could not be kept in %s (%s). Set TMPDIR to another directory."
            .formatted(directory, fileError);
  }

  synchronized void write(byte[] bytes, int length) throws IOException {
    if (!started) {
      started = true;
      Thread.ofPlatform().name("ralectrl-printer").daemon().start(new Printer());
    }
    for (int at = 0; at < length; at += BLOCK_BYTES) {
      ByteBuffer part = ByteBuffer.wrap(bytes, at, Math.min(BLOCK_BYTES, length - at));
      if (hasRoom() || !spill(part.duplicate())) {
        while (!hasRoom()) {
          await();
        }
        full.add(block().put(part).flip());
      }
      notifyAll();
    }
  }

  /** Writes the last bytes, and waits until all have been printed. */
  synchronized void finish(byte[] bytes, int length) throws IOException {
    if (!started) {
      output.part(bytes, length);
      return;
    }
    write(bytes, length);
    while (printing || !isEmpty()) {
      await();
    }
    requireOutput();
  }

  private boolean isEmpty() {
    return full.isEmpty() && fileRead == fileWritten;
  }

  private boolean hasRoom() throws IOException {
    requireOutput();
    return full.size() < MAX_BLOCKS && fileRead == fileWritten;
  }

  private ByteBuffer block() {
    return free.isEmpty() ? ByteBuffer.allocate(BLOCK_BYTES) : free.pop().clear();
  }

  /** Appends to the file, and returns whether that worked. */
  private boolean spill(ByteBuffer part) {
    if (fileError != null) {
      return false;
    }
    try {
      if (file == null) {
        file = TemporaryFile.open(directory);
      }
      long end = fileWritten;
      while (part.hasRemaining()) {
        end += file.write(part, end);
      }
      fileWritten = end;
      return true;
    } catch (IOException e) {
      fileError = e;
      return false;
    }
  }

  private void requireOutput() throws IOException {
    if (outputError != null) {
      throw outputError;
    }
  }

  @SuppressWarnings("WaitNotInLoop") // each caller has the loop
  private void await() throws IOException {
    requireOutput();
    try {
      wait();
    } catch (InterruptedException _) {
      throw new InterruptedIOException();
    }
  }

  /** Returns the next block to print; null once the spool is closed. */
  private synchronized @Nullable ByteBuffer take() throws IOException {
    while (!closed && isEmpty()) {
      await();
    }
    if (closed) {
      return null;
    }
    printing = true;
    if (file == null || !full.isEmpty()) {
      return full.remove();
    }
    ByteBuffer block = block().limit((int) Math.min(BLOCK_BYTES, fileWritten - fileRead));
    if (file.read(block, fileRead) <= 0) {
      throw new IOException("the temporary file was truncated");
    }
    fileRead += block.position();
    return block.flip();
  }

  private synchronized void printed(ByteBuffer block) {
    free.push(block);
    printing = false;
    notifyAll();
  }

  private synchronized void failed(IOException error) {
    outputError = error;
    notifyAll();
  }

  private final class Printer implements Runnable {
    @Override
    @SuppressWarnings("ByteBufferBackingArray") // block() has allocated them all
    public void run() {
      try {
        for (ByteBuffer block = take(); block != null; block = take()) {
          output.part(block.array(), block.limit());
          printed(block);
        }
      } catch (IOException e) {
        failed(e);
      } catch (RuntimeException | OutOfMemoryError e) {
        failed(new IOException(e));
      }
    }
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    notifyAll();
    if (file != null) {
      file.close();
    }
  }
}
