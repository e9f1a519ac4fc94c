package org.rale.protocol;

import org.rale.protocol.ParsedLine.Rejected;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Response.Failed;

/** Parses request lines. It never throws, whatever the line contains, and is thread-safe. */
public final class CommandParser {
  private final TextRequests text;
  private final JsonRequests json;

  /**
   * @param maxValueBytes the setting max_value_size, 1 to {@link Limits#MAX_VALUE_BYTES}
   */
  public CommandParser(int maxValueBytes) {
    Arguments arguments = new Arguments(maxValueBytes);
    this.text = new TextRequests(arguments);
    this.json = new JsonRequests(arguments);
  }

  public ParsedLine parse(byte[] line) {
    return parse(line, 0, line.length);
  }

  /**
   * Parses a line without its LF. A CR at the end is ignored. The result does not refer to the
   * array.
   */
  public ParsedLine parse(byte[] array, int offset, int length) {
    int end = offset + length;
    if (length > 0 && array[end - 1] == '\r') {
      end--;
    }
    return isJson(array, offset, end)
        ? json.parse(array, offset, end)
        : text.parse(array, offset, end);
  }

  /**
   * Returns the reply to a line that is longer than {@link Limits#MAX_LINE_BYTES}. Close the
   * connection after sending it.
   *
   * @param array has the beginning of the line, at least one byte
   */
  public static Rejected tooLong(byte[] array, int offset, int length) {
    Failed failure =
        Failed.of(
            ErrorCode.LINE_TOO_LONG,
            "the line has more than " + Limits.MAX_LINE_BYTES + " bytes",
            "closing the connection, because the start of the next request cannot be found");
    boolean isJson = isJson(array, offset, offset + length);
    return new Rejected(failure, isJson ? new Form.Json(null, null) : new Form.Text(null));
  }

  private static boolean isJson(byte[] array, int from, int to) {
    int at = from;
    while (at < to && (array[at] == ' ' || array[at] == '\t')) {
      at++;
    }
    return at < to && array[at] == '{';
  }
}
