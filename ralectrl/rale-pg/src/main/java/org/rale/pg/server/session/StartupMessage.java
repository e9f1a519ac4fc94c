package org.rale.pg.server.session;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;

/**
 * The first message of a connection. pgjdbc puts Java's time zone into it, and has no option for
 * another. PostgreSQL rejects the login if it does not know that zone's name.
 */
final class StartupMessage {
  /** The length and the protocol version. */
  private static final int HEADER_BYTES = 8;

  private static final int MAJOR_VERSION = 3;

  private StartupMessage() {}

  /** Replaces the time zone. Any other message, such as a request to cancel, is left as it is. */
  static ByteBuffer withFixedTimeZone(ByteBuffer written) {
    ByteBuffer message = written.slice();
    if (message.remaining() <= HEADER_BYTES
        || message.getInt(0) != message.remaining()
        || message.getShort(Integer.BYTES) != MAJOR_VERSION) {
      return written;
    }
    String[] words = ISO_8859_1.decode(message.position(HEADER_BYTES)).toString().split("\0", -1);
    for (int name = 0; name + 1 < words.length; name += 2) {
      if (words[name].equals("TimeZone")) {
        words[name + 1] = SessionSettings.TIME_ZONE;
      }
    }
    byte[] parameters = String.join("\0", words).getBytes(ISO_8859_1);
    int length = HEADER_BYTES + parameters.length;
    return ByteBuffer.allocate(length)
        .putInt(length)
        .putInt(message.getInt(Integer.BYTES))
        .put(parameters)
        .flip();
  }
}
