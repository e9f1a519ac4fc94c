package org.rale.client.connection;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.OptionalInt;
import org.rale.bytes.MalformedException;
import org.rale.protocol.ReplyParser;
import org.rale.protocol.RequestWriter;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/** Converts requests to lines of JSON, and lines of JSON to replies. */
final class Protocol {
  /**
   * The server gets a tenth less time than the client waits, so that its reply arrives before the
   * client gives up.
   */
  private static final int MARGIN_DIVISOR = 10;

  private static final int MIN_MARGIN_MS = 20;
  private static final int MAX_MARGIN_MS = 500;
  private static final int MAX_TIMEOUT_MS = 3_600_000;
  private static final int MAX_SHOWN_BYTES = 40;
  private static final String RESERVE_ID = "\"id\":\"reserve\"";

  private Protocol() {}

  /** Returns the requests behind a line that claims the reserve. */
  static byte[] withReserve(byte[] requests) {
    byte[] claim =
        ("{\"command\":\"RESERVE\"," + RESERVE_ID + "}\n").getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(claim.length + requests.length).put(claim).put(requests).array();
  }

  /** Returns whether the line answers that claim. BESIDE-0.9: the answer may be a refusal. */
  static boolean answersReserve(byte[] line) {
    return new String(line, StandardCharsets.UTF_8).contains(RESERVE_ID);
  }

  /**
   * Returns the request as one line, with its line end.
   *
   * @param leftMs how long the client waits for the reply, in milliseconds
   */
  static byte[] write(Request request, long leftMs) {
    return withLineEnd(RequestWriter.toJson(request, OptionalInt.of(timeoutMs(leftMs))));
  }

  /** Returns a request for which the server may take exactly this time. */
  static byte[] writeAllowing(Request request, Duration time) {
    int ms = Math.clamp(time.toMillis(), 1, MAX_TIMEOUT_MS);
    return withLineEnd(RequestWriter.toJson(request, OptionalInt.of(ms)));
  }

  private static byte[] withLineEnd(byte[] line) {
    byte[] withLineEnd = Arrays.copyOf(line, line.length + 1);
    withLineEnd[line.length] = '\n';
    return withLineEnd;
  }

  /** Returns a request about users as one line, with its line end. */
  static byte[] write(AccessRequest request, long leftMs) {
    return withLineEnd(RequestWriter.toJson(request, OptionalInt.of(timeoutMs(leftMs))));
  }

  private static int timeoutMs(long leftMs) {
    long margin = Math.clamp(leftMs / MARGIN_DIVISOR, MIN_MARGIN_MS, MAX_MARGIN_MS);
    return Math.clamp(leftMs - margin, 1, MAX_TIMEOUT_MS);
  }

  /**
   * Parses the reply to the request.
   *
   * @throws IOException if the reply is malformed
   */
  static ServerReply read(Request request, byte[] line) throws IOException {
    try {
      Response response = new ReplyParser().parse(request, line);
      // A piece of a backup is long, and in ASCII, which this charset copies without a search.
      Charset charset =
          response instanceof Response.BackupPart
              ? StandardCharsets.ISO_8859_1
              : StandardCharsets.UTF_8;
      return new ServerReply(response, new String(line, charset));
    } catch (MalformedException e) {
      throw malformed(line, e);
    }
  }

  /**
   * Parses the reply to a request about users.
   *
   * @throws IOException if the reply is malformed
   */
  static AccessResponse read(AccessRequest request, byte[] line) throws IOException {
    try {
      return new ReplyParser().parse(request, line);
    } catch (MalformedException e) {
      throw malformed(line, e);
    }
  }

  /** Thrown for the reply of an HTTP server, which can't have carried out the request. */
  static final class HttpReplyException extends IOException {
    HttpReplyException(MalformedException cause) {
      super("this port speaks HTTP, not RALE's protocol", cause);
    }
  }

  private static IOException malformed(byte[] line, MalformedException cause) {
    String start =
        new String(line, 0, Math.min(line.length, MAX_SHOWN_BYTES), StandardCharsets.UTF_8).strip();
    if (start.startsWith("HTTP/")) {
      return new HttpReplyException(cause);
    }
    return new IOException(
        "could not parse the reply: "
            + (start.startsWith("{")
                ? cause.getMessage()
                : "\"" + start + "\" is not RALE's protocol"),
        cause);
  }

  /** Returns the field {@code last_applied} of a STATUS reply; 0 if it is missing. */
  static long lastApplied(Response response) {
    return response instanceof Response.StatusReport status ? status.number("last_applied") : 0;
  }
}
