package org.rale.pg.host;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/** The clock that the agent shares with the guard. It goes on while the machine is suspended. */
public final class Uptime {
  private static final byte[] BUFFER = new byte[64];
  private static @Nullable RandomAccessFile file;

  private Uptime() {}

  /** Returns the milliseconds since the machine was booted, in steps of 10. */
  public static synchronized long now() {
    try {
      if (file == null) {
        file = new RandomAccessFile("/proc/uptime", "r");
      }
      file.seek(0);
      int length = file.read(BUFFER);
      long hundredths = 0;
      for (int index = 0; index < length && BUFFER[index] != ' '; index++) {
        if (BUFFER[index] != '.') {
          hundredths = hundredths * 10 + (BUFFER[index] - '0');
        }
      }
      return hundredths * 10;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
