package org.rale.agentkeys;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * What an agent keeps of its cluster on its own disk. A restored store may not know it all, and an
 * empty one knows nothing.
 *
 * @param system PostgreSQL's system identifier; empty if the agent has not been in a cluster
 * @param servers their addresses by name
 */
public record Roster(String system, Map<String, Address> servers, SharedSettings settings) {
  public static final Roster NONE = new Roster("", Map.of());

  /** No server has this name, so release 0.9 skips the line. */
  private static final String SETTINGS = ":settings";

  private static final String VERSION = "1";

  public Roster {
    servers = Collections.unmodifiableSortedMap(new TreeMap<>(servers));
  }

  public Roster(String system, Map<String, Address> servers) {
    this(system, servers, SharedSettings.NONE);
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
    return new Roster(words[1], servers, settingsIn(text, SETTINGS));
  }

  /** Returns a line for the roster's file; empty if there are no settings. */
  public static String line(String label, SharedSettings settings) {
    return settings.entries().isEmpty()
        ? ""
        : label + " " + settings.encode().replace(' ', ';') + "\n";
  }

  /** Reverses {@link #line}; returns {@link SharedSettings#NONE} if the text has no such line. */
  public static SharedSettings settingsIn(String text, String label) {
    return text.lines()
        .filter(line -> line.startsWith(label + " "))
        .findFirst()
        .map(line -> SharedSettings.parse(line.substring(label.length()).replace(';', ' ').strip()))
        .orElse(SharedSettings.NONE);
  }

  /** Returns a line with the version and the system, a line for each server, and the settings. */
  public String encode() {
    StringBuilder text = new StringBuilder(VERSION + " " + system + "\n");
    for (Map.Entry<String, Address> server : servers.entrySet()) {
      text.append(server.getKey()).append(' ').append(server.getValue()).append('\n');
    }
    return text + line(SETTINGS, settings);
  }

  /**
   * Returns the roster according to the store. A restored store can add servers, but not remove
   * them. Of two changes to a setting, the later one counts. The settings of another database's
   * cluster are dropped.
   */
  public Roster updatedBy(ClusterState state) {
    SharedSettings stored =
        Objects.requireNonNullElse(SharedSettings.of(state), SharedSettings.NONE);
    if (!state.has(Key.SYSTEM)) {
      return new Roster(system, servers, settings.merge(stored));
    }
    String current = state.get(Key.SYSTEM).value();
    Map<String, Address> all =
        new TreeMap<>(state.isRestored() && current.equals(system) ? servers : Map.of());
    for (KnownServer server : state.servers()) {
      if (server.address() != null) {
        all.put(server.name(), server.address());
      }
    }
    return new Roster(current, all, current.equals(system) ? settings.merge(stored) : stored);
  }
}
