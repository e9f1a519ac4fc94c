package org.rale.pg.health;

import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.RoleStatus;
import org.rale.pg.rules.RoleStatus.Sync;

/**
 * Answers a health check as Patroni would.
 *
 * @param roleStatus {@link #DOWN} unless the server is known to answer queries
 * @param alive whether the agent's loop runs
 */
record Checks(String cluster, String node, RoleStatus roleStatus, boolean alive, PatroniView view) {
  static final RoleStatus DOWN = RoleStatus.NONE;

  /**
   * The release of Patroni whose roles and states the replies use. Clients such as check_patroni
   * choose how to read them by this number, and fail without one.
   */
  private static final String PATRONI_VERSION = "4.0.0";

  private static final List<String> UNITS = List.of("B", "kB", "MB", "GB", "TB");
  private static final Pattern SIZE =
      Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,18})?)(?:\\+|%20)?([kMGT]?B)?");

  /** Answers the first line of a request, such as {@code GET /replica?lag=1MB HTTP/1.1}. */
  Reply answer(String requestLine) {
    String[] words = requestLine.split(" ", -1);
    if (words.length != 3 || !words[1].startsWith("/") || !words[2].startsWith("HTTP/1.")) {
      return Reply.error(Reply.Status.BAD_REQUEST, "expected a request such as GET / HTTP/1.0");
    }
    return switch (words[0]) {
      case "GET" -> get(words[1]);
      case "HEAD", "OPTIONS" -> get(words[1]).withoutBody();
      default -> Reply.error(Reply.Status.NOT_IMPLEMENTED, "use GET, HEAD or OPTIONS");
    };
  }

  private Reply get(String target) {
    String[] parts = target.split("\\?", 2);
    String path = parts[0].substring(1);
    boolean withinLag = true;
    // No server has tags, so none matches a check that asks for one.
    boolean untagged = true;
    boolean inState = true;
    for (String parameter : (parts.length > 1 ? parts[1] : "").split("&", -1)) {
      if (parameter.startsWith("lag=")) {
        withinLag =
            roleStatus.lagBytes() != RoleStatus.UNKNOWN_LAG
                && roleStatus.lagBytes() <= bytes(parameter.substring("lag=".length()));
      }
      untagged &= !parameter.startsWith("tag_");
      if (parameter.startsWith("replication_state=")) {
        inState = parameter.equals("replication_state=streaming") && roleStatus.streaming();
      }
    }
    boolean primary = roleStatus.primary();
    boolean replica = roleStatus.standby() && !roleStatus.barred() && inState && withinLag;
    boolean quorum = replica && roleStatus.sync() == Sync.QUORUM;
    boolean sync = replica && roleStatus.sync() == Sync.SYNCHRONOUS;
    boolean passed;
    switch (path.endsWith("/") ? path.substring(0, path.length() - 1) : path) {
      case "", "primary", "master", "leader", "read-write" -> passed = primary;
      case "standby-leader", "standby_leader" -> passed = false;
      case "replica" -> passed = untagged && replica;
      case "sync", "synchronous" -> passed = untagged && sync;
      case "quorum" -> passed = untagged && quorum;
      case "async", "asynchronous" ->
          passed = untagged && replica && roleStatus.sync() == Sync.ASYNCHRONOUS;
      case "read-only" -> passed = untagged && (primary || replica);
      case "read-only-sync", "read-only-synchronous" -> passed = untagged && (primary || sync);
      case "read-only-quorum" -> passed = untagged && (primary || quorum);
      case "health" -> passed = untagged && (primary || roleStatus.standby());
      case "readiness" -> passed = primary || (replica && roleStatus.streaming());
      case "liveness" -> passed = alive;
      case "patroni" -> passed = true;
      case "cluster" -> {
        return view.cluster(cluster);
      }
      case "history" -> {
        return view.history();
      }
      default -> {
        return Reply.error(Reply.Status.UNAVAILABLE, "no such check: try /primary or /replica");
      }
    }
    return new Reply(passed ? Reply.Status.OK : Reply.Status.UNAVAILABLE, json());
  }

  /** Parses a size such as 16MB. As in Patroni, a malformed one sets no limit. */
  private static long bytes(String size) {
    Matcher matcher = SIZE.matcher(size);
    if (!matcher.matches()) {
      return Long.MAX_VALUE;
    }
    int power = UNITS.indexOf(Objects.requireNonNullElse(matcher.group(2), "B"));
    return (long) Math.scalb(Double.parseDouble(matcher.group(1)), 10 * power);
  }

  /** The names of the cluster and the node need no escaping. */
  private String json() {
    StringBuilder json = new StringBuilder("{\"state\": ");
    Position position = roleStatus.position();
    if (roleStatus.primary()) {
      json.append("\"running\", \"role\": \"primary\", \"timeline\": ").append(position.timeline());
      json.append(", \"xlog\": {\"location\": ").append(position.lsn()).append('}');
    } else if (roleStatus.standby()) {
      json.append("\"running\", \"role\": \"replica\", \"timeline\": ").append(position.timeline());
      json.append(", \"xlog\": {\"received_location\": ").append(position.lsn());
      json.append(", \"replayed_location\": ").append(roleStatus.replayed()).append('}');
      if (roleStatus.streaming()) {
        json.append(", \"replication_state\": \"streaming\"");
      }
      if (roleStatus.sync() == Sync.SYNCHRONOUS) {
        json.append(", \"sync_standby\": true");
      } else if (roleStatus.sync() == Sync.QUORUM) {
        json.append(", \"quorum_standby\": true");
      }
    } else {
      json.append("\"unknown\", \"role\": \"unknown\"");
    }
    if (roleStatus.pendingRestart()) {
      json.append(", \"pending_restart\": true");
    }
    if (view.isPaused()) {
      json.append(", \"pause\": true");
    }
    json.append(", \"patroni\": {\"scope\": \"").append(cluster);
    json.append("\", \"name\": \"").append(node);
    return json.append("\", \"version\": \"").append(PATRONI_VERSION).append("\"}}\n").toString();
  }
}
