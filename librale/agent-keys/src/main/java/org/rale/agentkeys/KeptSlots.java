package org.rale.agentkeys;

import java.util.List;
import java.util.Map;

/**
 * The replication slots that a server reports, so that a standby knows without asking whether it
 * can stream through one.
 *
 * @param names the usable physical slots that the server keeps for the others
 * @param failover whether it has logical slots that standbys should synchronize
 * @param backlog whether its agent maintains the {@link ArchiveBacklog} as the primary. It is false
 *     until the slots are known
 */
public record KeptSlots(
    List<String> names, boolean failover, boolean backlog, ArchiveRetention retention) {
  public static final KeptSlots NONE = new KeptSlots(List.of(), false, false);

  public KeptSlots(List<String> names, boolean failover, boolean backlog) {
    this(names, failover, backlog, ArchiveRetention.UNKNOWN);
  }

  public KeptSlots with(ArchiveRetention retention) {
    return new KeptSlots(names, failover, backlog, retention);
  }

  static KeptSlots parse(Map<String, String> fields) {
    String names = fields.getOrDefault("slots", "");
    return new KeptSlots(
        names.isEmpty() ? List.of() : List.of(names.split(",")),
        "1".equals(fields.get("logical")),
        "1".equals(fields.get("backlog")),
        Text.constant(fields.getOrDefault("retains", ""), ArchiveRetention.UNKNOWN));
  }

  /** Returns the fields for a {@link AgentReport}, each after a blank. */
  String encode() {
    return (names.isEmpty() ? "" : " slots=" + String.join(",", names))
        + (failover ? " logical=1" : "")
        + (backlog ? " backlog=1" : "")
        + (retention == ArchiveRetention.UNKNOWN ? "" : " retains=" + Text.word(retention));
  }
}
