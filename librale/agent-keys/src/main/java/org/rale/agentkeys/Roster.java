package org.rale.agentkeys;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The servers of a cluster, as an agent keeps them on its own disk. A restored store may not know
 * them all, and an empty one knows none.
 *
 * @param system PostgreSQL's system identifier; empty if the agent has not been in a cluster
 * @param servers their addresses by name
 */
public record Roster(String system, Map<String, Address> servers) {
  public static final Roster NONE = new Roster("", Map.of());

  private static final String VERSION = "1";

  public Roster {
    servers = Collections.unmodifiableSortedMap(new TreeMap<>(servers));
  }

  /** Reverses {@link #encode}; returns {@link #NONE} for any other text. */
  public static Roster parse(String text) {
    String[] words = text.strip().split("\\s+");
    if (words.length < 2 || !words[0].equals(VERSION)) {
      return NONE;
    }
    Map<String, Address> servers = new TreeMap<>();
    for (int index = 2; index + 1 < words.length; index += 2) {
      Address address = Address.parse(words[index + 1]);
      if (Text.isName(words[index]) && address != null) {
        servers.put(words[index], address);
      }
    }
    return new Roster(words[1], servers);
  }

  /** Returns a line with the version and the system, and a line for each server. */
  public String encode() {
    StringBuilder text = new StringBuilder(VERSION + " " + system + "\n");
    for (Map.Entry<String, Address> server : servers.entrySet()) {
      text.append(server.getKey()).append(' ').append(server.getValue()).append('\n');
    }
    return text.toString();
  }

  /** Returns the roster according to the store. One that may be out of date only adds servers. */
  public Roster updatedBy(ClusterState state) {
    if (!state.has(Key.SYSTEM)) {
      return this;
    }
    String current = state.get(Key.SYSTEM).value();
    Map<String, Address> all =
        new TreeMap<>(state.isRestored() && current.equals(system) ? servers : Map.of());
    for (KnownServer server : state.servers()) {
      if (server.address() != null) {
        all.put(server.name(), server.address());
      }
    }
    return new Roster(current, all);
  }
}
