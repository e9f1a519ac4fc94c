package org.rale.agentkeys;

import java.util.List;
import java.util.Locale;

/** Sentences and quantities, as the status page and {@code rale-pg list} write them. */
public final class Phrases {
  private static final String[] BYTE_UNITS = {"kB", "MB", "GB", "TB", "PB", "EB"};

  /** The programs and settings whose names look like ordinary words. */
  private static final List<String> TERMS =
      List.of("raled", "ralectrl", "fsync", "ttl", "pgbouncers");

  private Phrases() {}

  public static String sentence(String words) {
    return sentence(words, List.of());
  }

  /**
   * Ends a program's message with a full stop, and capitalises it if it begins with an ordinary
   * word.
   *
   * @param names of servers, which keep their spelling even if they look like words
   */
  public static String sentence(String words, List<String> names) {
    if (words.isEmpty()) {
      return "";
    }
    String first = words.split("[ :,;']", 2)[0];
    String begun =
        !first.matches("[a-z]+") || names.contains(first) || TERMS.contains(first)
            ? words
            : words.substring(0, 1).toUpperCase(Locale.ROOT) + words.substring(1);
    return begun.endsWith(".") || begun.endsWith("…") ? begun : begun + ".";
  }

  /** Returns a size such as {@code 1.2 MB}, with units of 1,024 as PostgreSQL has them. */
  public static String bytes(long bytes) {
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

  /** Returns a duration such as {@code 3 h 12 min}, in the two largest units. */
  public static String duration(long ms) {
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
