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
 * @param replaces the number of this site, if a running primary of the other site has said in that
 *     state that it replaces this one (P-20); otherwise 0
 */
public record OtherSite(SiteState state, Map<String, Address> servers, long replaces) {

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

  /** Creates a site that is not known to replace this one. */
  public OtherSite(SiteState state, Map<String, Address> servers) {
    this(state, servers, 0);
  }

  /** Reverses {@link #encode}; returns {@link #NONE} for an empty text. */
  public static OtherSite parse(String value) {
    if (value.isEmpty()) {
      return NONE;
    }
    Map<String, String> fields = Text.fields(value);
    return new OtherSite(
        SiteState.parse(fields),
        parseServers(fields.getOrDefault("servers", "")),
        Math.max(0, Text.number(fields.getOrDefault("replaces", ""))));
  }

  public String encode() {
    return "version=1 "
        + state.encode()
        + " servers="
        + encodeServers(servers)
        + (replaces == 0 ? "" : " replaces=" + replaces);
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
    return new OtherSite(state, next, replaces);
  }

  /** Takes what a copy knows beyond this one, apart from its servers. */
  public OtherSite merge(OtherSite copy) {
    OtherSite raised = raisedTo(copy.state);
    return raised.state.equals(copy.state)
        ? raised.replacing(Math.max(raised.replaces, copy.replaces))
        : raised;
  }

  public OtherSite replacing(long number) {
    return new OtherSite(state, servers, number);
  }

  /** Returns whether the other site is known to have replaced this one in its present state. */
  public boolean hasReplaced(SiteState own) {
    return state.supersedes(own) && replaces == own.number();
  }

  public boolean has(Address address) {
    return servers.containsValue(address);
  }
}
