package org.rale.raled.postgres;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.MessageWord;
import org.rale.raled.postgres.PostgresCluster.Agent;
import org.rale.raled.postgres.PostgresCluster.Promotion;
import org.rale.raled.postgres.PostgresCluster.Server;
import org.rale.raled.postgres.PostgresCluster.Trouble;

/** Reads rale-pg's keys below {@code pg/CLUSTER/}. */
final class RalePg {
  static final String ROOT = "pg/";

  /** The keys that are needed, and the directory with one for each server. */
  static final List<String> KEYS = List.of("primary", "system", "sync", "pause", "position");

  static final String SERVERS = "node/";

  private static final String KNOWN_SERVERS = "server/";
  private static final String HISTORY = "history/";

  /** The directories that outlast the agents. Agents of release 0.2 write neither. */
  static final List<String> RECORDS = List.of(KNOWN_SERVERS, HISTORY);

  /** The causes of promotions that follow no failure. */
  private static final Set<String> PLANNED = Set.of("switchover", "first start of the database");

  /** The length at which agents before release 0.4 truncate a message. */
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
    Map<String, Map<String, String>> nodes = directory(keys, SERVERS);
    if (!keys.containsKey("system")
        && nodes.values().stream().noneMatch(fields -> fields.containsKey("state"))) {
      return null;
    }
    String chosen = word(keys.getOrDefault("primary", ""), 0);
    Map<String, String> holder = nodes.getOrDefault(chosen, Map.of());
    long end = Numbers.parse(holder.get("lsn"));
    String sync = keys.get("sync");
    Quorum quorum = Quorum.parse(sync == null ? "" : word(sync, 1));
    long ready =
        quorum.standbys().stream()
            .filter(node -> streams(nodes.getOrDefault(node, Map.of())))
            .count();
    List<Server> servers = new ArrayList<>();
    nodes.forEach(
        (node, fields) -> {
          boolean synchronous = quorum.standbys().contains(node);
          boolean allowed =
              sync == null
                  || node.equals(word(sync, 0))
                  || (synchronous && ready >= quorum.neededForFailover());
          servers.add(server(node, fields, node.equals(chosen), synchronous, allowed, end));
        });
    boolean hasPrimary = servers.stream().anyMatch(server -> server.primary() && server.well());
    // A server that was left out can't be told from a missing one.
    List<String> missing =
        directory(keys, KNOWN_SERVERS).keySet().stream()
            .filter(server -> leftOut == 0 && !nodes.containsKey(server))
            .toList();
    return new PostgresCluster(
        Agent.RALE_PG,
        name,
        chosen,
        keys.containsKey("pause"),
        servers,
        leftOut,
        missing,
        Numbers.parse(hasPrimary ? holder.get("tl") : word(keys.getOrDefault("position", ""), 0)),
        directory(keys, HISTORY).values().stream()
            .map(RalePg::promotion)
            .filter(promotion -> promotion.timeline() > 0)
            .toList(),
        troubles(holder));
  }

  /** Returns the fields of each key in a directory, by the rest of its name. */
  private static SortedMap<String, Map<String, String>> directory(
      Map<String, String> keys, String directory) {
    SortedMap<String, Map<String, String>> found = new TreeMap<>();
    keys.forEach(
        (key, value) -> {
          if (key.startsWith(directory)) {
            found.put(key.substring(directory.length()), fields(value));
          }
        });
    return found;
  }

  private static Promotion promotion(Map<String, String> fields) {
    String cause = message(fields.getOrDefault("cause", ""));
    return new Promotion(
        Numbers.parse(fields.get("tl")),
        Numbers.parse(fields.get("at")),
        fields.getOrDefault("from", ""),
        fields.getOrDefault("to", ""),
        Numbers.parse(fields.get("outage")),
        cause,
        PLANNED.contains(cause));
  }

  private static Set<Trouble> troubles(Map<String, String> holder) {
    Set<Trouble> troubles = EnumSet.noneOf(Trouble.class);
    if (warnings(holder).stream().anyMatch(warning -> warning.startsWith("archive_command"))) {
      troubles.add(Trouble.ARCHIVE_FAILS);
    }
    if (message(holder.getOrDefault("says", "")).contains("writes wait")) {
      troubles.add(Trouble.WRITES_WAIT);
    }
    return troubles;
  }

  /** The synchronous standbys in the key {@code sync}: a name, or {@code any1(a,b)}. */
  private record Quorum(List<String> standbys, int required) {
    private static final Pattern ANY = Pattern.compile("any([0-9]{1,3})\\((.{1,4096})\\)");

    static Quorum parse(String word) {
      Matcher any = ANY.matcher(word);
      return any.matches()
          ? new Quorum(List.of(any.group(2).split(",")), Integer.parseInt(any.group(1)))
          : new Quorum(List.of(word), 1);
    }

    int neededForFailover() {
      return standbys.size() - required + 1;
    }
  }

  private static boolean streams(Map<String, String> fields) {
    return "replica".equals(fields.get("state")) && "1".equals(fields.get("streaming"));
  }

  /**
   * @param syncAllows whether the key {@code sync} lets the server be promoted
   * @param end the position of the lock's holder
   */
  private static Server server(
      String name,
      Map<String, String> fields,
      boolean chosen,
      boolean synchronous,
      boolean syncAllows,
      long end) {
    String state = fields.getOrDefault("state", "");
    // A busy primary did not answer its agent this time.
    boolean busy = chosen && state.equals("busy");
    boolean primary = busy || (chosen && (state.equals("primary") || state.equals("promoted")));
    boolean standby = state.equals("replica");
    boolean streams = streams(fields);
    long replayed = Numbers.parse(fields.get("replay"));
    return new Server(
        name,
        fields.getOrDefault("conn", ""),
        primary,
        streams || (primary && !busy),
        standby && !streams ? "does not stream" : state,
        synchronous,
        streams && syncAllows && !"off".equals(fields.get("lead")),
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
      notes.add(message(says));
    }
    notes.addAll(warnings(fields));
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

  private static List<String> warnings(Map<String, String> fields) {
    List<String> warnings = new ArrayList<>();
    while (fields.containsKey("warn" + warnings.size())) {
      warnings.add(message(fields.getOrDefault("warn" + warnings.size(), "")));
    }
    return warnings;
  }

  /** Decodes a message, which the agent writes as one word. */
  private static String message(String word) {
    boolean cut = word.length() == SAYS_CHARS || word.length() >= MessageWord.MAX_CHARS;
    return MessageWord.decode(word) + (cut ? "…" : "");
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
