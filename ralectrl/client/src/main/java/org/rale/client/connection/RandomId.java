package org.rale.client.connection;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;

/** A client id: 128 random bits, which no other client has. */
record RandomId(long high, long low) {

  /**
   * Reads random bytes from the kernel if it offers them as a file. SecureRandom is only the
   * fallback, because loading its security providers takes longer than the whole request.
   */
  static RandomId next() {
    byte[] bytes = new byte[16];
    try (InputStream random = Files.newInputStream(Path.of("/dev/urandom"))) {
      if (random.readNBytes(bytes, 0, bytes.length) < bytes.length) {
        new SecureRandom().nextBytes(bytes);
      }
    } catch (IOException _) {
      new SecureRandom().nextBytes(bytes);
    }
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    RandomId id = new RandomId(buffer.getLong(), buffer.getLong());
    // An id of 0 would mean that there is no client id.
    return id.high == 0 && id.low == 0 ? new RandomId(0, 1) : id;
  }
}
