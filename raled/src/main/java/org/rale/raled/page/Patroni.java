package org.rale.raled.page;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.raled.http.JsonInput;
import org.rale.raled.page.PostgresCluster.Agent;
import org.rale.raled.page.PostgresCluster.Server;

/** Reads Patroni's keys below {@code /NAMESPACE/SCOPE/}. */
final class Patroni {
  /** Patroni's default namespace. */
  static final String ROOT = "/service/";

  /** The keys that are needed, and the directory with one for each server. */
  static final List<String> KEYS = List.of("initialize", "leader", "config", "status", "sync");

  static final String SERVERS = "members/";

  /** Patroni's objects have fewer members. */
  private static final int MAX_FIELDS = 100;

  private Patroni() {}

  /**
   * Returns the cluster, or null if these are not the keys of one.
   *
   * @param keys the values by key, without the path of the cluster
   * @param leftOut how many servers are not among them
   */
  static @Nullable PostgresCluster read(String name, Map<String, String> keys, int leftOut) {
    Map<String, Map<String, String>> members = new TreeMap<>();
    keys.forEach(
        (key, value) -> {
          if (key.startsWith(SERVERS)) {
            members.put(key.substring(SERVERS.length()), fields(value));
          }
        });
    Map<String, String> config = fields(keys.get("config"));
    boolean founded = keys.getOrDefault("initialize", "").matches("[0-9]+") && !config.isEmpty();
    if (!founded && members.values().stream().noneMatch(member -> member.containsKey("state"))) {
      return null;
    }
    String chosen = keys.getOrDefault("leader", "");
    List<String> synchronous =
        List.of(fields(keys.get("sync")).getOrDefault("sync_standby", "").split(",", -1));
    long end = Numbers.parse(fields(keys.get("status")).get("optime"));
    List<Server> servers = new ArrayList<>();
    members.forEach(
        (member, fields) ->
            servers.add(
                server(member, fields, member.equals(chosen), synchronous.contains(member), end)));
    boolean paused = "true".equals(config.get("pause"));
    return new PostgresCluster(Agent.PATRONI, name, chosen, paused, servers, leftOut);
  }

  private static Server server(
      String name, Map<String, String> fields, boolean chosen, boolean synchronous, long end) {
    String state = fields.getOrDefault("state", "");
    String role = fields.getOrDefault("role", "");
    boolean runs = state.equals("running") || state.equals("streaming");
    // A standby cluster has a leader that takes no writes. The page shows it as the primary.
    boolean primary = chosen && runs && !role.equals("replica");
    long position = Numbers.parse(fields.get("xlog_location"));
    List<String> notes = new ArrayList<>();
    if ("true".equals(fields.get("pending_restart"))) {
      notes.add("a restart is pending: patronictl -c /etc/patroni/config.yml restart SCOPE");
    }
    return new Server(
        name,
        address(fields.getOrDefault("conn_url", "")),
        primary,
        runs && (primary || !chosen),
        state,
        synchronous,
        !chosen && runs && end >= 0 && position >= 0
            ? Math.max(0, end - position)
            : PostgresCluster.UNKNOWN,
        PostgresCluster.UNKNOWN,
        notes);
  }

  /** Returns host and port of {@code postgres://host:port/database}. */
  private static String address(String url) {
    String rest = url.substring(url.indexOf("//") + (url.contains("//") ? 2 : 1));
    int slash = rest.indexOf('/');
    return slash < 0 ? rest : rest.substring(0, slash);
  }

  /**
   * Returns the members of a JSON object as text; "" for arrays, objects and null. Anything but an
   * object counts as an empty one: users may have written the key by hand, and it is empty at
   * times.
   */
  private static Map<String, String> fields(@Nullable String json) {
    Map<String, String> fields = new HashMap<>();
    Optional.ofNullable(json).flatMap(JsonInput::object).stream()
        .flatMap(ObjectNode::propertyStream)
        .limit(MAX_FIELDS)
        .forEach(
            field ->
                fields.put(
                    field.getKey(), field.getValue().isNull() ? "" : field.getValue().asText()));
    return fields;
  }
}
