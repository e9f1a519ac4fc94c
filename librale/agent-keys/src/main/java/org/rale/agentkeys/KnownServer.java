package org.rale.agentkeys;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A server that belongs to the cluster, whether its agent runs or not: the key {@code server/NAME}.
 *
 * @param zone see {@link Traits#zone}
 * @param acknowledged the end of the WAL that the server is known to have acknowledged when it was
 *     last the primary; {@link Position#ZERO} if none. It is the end of a record
 */
public record KnownServer(
    String name, @Nullable Address address, String zone, Position acknowledged, Sorting sorting) {

  /** Creates a record that the server's agent has yet to complete. */
  public KnownServer(String name, @Nullable Address address, String zone, Position acknowledged) {
    this(name, address, zone, acknowledged, Sorting.UNKNOWN);
  }

  static KnownServer parse(String name, String value) {
    Map<String, String> fields = Text.fields(value);
    return new KnownServer(
        name,
        Address.parse(fields.getOrDefault("conn", "")),
        Traits.parse(fields).zone(),
        Position.of(fields.getOrDefault("tl", ""), fields.getOrDefault("acknowledged", "")),
        Text.constant(fields.getOrDefault("sorting", ""), Sorting.UNKNOWN));
  }

  /** Returns the value for the store. */
  public String encode() {
    return "conn="
        + address
        + " tl="
        + acknowledged.timeline()
        + " acknowledged="
        + acknowledged.lsn()
        + (zone.isEmpty() ? "" : " zone=" + zone)
        + (sorting == Sorting.UNKNOWN ? "" : " sorting=" + Text.word(sorting));
  }
}
