package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;

/**
 * Keeps the manual and the scenarios in step with the table. A failure prints the text to paste.
 */
final class TransitionsTest {
  private static final Pattern EXPECTATION =
      Pattern.compile("(?m)^expect (?:second )?\\w+ ([\\w-]+): (\\S+(?: -> \\S+)+)");

  @Test
  void stateDiagramInArchitectureDocumentMatchesTheTransitionRules() throws IOException {
    StringBuilder diagram = new StringBuilder("```mermaid\nflowchart TB\n");
    for (Transitions table : List.of(Roles.TRANSITIONS, Leader.TRANSITIONS, Follower.TRANSITIONS)) {
      String subject = table.subject();
      diagram.append("  subgraph %s_states [%s]\n".formatted(subject, subject));
      for (Transitions.Rule rule : table.rules()) {
        String from =
            rule.from().isEmpty()
                ? "any_" + subject + "([any])"
                : String.join(" & ", sources(table, rule));
        diagram.append("    %s --> %s\n".formatted(from, table.nameOf(rule.to())));
      }
      diagram.append("  end\n");
    }
    assertDocumented("dev/ARCHITECTURE.md", diagram + "```\n");
  }

  @Test
  void everyStateTransitionIsCoveredByAScenario() throws IOException, ReflectiveOperationException {
    Map<String, Transitions> tables = new TreeMap<>();
    Map<String, List<Transitions.Rule>> untested = new TreeMap<>();
    for (Transitions table : tables()) {
      tables.put(table.subject(), table);
      untested.put(table.subject(), new ArrayList<>(table.rules()));
    }
    assertThat(untested).hasSize(13);
    try (Stream<Path> files = Files.list(Path.of("src/test/resources/scenarios"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".scenario")).toList()) {
        EXPECTATION
            .matcher(Files.readString(file))
            .results()
            .forEach(line -> {
              Transitions table = tables.get(line.group(1));
              if (table != null) {
                untested
                    .getOrDefault(table.subject(), new ArrayList<>())
                    .removeIf(rule -> isOnPath(table, rule, line.group(2).split(" -> ")));
              }
            });
      }
    }
    assertThat(untested).allSatisfy((subject, rules) -> assertThat(rules).isEmpty());
  }

  /** An agent's report names these states, and agents and commands of other releases read it. */
  @Test
  void reportedStatesKeepTheirNames() throws IOException, ReflectiveOperationException {
    List<String> reported =
        List.of("role", "leader", "follower", "cutover", "leaving", "failover", "repair");
    List<String> names = new ArrayList<>();
    for (Transitions table : tables()) {
      if (reported.contains(table.subject())) {
        Set<String> states = new TreeSet<>();
        for (Transitions.Rule rule : table.rules()) {
          states.addAll(sources(table, rule));
          states.add(table.nameOf(rule.to()));
        }
        assertThat(table.reported().values())
            .as("the names that the table of %s declares", table.subject())
            .containsExactlyInAnyOrderElementsOf(states);
        names.add(table.subject() + ": " + String.join(" ", states));
      }
    }
    assertThat(names)
        .containsExactlyInAnyOrder(
            "cutover: concluding converting deciding pausing stopping waiting",
            "failover: challenged detached fetching idle",
            "follower: confirming connecting delayed streaming",
            "leader: primary promoting releasing reserved starting switching-over",
            "leaving: archiving awaiting-standby beginning checkpointing exiting pausing stopping",
            "repair: cloning idle queued rewinding",
            "role: candidate cutting-over follower following-site joining leader leaving"
                + " restoring");
  }

  @Test
  void reportedNameDoesNotDependOnTheClass() {
    record Renamed() {}
    Transitions table = Transitions.of("leader").report(Renamed.class, "primary");
    assertThat(new StateMachine<>(new Outbox(new PollSchedule()), table, new Renamed()).name())
        .isEqualTo("primary");
  }

  @Test
  void transitionFromReleasingTheLockBackToPrimaryIsIllegal() {
    StateMachine<Leader.Phase> machine =
        new StateMachine<>(
            new Outbox(new PollSchedule()), Leader.TRANSITIONS, new Leader.Releasing("failed"));
    assertThatIllegalStateException().isThrownBy(() -> machine.enter(new Leader.Primary()));
  }

  /** Finds the tables in the sources, so that a new procedure can't be forgotten here. */
  private static List<Transitions> tables() throws IOException, ReflectiveOperationException {
    Path sources = Path.of("src/main/java");
    List<Transitions> tables = new ArrayList<>();
    try (Stream<Path> files = Files.walk(sources.resolve("org/rale/pg/rules"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file).contains("new StateMachine<")) {
          String name = sources.relativize(file).toString().replace(".java", "").replace('/', '.');
          Field table = Class.forName(name).getDeclaredField("TRANSITIONS");
          table.setAccessible(true);
          tables.add((Transitions) table.get(null));
        }
      }
    }
    return tables;
  }

  private static boolean isOnPath(Transitions table, Transitions.Rule rule, String[] states) {
    for (int index = 1; index < states.length; index++) {
      if (states[index].equals(table.nameOf(rule.to()))
          && (rule.from().isEmpty() || sources(table, rule).contains(states[index - 1]))) {
        return true;
      }
    }
    return false;
  }

  private static List<String> sources(Transitions table, Transitions.Rule rule) {
    return rule.from().stream().map(table::nameOf).toList();
  }

  private static void assertDocumented(String page, String text) throws IOException {
    assertThat(Files.readString(Path.of("../../docs", page)))
        .withFailMessage("docs/%s must contain:%n%s", page, text)
        .contains(text);
  }
}
