package org.rale.agentkeys;

import java.util.Map;

/**
 * What the other agents need to know of a server's settings, and of its agent.
 *
 * @param zone its failure domain; empty if it has none
 * @param priority the higher one is preferred among equally safe candidates
 * @param httpPort its agent's port for health checks; 0 if there is none
 * @param pauseToleranceMs the pause_tolerance in effect, whether set or derived; 0 if it is not
 *     known
 * @param release its agent's, such as 0.9.0; empty before that release
 * @param drillShift what a drill has added to its port, and so to the address that it reports
 */
public record Traits(
    String zone,
    long priority,
    long httpPort,
    long pauseToleranceMs,
    String release,
    int drillShift,
    ServeReads reads) {
  public static final Traits DEFAULT = new Traits("", 1, 0);

  /** The name in {@link Inventory#settings}, which lack it unless rale-pg.conf has a value. */
  public static final String PAUSE_TOLERANCE = "pause_tolerance";

  /** What release 0.9 reports, and puts in a site's token, if pause_tolerance is not set. */
  public static final String FORMER_DEFAULT_TOLERANCE = "300ms";

  /** Creates traits without a tolerance and a release. */
  public Traits(String zone, long priority, long httpPort) {
    this(zone, priority, httpPort, 0, "");
  }

  /** Creates the traits of a server outside a drill. */
  public Traits(String zone, long priority, long httpPort, long pauseToleranceMs, String release) {
    this(zone, priority, httpPort, pauseToleranceMs, release, 0, ServeReads.AUTO);
  }

  static Traits parse(Map<String, String> fields) {
    String zone = fields.getOrDefault("zone", "");
    String release = fields.getOrDefault("release", "");
    return new Traits(
        Text.isName(zone) ? zone : "",
        Math.max(DEFAULT.priority, Text.number(fields.getOrDefault("priority", ""))),
        Math.max(0, Text.number(fields.getOrDefault("http", ""))),
        Math.max(0, Text.number(fields.getOrDefault("tolerance", ""))),
        release.length() < 64 && Text.consistsOf(release, ".-") ? release : "",
        Site.parseDrillShift(fields),
        Text.constant(fields.getOrDefault("reads", ""), ServeReads.AUTO));
  }

  /** Returns the fields for a {@link AgentReport}, each after a blank. */
  String encode() {
    return (zone.isEmpty() ? "" : " zone=" + zone)
        + (priority == DEFAULT.priority ? "" : " priority=" + priority)
        + (httpPort == 0 ? "" : " http=" + httpPort)
        + (pauseToleranceMs == 0 ? "" : " tolerance=" + pauseToleranceMs)
        + (release.isEmpty() ? "" : " release=" + release)
        + (drillShift == 0 ? "" : " drill-shift=" + drillShift)
        + (reads == ServeReads.AUTO ? "" : " reads=" + Text.word(reads));
  }

  public Traits withDrillShift(int shift) {
    return new Traits(zone, priority, httpPort, pauseToleranceMs, release, shift, reads);
  }

  public Traits withReads(ServeReads value) {
    return new Traits(zone, priority, httpPort, pauseToleranceMs, release, drillShift, value);
  }

  public Traits withTolerance(long ms) {
    return new Traits(zone, priority, httpPort, ms, release, drillShift, reads);
  }

  /** Returns whether both servers have a zone, and not the same one. */
  public boolean isApartFrom(Traits other) {
    return !zone.isEmpty() && !other.zone.isEmpty() && !zone.equals(other.zone);
  }
}
