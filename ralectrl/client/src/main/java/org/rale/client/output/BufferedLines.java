package org.rale.client.output;

import java.io.IOException;

/** Writes lines in large blocks, because there may be many. */
public final class BufferedLines {
  private static final int BLOCK_CHARS = 32_000;

  private final Output output;
  private final StringBuilder waiting = new StringBuilder();
  private boolean empty = true;

  public BufferedLines(Output output) {
    this.output = output;
  }

  public void add(String line) throws IOException {
    if (!empty) {
      waiting.append('\n');
    }
    waiting.append(line);
    empty = false;
    if (waiting.length() >= BLOCK_CHARS) {
      flush();
    }
  }

  public void flush() throws IOException {
    if (!empty) {
      output.line(waiting.toString());
      waiting.setLength(0);
      empty = true;
    }
  }
}
