package org.rale.client.output;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.rale.bytes.Bytes;
import org.rale.protocol.JsonLine;

/**
 * Writes to standard output and standard error.
 *
 * <p>Text is always UTF-8, whatever the locale says, and values are written byte for byte. So this
 * class does not use PrintStream, which would also hide errors such as a full disk.
 */
public final class Output {

  /** The format of results and failures. */
  public enum Format {
    TEXT,
    JSON
  }

  private final OutputStream out;
  private final OutputStream err;
  private final Format format;

  public Output(OutputStream out, OutputStream err, Format format) {
    this.out = out;
    this.err = err;
    this.format = format;
  }

  /** Returns an output for the result of a command whose standard output carries data. */
  public Output toStandardError() {
    return new Output(err, err, format);
  }

  public boolean isJson() {
    return format == Format.JSON;
  }

  /** Writes one line of a result, or several with newlines between them. */
  public void line(String text) throws IOException {
    out.write((text + "\n").getBytes(StandardCharsets.UTF_8));
    out.flush();
  }

  /** Writes a value as it is. */
  public void value(Bytes value, boolean newline) throws IOException {
    // A single write, so that a reader that stops early may get a part of the value, but never the
    // newline alone.
    byte[] bytes = new byte[value.length() + (newline ? 1 : 0)];
    value.copyTo(bytes, 0);
    if (newline) {
      bytes[value.length()] = '\n';
    }
    out.write(bytes);
    out.flush();
  }

  /** Writes part of a long result. */
  public void part(byte[] bytes, int length) throws IOException {
    out.write(bytes, 0, length);
    out.flush();
  }

  public void warning(String text) throws IOException {
    writeError("ralectrl: warning: " + printable(text) + "\n");
  }

  /** Writes a note about something that worked, but may not be what the user meant. */
  public void note(String text) throws IOException {
    writeError("ralectrl: note: " + printable(text) + "\n");
  }

  public void hint(String text) throws IOException {
    writeError("ralectrl: hint: " + printable(text) + "\n");
  }

  /**
   * Shows text on the terminal's last line, replacing the previous progress text. An empty text
   * clears the line.
   */
  public void progress(String text) throws IOException {
    writeError("\r\033[K" + text);
  }

  /** Writes a failure in the chosen format, in a single write. */
  public void failure(Failure failure) throws IOException {
    writeError(format == Format.JSON ? json(failure) : text(failure));
  }

  private void writeError(String text) throws IOException {
    err.write(text.getBytes(StandardCharsets.UTF_8));
    err.flush();
  }

  private static String text(Failure failure) {
    StringBuilder text = new StringBuilder(160);
    text.append("ralectrl: error: ").append(printable(failure.text())).append('\n');
    for (String detail : failure.details()) {
      text.append("ralectrl: detail: ").append(printable(detail)).append('\n');
    }
    String hint = failure.hint();
    if (hint != null) {
      text.append("ralectrl: hint: ").append(printable(hint)).append('\n');
    }
    return text.toString();
  }

  /** Returns the failure as JSON: the server's reply if there is one, otherwise the same fields. */
  private static String json(Failure failure) {
    String reply = failure.json();
    if (reply != null) {
      return reply + "\n";
    }
    JsonLine json = JsonLine.object().field("status", "error");
    json.field("code", failure.code().toString()).field("message", failure.text());
    if (!failure.details().isEmpty()) {
      json.field("detail", String.join("; ", failure.details()));
    }
    String hint = failure.hint();
    if (hint != null) {
      json.field("hint", hint);
    }
    return json.end() + "\n";
  }

  /**
   * Replaces control characters by \xNN. A message may quote a key, and the key may contain escape
   * sequences that a terminal would interpret.
   */
  public static String printable(String text) {
    StringBuilder printable = new StringBuilder(text.length());
    for (int index = 0; index < text.length(); index++) {
      char each = text.charAt(index);
      if (Character.isISOControl(each)) {
        printable.append(String.format("\\x%02x", (int) each));
      } else {
        printable.append(each);
      }
    }
    return printable.toString();
  }
}
