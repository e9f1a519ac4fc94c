package org.rale.pg.config;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.ralectrl.output.Failure;

/**
 * The bounds of the replication slots that rale-pg keeps.
 *
 * @param bytes how much WAL a slot may retain; 0 if no slots are kept
 * @param timeoutMs how long a slot outlasts the absence of its server
 */
public record SlotLimits(long bytes, long timeoutMs) {
  private static final Pattern AMOUNT = Pattern.compile("(\\d{1,15}) ?([A-Za-z]*)");

  /** Without a unit, a size is in megabytes, like max_slot_wal_keep_size. */
  private static final Map<String, Long> BYTES =
      Map.of("B", 1L, "kB", 1L << 10, "MB", 1L << 20, "", 1L << 20, "GB", 1L << 30, "TB", 1L << 40);

  private static final Map<String, Long> SECONDS =
      Map.of("", 1L, "s", 1L, "min", 60L, "h", 3600L, "d", 86_400L);

  static SlotLimits of(SettingsFile file) throws Failure {
    long bytes = amount(file.text("slot_size"), BYTES, 1000L << 40);
    if (bytes < 0) {
      throw file.wrong("slot_size", "is 0, or a size such as 512MB or 1GB, up to 1000TB");
    }
    long seconds = amount(file.text("slot_timeout"), SECONDS, 365 * 86_400L);
    if (seconds < 1) {
      throw file.wrong("slot_timeout", "is a time such as 90s, 30min or 2h, from 1s to 365d");
    }
    return new SlotLimits(bytes, seconds * 1000);
  }

  /** Returns -1 if the text is malformed, or the amount too large. */
  private static long amount(String text, Map<String, Long> units, long most) {
    Matcher matcher = AMOUNT.matcher(text);
    Long unit = matcher.matches() ? units.get(matcher.group(2)) : null;
    if (unit == null) {
      return -1;
    }
    long count = Long.parseLong(matcher.group(1));
    return count > most / unit ? -1 : count * unit;
  }

  public boolean enabled() {
    return bytes > 0;
  }
}
