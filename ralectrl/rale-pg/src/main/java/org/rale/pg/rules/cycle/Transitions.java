package org.rale.pg.rules.cycle;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.pg.rules.model.Action;
import org.slf4j.event.Level;

/**
 * Every transition that one {@link StateMachine} can make. Each owner declares its table beside its
 * states, in the constant {@code TRANSITIONS}. A test requires a scenario for each row, and
 * generates the diagram in docs/dev/ARCHITECTURE.md.
 *
 * @param subject "role", or the name of a procedure
 * @param reported the names of the states that appear in an agent's report
 * @param events the states whose beginning concerns an operator
 */
public record Transitions(
    String subject, Map<Class<?>, String> reported, List<Rule> rules, List<Event> events) {
  /**
   * @param from the states that it may leave; empty for all
   */
  public record Rule(List<Class<?>> from, Class<?> to, String reason) {}

  record Event(Class<?> state, Level level, String prefix) {}

  public static Transitions of(String subject) {
    return new Transitions(subject, Map.of(), List.of(), List.of());
  }

  /** Names a state for the key node/NAME. Other releases read the name, so it must not change. */
  public Transitions report(Class<?> state, String name) {
    Map<Class<?>, String> names = new HashMap<>(reported);
    names.put(state, name);
    return new Transitions(subject, Map.copyOf(names), rules, events);
  }

  public Transitions allow(List<Class<?>> from, Class<?> to, String reason) {
    return new Transitions(subject, reported, plus(rules, new Rule(from, to, reason)), events);
  }

  public Transitions allowFromAny(Class<?> to, String reason) {
    return allow(List.of(), to, reason);
  }

  /** Has the reason logged, after the prefix, whenever this state is entered. */
  public Transitions announce(Class<?> state, Level level, String prefix) {
    return new Transitions(subject, reported, rules, plus(events, new Event(state, level, prefix)));
  }

  /** Returns the log entry for entering this state, unless the state is an internal one. */
  Optional<Action.Log> event(Class<?> state, String cause) {
    return events.stream()
        .filter(event -> event.state() == state)
        .findFirst()
        .map(event -> new Action.Log(event.level(), event.prefix() + cause));
  }

  /**
   * @throws IllegalStateException if the transition is not allowed
   */
  Rule find(Class<?> from, Class<?> to) {
    for (Rule rule : rules) {
      if (rule.to() == to && (rule.from().isEmpty() || rule.from().contains(from))) {
        return rule;
      }
    }
    throw new IllegalStateException(
        "invalid transition from " + from.getName() + " to " + to.getName());
  }

  /** Returns the reported name. A state that is only logged is named after its class. */
  public String nameOf(Class<?> state) {
    String name = reported.get(state);
    return name != null ? name : hyphenated(state);
  }

  /** Returns "handing-over" for the state {@code HandingOver}. */
  private static String hyphenated(Class<?> state) {
    String type = state.getSimpleName();
    StringBuilder name = new StringBuilder();
    for (int index = 0; index < type.length(); index++) {
      char letter = type.charAt(index);
      name.append(index > 0 && Character.isUpperCase(letter) ? "-" : "")
          .append(Character.toLowerCase(letter));
    }
    return name.toString();
  }

  private static <T> List<T> plus(List<T> list, T last) {
    return Stream.concat(list.stream(), Stream.of(last)).toList();
  }
}
