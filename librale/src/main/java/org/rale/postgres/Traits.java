package org.rale.postgres;

import java.util.Map;

/**
 * The settings of a server that the other agents need to know.
 *
 * @param zone its failure domain; empty if it has none
 * @param priority the higher one is preferred among equally safe candidates
 * @param httpPort its agent's port for health checks; 0 if there is none
 */
public record Traits(String zone, long priority, long httpPort) {
  public static final Traits DEFAULT = new Traits("", 1, 0);

  static Traits parse(Map<String, String> fields) {
    String zone = fields.getOrDefault("zone", "");
    return new Traits(
        Text.isName(zone) ? zone : "",
        Math.max(DEFAULT.priority, Text.number(fields.getOrDefault("priority", ""))),
        Math.max(0, Text.number(fields.getOrDefault("http", ""))));
  }

  /** Returns the fields for a {@link Member}, each after a blank. */
  String encode() {
    return (zone.isEmpty() ? "" : " zone=" + zone)
        + (priority == DEFAULT.priority ? "" : " priority=" + priority)
        + (httpPort == 0 ? "" : " http=" + httpPort);
  }

  /** Returns whether both servers have a zone, and not the same one. */
  public boolean isApartFrom(Traits other) {
    return !zone.isEmpty() && !other.zone.isEmpty() && !zone.equals(other.zone);
  }
}
