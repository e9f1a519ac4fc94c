package org.rale.pg;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.Consumer;

/** The agent's log: one line for each message. Any thread may write to it. */
record Log(PrintStream out, String node) implements Consumer<String> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS", Locale.ROOT);

  @Override
  public void accept(String message) {
    StringBuilder line = new StringBuilder(TIME.format(LocalDateTime.now(ZoneId.systemDefault())));
    line.append(' ').append(node).append(": ");
    for (char each : message.strip().toCharArray()) {
      line.append(Character.isISOControl(each) ? ' ' : each);
    }
    // A single write, because hooks and jobs share the stream.
    out.writeBytes(line.append('\n').toString().getBytes(StandardCharsets.UTF_8));
  }
}
