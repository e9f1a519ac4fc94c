package org.rale.agentkeys;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What this site knows of the other: the value of {@link Key#OTHER_SITE}.
 *
 * @param state the one with the highest number that the pairing or any answer has shown
 * @param servers their addresses by name; at most {@link #MAX_SERVERS}
 */
public record OtherSite(SiteState state, Map<String, Address> servers) {

  public static final OtherSite NONE = new OtherSite(SiteState.NONE, Map.of());

  /** Each agent keeps a connection to each of them. */
  public static final int MAX_SERVERS = 32;

  public OtherSite {
    TreeMap<String, Address> sorted = new TreeMap<>(servers);
    while (sorted.size() > MAX_SERVERS) {
      sorted.pollLastEntry();
    }
    servers = Collections.unmodifiableSortedMap(sorted);
  }

  /** Reverses {@link #encode}; returns {@link #NONE} for an empty text. */
  public static OtherSite parse(String value) {
    if (value.isEmpty()) {
      return NONE;
    }
    Map<String, String> fields = Text.fields(value);
    return new OtherSite(SiteState.parse(fields), parseServers(fields.getOrDefault("servers", "")));
  }

  public String encode() {
    return "version=1 " + state.encode() + " servers=" + encodeServers(servers);
  }

  /** Reverses {@link #encodeServers}, and leaves out malformed entries. */
  public static Map<String, Address> parseServers(String list) {
    Map<String, Address> servers = new TreeMap<>();
    for (String entry : list.split(",")) {
      String[] parts = entry.split("/", 2);
      Address address = parts.length == 2 ? Address.parse(parts[1]) : null;
      if (address != null && Text.isName(parts[0])) {
        servers.put(parts[0], address);
      }
    }
    return servers;
  }

  /** Returns a word such as {@code pg1/10.0.0.1:5432,pg2/10.0.0.2:5432}. */
  public static String encodeServers(Map<String, Address> servers) {
    return new TreeMap<>(servers)
        .entrySet().stream()
            .map(each -> each.getKey() + "/" + each.getValue())
            .collect(Collectors.joining(","));
  }

  /** Takes a state that has a higher number. A late answer must not replace a newer one. */
  public OtherSite raisedTo(SiteState shown) {
    return shown.number() > state.number() ? new OtherSite(shown, servers) : this;
  }

  public OtherSite withServers(Map<String, Address> next) {
    return new OtherSite(state, next);
  }

  public boolean has(Address address) {
    return servers.containsValue(address);
  }
}
