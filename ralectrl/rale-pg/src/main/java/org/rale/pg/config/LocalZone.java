package org.rale.pg.config;

import java.time.ZoneId;
import java.util.TimeZone;

/**
 * The time zone in which rale-pg shows and reads times: Java's default at the start of the process.
 * The first login to PostgreSQL replaces that default, so no other class may use it.
 */
public final class LocalZone {
  private static final TimeZone ORIGINAL = TimeZone.getDefault();

  private LocalZone() {}

  /** Returns the zone that TZ, the machine or the property user.timezone has set. */
  public static ZoneId get() {
    return ORIGINAL.toZoneId();
  }

  /** Changes Java's default zone, without changing the result of {@link #get}. */
  public static void replaceJavaDefault(String zone) {
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
  }
}
