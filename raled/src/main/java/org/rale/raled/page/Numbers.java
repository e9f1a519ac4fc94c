package org.rale.raled.page;

import java.util.Locale;

/** Formats numbers for the page. */
final class Numbers {
  private static final String[] BYTE_UNITS = {"kB", "MB", "GB", "TB", "PB", "EB"};

  private Numbers() {}

  /** Such as {@code 12,345}. */
  static String count(long count) {
    return String.format(Locale.ROOT, "%,d", count);
  }

  /** Such as {@code 1.2 MB}, with units of 1,024 as PostgreSQL has them. */
  static String bytes(long bytes) {
    if (bytes < 1024) {
      return bytes + " B";
    }
    double rest = bytes / 1024.0;
    int unit = 0;
    while (rest >= 1023.95) {
      rest /= 1024;
      unit++;
    }
    return String.format(Locale.ROOT, "%.1f %s", rest, BYTE_UNITS[unit]);
  }

  /** Such as {@code 0.4 ms}. */
  static String micros(long micros) {
    return String.format(Locale.ROOT, "%.1f ms", micros / 1000.0);
  }

  /** Such as {@code 3 h 12 min}: the two largest units. */
  static String duration(long ms) {
    long seconds = ms / 1000;
    long minutes = seconds / 60;
    long hours = minutes / 60;
    if (hours >= 48) {
      return hours / 24 + " d " + hours % 24 + " h";
    }
    if (hours > 0) {
      return hours + " h " + minutes % 60 + " min";
    }
    return minutes >= 10
        ? minutes + " min"
        : minutes > 0 ? minutes + " min " + seconds % 60 + " s" : seconds + " s";
  }
}
