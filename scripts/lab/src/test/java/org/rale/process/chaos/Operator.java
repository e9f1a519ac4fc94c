package org.rale.process.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.rale.process.Daemon;
import org.rale.process.Until;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Changes the cluster under load: removes and adds members, and transfers leadership. */
final class Operator {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int TIMEOUT_MS = 10_000;

  /** The errors that are acceptable during a fault. */
  private static final Set<String> EXPECTED =
      Set.of(
          "NO_LEADER",
          "TIMEOUT",
          "UNKNOWN_OUTCOME",
          "MEMBERSHIP_REFUSED",
          "NODE_UNREACHABLE",
          "NOT_MEMBER",
          "SHUTTING_DOWN",
          "OVERLOADED");

  private final Testbed testbed;

  Operator(Testbed testbed) {
    this.testbed = testbed;
  }

  /** Transfers leadership to a node, and returns the outcome in a word. */
  String transfer(Daemon by, Daemon to) {
    return ask(by, "{\"command\":\"TRANSFER\",\"node_id\":%d,\"timeout_ms\":%d}", to.id);
  }

  String remove(Daemon by, Daemon node) {
    return ask(by, "{\"command\":\"REMOVE\",\"node_id\":%d,\"timeout_ms\":%d}", node.id);
  }

  private static String ask(Daemon by, String request, int id) {
    JsonNode reply;
    try {
      Duration timeout = Duration.ofMillis(2 * TIMEOUT_MS);
      reply = JSON.readTree(by.ask(request.formatted(id, TIMEOUT_MS), timeout));
    } catch (IOException | JacksonException e) {
      return "no answer";
    }
    if (reply.path("status").asString().equals("ok")) {
      return "ok";
    }
    String code = reply.path("code").asString();
    if (!EXPECTED.contains(code)) {
      throw new AssertionError(request.formatted(id, TIMEOUT_MS) + " is answered with " + reply);
    }
    return code;
  }

  /** Adds nodes until all are members. */
  void addAll() {
    for (Daemon node : testbed.cluster.nodes) {
      Until.holds("node " + node.id + " is a member", () -> isAdded(node));
    }
  }

  private boolean isAdded(Daemon node) throws IOException {
    Daemon leader = testbed.leader().orElseThrow();
    String reply = leader.ask("ADD " + node.words());
    return reply.equals("OK: node " + node.id + " added")
        || reply.equals("OK: node " + node.id + " is already a member");
  }

  /** Removes a node, empties its disk, and adds it again. */
  void replace(Daemon node) throws IOException, InterruptedException {
    Until.holds(
        "node " + node.id + " is no member",
        () -> {
          Daemon leader = testbed.leader().orElseThrow();
          String reply = leader.ask("REMOVE " + node.id);
          return reply.startsWith("OK: ")
              || reply.startsWith("ERROR: node " + node.id + " is not a member");
        });
    testbed.kill(List.of(node));
    Files.delete(node.clusterDb());
    testbed.heal();
    addAll();
  }
}
