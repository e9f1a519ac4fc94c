package org.rale.pg.rules.cycle;

import java.util.List;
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
 * @param events the states whose beginning concerns an operator
 */
public record Transitions(String subject, List<Rule> rules, List<Event> events) {
  /**
   * @param from the states that it may leave; empty for all
   */
  public record Rule(List<Class<?>> from, Class<?> to, String reason) {}

  record Event(Class<?> state, Level level, String prefix) {}

  public static Transitions of(String subject) {
    return new Transitions(subject, List.of(), List.of());
  }

  public Transitions allow(List<Class<?>> from, Class<?> to, String reason) {
    return new Transitions(subject, plus(rules, new Rule(from, to, reason)), events);
  }

  public Transitions allowFromAny(Class<?> to, String reason) {
    return allow(List.of(), to, reason);
  }

  /** Has the reason logged, after the prefix, whenever this state is entered. */
  public Transitions announce(Class<?> state, Level level, String prefix) {
    return new Transitions(subject, rules, plus(events, new Event(state, level, prefix)));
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

  /** Returns "handing-over" for the state {@code HandingOver}. */
  public static String nameOf(Class<?> state) {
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
