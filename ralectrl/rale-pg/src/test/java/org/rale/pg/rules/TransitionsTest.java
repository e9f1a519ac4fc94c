package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

/**
 * Keeps the manual and the scenarios in step with the table. A failure prints the text to paste.
 */
final class TransitionsTest {
  private static final Pattern EXPECTATION =
      Pattern.compile("(?m)^expect (?:second )?\\w+ ([\\w-]+): (\\S+(?: -> \\S+)+)");

  @Test
  void stateDiagramInArchitectureDocumentMatchesTheTransitionRules() throws IOException {
    StringBuilder diagram = new StringBuilder("```mermaid\nflowchart TB\n");
    for (String subject : List.of("role", "leader", "follower")) {
      diagram.append("  subgraph %s_states [%s]\n".formatted(subject, subject));
      for (Transitions.Rule rule : Transitions.ALL) {
        if (rule.subject().equals(subject)) {
          String from =
              rule.from().isEmpty()
                  ? "any_" + subject + "([any])"
                  : String.join(" & ", sources(rule));
          diagram.append("    %s --> %s\n".formatted(from, Transitions.nameOf(rule.to())));
        }
      }
      diagram.append("  end\n");
    }
    assertDocumented("dev/ARCHITECTURE.md", diagram + "```\n");
  }

  @Test
  void everyStateTransitionIsCoveredByAScenario() throws IOException {
    List<Transitions.Rule> untested = new ArrayList<>(Transitions.ALL);
    try (Stream<Path> files = Files.list(Path.of("src/test/resources/scenarios"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".scenario")).toList()) {
        EXPECTATION
            .matcher(Files.readString(file))
            .results()
            .forEach(
                line ->
                    untested.removeIf(
                        rule ->
                            rule.subject().equals(line.group(1))
                                && isOnPath(rule, line.group(2).split(" -> "))));
      }
    }
    assertThat(untested).isEmpty();
  }

  @Test
  void transitionIsLoggedButReenteringTheSameStateWithNewDataIsNot() {
    Outbox out = new Outbox(new PollSchedule());
    StateMachine<Shutdown.Phase> machine = new StateMachine<>(out, new Shutdown.Idle());
    machine.enter(new Shutdown.Fencing(1), "first");
    machine.enter(new Shutdown.Fencing(2), "second");
    assertThat(machine.get()).isEqualTo(new Shutdown.Fencing(2));
    assertThat(out.takeActions())
        .containsExactly(
            new Action.Transition("shutdown", "idle", "fencing", "first"),
            new Action.Log(Level.WARN, "first"));
  }

  @Test
  void transitionFromReleasingTheLockBackToPrimaryIsIllegal() {
    StateMachine<Leader.Phase> machine =
        new StateMachine<>(new Outbox(new PollSchedule()), new Leader.Releasing("failed"));
    assertThatIllegalStateException().isThrownBy(() -> machine.enter(new Leader.Primary()));
  }

  private static boolean isOnPath(Transitions.Rule rule, String[] states) {
    for (int index = 1; index < states.length; index++) {
      if (states[index].equals(Transitions.nameOf(rule.to()))
          && (rule.from().isEmpty() || sources(rule).contains(states[index - 1]))) {
        return true;
      }
    }
    return false;
  }

  private static List<String> sources(Transitions.Rule rule) {
    return rule.from().stream().map(Transitions::nameOf).toList();
  }

  private static void assertDocumented(String page, String text) throws IOException {
    assertThat(Files.readString(Path.of("../../docs", page)))
        .withFailMessage("docs/%s must contain:%n%s", page, text)
        .contains(text);
  }
}
