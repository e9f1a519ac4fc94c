package org.rale.raled.hooks;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Splits the output of a hook into lines for the log. It passes on at most {@value #MAX_LINES}
 * lines, and says at the end how many more there were.
 */
final class OutputLog {
  static final int MAX_LINES = 100;
  static final int MAX_LINE_BYTES = 1000;

  private final Consumer<String> lines;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private boolean hasPartialLine;
  private int logged;
  private long omitted;

  /**
   * @param lines receives each line, without its line end
   */
  OutputLog(Consumer<String> lines) {
    this.lines = lines;
  }

  void add(byte[] bytes, int length) {
    for (int i = 0; i < length; i++) {
      if (bytes[i] == '\n') {
        endLine();
      } else {
        hasPartialLine = true;
        if (line.size() < MAX_LINE_BYTES && logged < MAX_LINES) {
          line.write(bytes[i]);
        }
      }
    }
  }

  /** Called when no more output follows. */
  void end() {
    if (hasPartialLine) {
      endLine();
    }
    if (omitted > 0) {
      lines.accept("(" + omitted + " more lines)");
    }
  }

  private void endLine() {
    if (logged < MAX_LINES) {
      logged++;
      lines.accept(line.toString(StandardCharsets.UTF_8));
    } else {
      omitted++;
    }
    line.reset();
    hasPartialLine = false;
  }
}
