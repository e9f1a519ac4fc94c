package org.rale.process.bench;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.locks.LockSupport;
import org.rale.process.Client;

/** Sends many PUTs over one connection, with a bounded number in flight. */
final class BulkWriter {
  private static final int OUTSTANDING = 512;

  private static final long PAUSE_NANOS = 100_000;

  private final byte[] value;
  private final int perSecond;

  /** Writes as fast as the node allows. */
  BulkWriter(int valueBytes) {
    this(valueBytes, Integer.MAX_VALUE);
  }

  /** Writes at a steady rate, if the node keeps up. */
  BulkWriter(int valueBytes, int perSecond) {
    this.perSecond = perSecond;
    value = " ".concat("x".repeat(valueBytes)).concat("\n").getBytes(StandardCharsets.US_ASCII);
  }

  static String key(int number) {
    return String.format(java.util.Locale.ROOT, "key%08d", number);
  }

  /**
   * Puts the keys in a range of numbers, and fails if one is refused. Returns the longest time
   * without a reply, in milliseconds.
   */
  double put(Client client, int from, int to) throws IOException {
    int sent = from;
    long start = System.nanoTime();
    long last = start;
    long longest = 0;
    for (int answered = from; answered < to; answered++) {
      int room = Math.min(to - sent, OUTSTANDING - (sent - answered));
      int more = Math.min(room, due(start) - (sent - from));
      while (more <= 0 && sent == answered) {
        LockSupport.parkNanos(PAUSE_NANOS);
        more = Math.min(room, due(start) - (sent - from));
        last = System.nanoTime();
      }
      if (more >= OUTSTANDING / 4 || sent == answered) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(more * (value.length + 16));
        for (int end = sent + more; sent < end; sent++) {
          out.writeBytes(("PUT " + key(sent)).getBytes(StandardCharsets.US_ASCII));
          out.writeBytes(value);
        }
        client.sendRaw(out.toByteArray());
      }
      String reply = client.reply();
      if (!reply.startsWith("OK: ")) {
        throw new IOException(key(answered) + ": " + reply);
      }
      long now = System.nanoTime();
      longest = Math.max(longest, now - last);
      last = now;
    }
    return longest / 1e6;
  }

  /** The number of requests that are due by now. */
  private int due(long start) {
    return (int) (1 + (System.nanoTime() - start) / 1e9 * perSecond);
  }
}
