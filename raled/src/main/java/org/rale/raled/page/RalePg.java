package org.rale.raled.page;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.raled.page.PostgresCluster.Agent;
import org.rale.raled.page.PostgresCluster.Server;

/** Reads rale-pg's keys below {@code pg/CLUSTER/}. */
final class RalePg {
  static final String ROOT = "pg/";

  /** The keys that are needed, and the directory with one for each server. */
  static final List<String> KEYS = List.of("primary", "system", "sync", "pause");

  static final String SERVERS = "node/";

  /** The length at which rale-pg truncates its message. */
  private static final int SAYS_CHARS = 300;

  /** rale-pg writes fewer. */
  private static final int MAX_FIELDS = 100;

  /** Names that need no quoting in a shell. */
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_.-]*");

  private RalePg() {}

  /**
   * Returns the cluster, or null if these are not the keys of one.
   *
   * @param keys the values by key, without the path of the cluster
   * @param leftOut how many servers are not among them
   */
  static @Nullable PostgresCluster read(String name, Map<String, String> keys, int leftOut) {
    Map<String, Map<String, String>> nodes = new TreeMap<>();
    keys.forEach(
        (key, value) -> {
          if (key.startsWith(SERVERS)) {
            nodes.put(key.substring(SERVERS.length()), fields(value));
          }
        });
    if (!keys.containsKey("system")
        && nodes.values().stream().noneMatch(fields -> fields.containsKey("state"))) {
      return null;
    }
    String chosen = word(keys.getOrDefault("primary", ""), 0);
    String synchronous = word(keys.getOrDefault("sync", ""), 1);
    long end = Numbers.parse(nodes.getOrDefault(chosen, Map.of()).get("lsn"));
    List<Server> servers = new ArrayList<>();
    nodes.forEach(
        (node, fields) ->
            servers.add(server(node, fields, node.equals(chosen), node.equals(synchronous), end)));
    return new PostgresCluster(
        Agent.RALE_PG, name, chosen, keys.containsKey("pause"), servers, leftOut);
  }

  private static Server server(
      String name, Map<String, String> fields, boolean chosen, boolean synchronous, long end) {
    String state = fields.getOrDefault("state", "");
    // A busy primary did not answer its agent this time.
    boolean busy = chosen && state.equals("busy");
    boolean primary = busy || (chosen && (state.equals("primary") || state.equals("promoted")));
    boolean standby = state.equals("replica");
    boolean streams = standby && "1".equals(fields.get("streaming"));
    long replayed = Numbers.parse(fields.get("replay"));
    return new Server(
        name,
        fields.getOrDefault("conn", ""),
        primary,
        streams || (primary && !busy),
        standby && !streams ? "does not stream" : state,
        synchronous,
        standby && end >= 0 && replayed >= 0
            ? Math.max(0, end - replayed)
            : PostgresCluster.UNKNOWN,
        standby ? Numbers.parse(fields.get("lag")) : PostgresCluster.UNKNOWN,
        notes(name, fields));
  }

  private static List<String> notes(String name, Map<String, String> fields) {
    List<String> notes = new ArrayList<>();
    String says = fields.getOrDefault("says", "");
    if (!says.isEmpty()) {
      String cut = says.length() < SAYS_CHARS ? "" : "…";
      notes.add(says.replace('~', ' ') + cut);
    }
    switch (fields.getOrDefault("paused", "0")) {
      case "1" -> notes.add("replay is paused because a setting is lower than on the primary");
      case "asked" -> notes.add("replay is paused on request: select pg_wal_replay_resume()");
      default -> {}
    }
    String pending = fields.getOrDefault("pending", "0");
    if (!pending.equals("0")) {
      String command = PLAIN.matcher(name).matches() ? ": rale-pg restart --node " + name : "";
      notes.add("a restart is pending for " + pending + command);
    }
    return notes;
  }

  /** Parses {@code name=value} pairs with a blank between them. */
  private static Map<String, String> fields(String value) {
    Map<String, String> fields = new HashMap<>();
    for (String word : value.split(" ", MAX_FIELDS)) {
      int equals = word.indexOf('=');
      if (equals > 0) {
        fields.put(word.substring(0, equals), word.substring(equals + 1));
      }
    }
    return fields;
  }

  private static String word(String value, int number) {
    String[] words = value.split(" ", number + 2);
    return words.length > number ? words[number] : "";
  }
}
