package org.rale.pg.server.configuration;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Compares the access rules of two servers, whatever their spelling. It is pure. */
public final class RuleDifferences {
  private RuleDifferences() {}

  /** Returns the rules that the others lack. */
  public static List<AccessRule> lacking(List<String> rules, List<String> others) {
    Map<List<?>, AccessRule> found = byMeaning(rules);
    found.keySet().removeAll(byMeaning(others).keySet());
    return List.copyOf(found.values());
  }

  /** A rule that repeats an earlier one has no effect. */
  private static Map<List<?>, AccessRule> byMeaning(List<String> lines) {
    Map<List<?>, AccessRule> rules = new LinkedHashMap<>();
    for (AccessRule rule : AccessRule.of(lines)) {
      rules.putIfAbsent(rule.meaning(), rule);
    }
    return rules;
  }
}
