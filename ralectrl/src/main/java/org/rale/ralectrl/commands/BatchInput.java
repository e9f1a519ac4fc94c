package org.rale.ralectrl.commands;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.protocol.Form;
import org.rale.protocol.ParsedLine;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Response.Failed;

/** Parses a script's requests. It never waits for more than one line, so a script can converse. */
final class BatchInput {
  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  /** The server applies its own max_value_size. */
  private final CommandParser parser = new CommandParser(Limits.MAX_VALUE_BYTES);

  private final InputStream input;
  private long number;

  /** Whether the rest of a refused line is still unread. It may have no end. */
  private boolean withinLongLine;

  BatchInput(InputStream input) {
    this.input = new BufferedInputStream(input);
  }

  /** Returns the number of the latest line, from 1. */
  long number() {
    return number;
  }

  /** Returns the next line, or null at the end. A blank line is answered with an empty one. */
  @Nullable ParsedLine next() throws IOException {
    byte[] line = read();
    if (line == null) {
      return null;
    }
    number++;
    if (line.length > Limits.MAX_LINE_BYTES) {
      ParsedLine.Rejected refusal = CommandParser.tooLong(line, 0, line.length);
      return new ParsedLine.Rejected(
          Failed.of(ErrorCode.LINE_TOO_LONG, refusal.failure().message()), refusal.form());
    }
    if (number == 1 && isUtf16(line)) {
      return new ParsedLine.Rejected(
          Failed.of(ErrorCode.BAD_REQUEST, "the input is in UTF-16", "save it as UTF-8"),
          new Form.Text(null));
    }
    int mark = BYTE_ORDER_MARK.length;
    boolean marked =
        number == 1
            && line.length >= mark
            && Arrays.equals(line, 0, mark, BYTE_ORDER_MARK, 0, mark);
    int start = marked ? mark : 0;
    return isBlank(line, start)
        ? new ParsedLine.Answered("", new Form.Text(null))
        : parser.parse(line, start, line.length - start);
  }

  /** Returns a line without its LF. Of a line that is too long, it keeps one byte too many. */
  private byte @Nullable [] read() throws IOException {
    while (withinLongLine) {
      int skipped = input.read();
      withinLongLine = skipped >= 0 && skipped != '\n';
    }
    int next = input.read();
    if (next < 0) {
      return null;
    }
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (; next >= 0 && next != '\n'; next = input.read()) {
      line.write(next);
      if (line.size() > Limits.MAX_LINE_BYTES) {
        withinLongLine = true;
        break;
      }
    }
    return line.toByteArray();
  }

  /** Recognizes its byte order mark, in either order. */
  private static boolean isUtf16(byte[] line) {
    int start = line.length < 2 ? 0 : (line[0] & 0xff) << 8 | (line[1] & 0xff);
    return start == 0xfeff || start == 0xfffe;
  }

  private static boolean isBlank(byte[] line, int start) {
    for (int at = start; at < line.length; at++) {
      if (line[at] != ' ' && line[at] != '\t' && line[at] != '\r') {
        return false;
      }
    }
    return true;
  }
}
