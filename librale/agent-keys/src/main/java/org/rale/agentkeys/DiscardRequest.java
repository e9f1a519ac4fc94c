package org.rale.agentkeys;

import java.util.List;
import java.util.Map;

/**
 * An administrator's request to put the shared rules back where their block in pg_hba.conf was
 * edited or removed. It lies beside the {@link SharedConfiguration}, on the lease of the waiting
 * command, so that it can't discard a later edit.
 *
 * @param revision that of its key; 0 if there is none
 * @param onlyEquivalent whether it concerns only files that have the shared rules anyway
 */
public record DiscardRequest(long revision, List<String> servers, boolean onlyEquivalent) {
  /** The key below {@code pg-config/CLUSTER/}. */
  public static final String PATH = "discard-edits";

  public DiscardRequest {
    servers = List.copyOf(servers);
  }

  public String encode() {
    return "version=1 servers=%s edits=%s"
        .formatted(String.join(",", servers), onlyEquivalent ? "equivalent" : "all");
  }

  /** A value that is malformed, or of a later version, names no server. */
  public static DiscardRequest parse(StoredValue entry) {
    Map<String, String> fields = Text.fields(entry.value());
    return new DiscardRequest(
        entry.revision(),
        "1".equals(fields.get("version"))
            ? List.of(fields.getOrDefault("servers", "").split(",", -1))
            : List.of(),
        !"all".equals(fields.get("edits")));
  }
}
