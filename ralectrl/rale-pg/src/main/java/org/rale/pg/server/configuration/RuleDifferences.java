package org.rale.pg.server.configuration;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Compares the access rules of two servers, whatever their spelling. It is pure. */
public final class RuleDifferences {
  private RuleDifferences() {}

  /**
   * Returns a phrase for each rule that one server lacks, or else for the first two rules whose
   * order differs and may matter.
   *
   * @param ignored the roles for whose own rules each site is responsible
   */
  public static List<String> between(List<String> here, List<String> there, List<String> ignored) {
    Map<List<?>, AccessRule> ours = byMeaning(here, ignored);
    Map<List<?>, AccessRule> theirs = byMeaning(there, ignored);
    List<String> found = new ArrayList<>(onlyIn(ours, theirs, "here"));
    found.addAll(onlyIn(theirs, ours, "there"));
    List<List<?>> remaining = new ArrayList<>(theirs.keySet());
    for (Map.Entry<List<?>, AccessRule> rule : ours.entrySet()) {
      int place = found.isEmpty() ? remaining.indexOf(rule.getKey()) : -1;
      if (place < 0) {
        break;
      }
      remaining.subList(0, place).stream()
          .map(theirs::get)
          .filter(rule.getValue()::conflictsWith)
          .limit(1)
          .forEach(overtaken ->
              found.add("the rule %s precedes %s only here".formatted(rule.getValue(), overtaken)));
      remaining.remove(place);
    }
    return found;
  }

  /** Returns the rules that the others lack. */
  public static List<AccessRule> lacking(List<String> rules, List<String> others) {
    Map<List<?>, AccessRule> found = byMeaning(rules, List.of());
    found.keySet().removeAll(byMeaning(others, List.of()).keySet());
    return List.copyOf(found.values());
  }

  private static List<String> onlyIn(
      Map<List<?>, AccessRule> some, Map<List<?>, AccessRule> others, String where) {
    return some.entrySet().stream()
        .filter(each -> !others.containsKey(each.getKey()))
        .map(each -> "the rule %s is only %s".formatted(each.getValue(), where))
        .toList();
  }

  /** A rule that repeats an earlier one has no effect. */
  private static Map<List<?>, AccessRule> byMeaning(List<String> lines, List<String> ignored) {
    Map<List<?>, AccessRule> rules = new LinkedHashMap<>();
    for (AccessRule rule : AccessRule.of(lines)) {
      if (ignored.stream().noneMatch(rule::isOnlyFor)) {
        rules.putIfAbsent(rule.meaning(), rule);
      }
    }
    return rules;
  }
}
