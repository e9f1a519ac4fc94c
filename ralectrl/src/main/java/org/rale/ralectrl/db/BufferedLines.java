package org.rale.ralectrl.db;

import java.io.IOException;
import org.rale.client.output.Output;

/** Writes lines in large blocks, because there may be many. */
final class BufferedLines {
  private static final int BLOCK_CHARS = 32_000;

  private final Output output;
  private final StringBuilder waiting = new StringBuilder();
  private boolean empty = true;

  BufferedLines(Output output) {
    this.output = output;
  }

  void add(String line) throws IOException {
    if (!empty) {
      waiting.append('\n');
    }
    waiting.append(line);
    empty = false;
    if (waiting.length() >= BLOCK_CHARS) {
      flush();
    }
  }

  void flush() throws IOException {
    if (!empty) {
      output.line(waiting.toString());
      waiting.setLength(0);
      empty = true;
    }
  }
}
