package org.rale.process.lab;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.process.Until;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The cluster's keys below pg/main/, through any raled that answers. Throws if none does. */
public final class Store {
  static final ObjectMapper JSON = new ObjectMapper();
  private static final String PREFIX = "pg/main/";

  private final List<Machine> machines;
  private volatile int preferred;

  Store(List<Machine> machines) {
    this.machines = machines;
  }

  /** Asks that machine first, so that no time is lost on one that is cut off. */
  Store prefer(Machine machine) {
    preferred = machines.indexOf(machine);
    return this;
  }

  /** Returns the value of a key such as "sync"; empty if it is absent. */
  public String get(String key) {
    return read(List.of(key)).getOrDefault(key, StoredValue.ABSENT).value();
  }

  public void put(String key, String value) {
    ask(Map.of("command", "PUT", "key", PREFIX + key, "value", value));
  }

  public void delete(String key) {
    ask(Map.of("command", "DELETE", "key", PREFIX + key));
  }

  /** Deletes all keys at one moment. */
  public void deleteAll() {
    List<Map<String, String>> deletions = new ArrayList<>();
    for (JsonNode key : ask(Map.of("command", "KEYS", "prefix", PREFIX)).path("keys")) {
      deletions.add(Map.of("command", "DELETE", "key", key.asString()));
    }
    ask(Map.of("command", "TXN", "then", deletions));
  }

  /** Returns what the agents see. */
  public ClusterState state() {
    List<String> listed =
        machines.stream()
            .flatMap(
                machine -> Stream.of(ClusterState.NODE + machine, ClusterState.SERVER + machine))
            .toList();
    return new ClusterState(read(ClusterState.pathsWithSettings(listed)), null);
  }

  /** Returns the problems that check reports, except those that the command finds locally. */
  public Diagnosis diagnosis() {
    return Diagnosis.of(state());
  }

  public boolean hasProblem(ProblemCode code) {
    return diagnosis().problems().stream().anyMatch(problem -> problem.code() == code);
  }

  public void awaitProblem(ProblemCode code) {
    Until.holds(code.word() + " is reported", () -> hasProblem(code));
  }

  public void awaitNoProblem(ProblemCode code) {
    Until.holds(code.word() + " is no longer reported", () -> !hasProblem(code));
  }

  private Map<String, StoredValue> read(List<String> keys) {
    var reads = keys.stream().map(key -> Map.of("command", "GET", "key", PREFIX + key)).toList();
    Map<String, StoredValue> entries = new HashMap<>();
    for (JsonNode result : ask(Map.of("command", "TXN", "then", reads)).path("results")) {
      if (result.path("found").asBoolean()) {
        String key = result.path("key").asString().substring(PREFIX.length());
        entries.put(
            key,
            StoredValue.read(
                key, result.path("revision").asLong(), result.path("value").asString()));
      }
    }
    return entries;
  }

  private JsonNode ask(Map<String, Object> request) {
    List<String> failures = new ArrayList<>();
    int first = preferred;
    for (int tried = 0; tried < machines.size(); tried++) {
      int index = (first + tried) % machines.size();
      try {
        JsonNode reply =
            JSON.readTree(machines.get(index).askRaled(JSON.writeValueAsString(request)));
        if (reply.path("status").asString().equals("ok")) {
          preferred = index;
          return reply;
        }
        failures.add(reply.toString());
      } catch (JacksonException | IllegalStateException e) {
        failures.add(e.getMessage());
      }
    }
    throw new IllegalStateException("no raled has served the request: " + failures);
  }
}
