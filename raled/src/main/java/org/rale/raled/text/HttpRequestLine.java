package org.rale.raled.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.protocol.ParsedLine;

/**
 * Recognizes a connection that begins as an HTTP request. Any web page can make a browser send one
 * to this port, with commands as the lines of its body.
 */
final class HttpRequestLine {
  private static final Pattern LINE =
      Pattern.compile("[^ {]++ ([^ ])[^ ]*+ HTTP/[0-9]\\.[0-9](\r?)", Pattern.DOTALL);
  private static final String VERSION = " HTTP/1.1\r";
  private static final String BODY = "ERROR: this port does not speak HTTP; use http_port";

  /** In HTTP, so that the client can show it. Like every reply, it gets a line feed. */
  static final String REFUSAL =
      "HTTP/1.1 400 Bad Request\r\n"
          + "Content-Type: text/plain\r\n"
          + "Connection: close\r\n"
          + "Content-Length: "
          + (BODY.length() + 1)
          + "\r\n\r\n"
          + BODY;

  private HttpRequestLine() {}

  /**
   * Whether the line is that of an HTTP request. {@code PUT protocol HTTP/1.1} is a command, too.
   * It counts as HTTP only in the form that browsers send: with a path and a carriage return.
   *
   * @param length without the line feed
   * @param parsed the line as a command
   */
  static boolean matches(byte[] bytes, int start, int length, ParsedLine parsed) {
    int tail = Math.min(length, VERSION.length());
    if (!new String(bytes, start + length - tail, tail, ISO_8859_1).contains(" HTTP/")) {
      return false;
    }
    Matcher line = LINE.matcher(new String(bytes, start, length, ISO_8859_1));
    return line.matches()
        && (parsed instanceof ParsedLine.Rejected
            || (line.group(1).equals("/") && !line.group(2).isEmpty()));
  }
}
