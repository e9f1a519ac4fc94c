package org.rale.pg.server.configuration;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds access rules that don't do what they say, because PostgreSQL uses the first that matches.
 */
public final class HiddenRules {
  private static final int MAX_CASES = 1000;

  private HiddenRules() {}

  /** Returns a warning for each such rule. */
  public static List<String> among(List<AccessRule> rules, String replicationUser) {
    List<String> warnings = new ArrayList<>();
    RuleIndex earlier = new RuleIndex();
    for (AccessRule rule : rules) {
      warning(rule, earlier.near(rule), replicationUser).ifPresent(warnings::add);
      earlier.add(rule);
    }
    return warnings;
  }

  private static Optional<String> warning(
      AccessRule rule, List<AccessRule> earlier, String replicationUser) {
    // An import copies a server's own rules into the block below them.
    if (rule.transports().isEmpty() || earlier.stream().anyMatch(rule::isSameAs)) {
      return Optional.empty();
    }
    List<AccessRule> first = rule.cases().limit(MAX_CASES).toList();
    List<AccessRule> cases = first.size() < MAX_CASES ? first : List.of(rule);
    List<AccessRule> covering =
        cases.stream()
            .flatMap(each -> earlier.stream().filter(other -> other.covers(each)).limit(1))
            .toList();
    if (covering.size() == cases.size()) {
      return Optional.of(
          "the rule %s has no effect, because the earlier rule %s hides it"
              .formatted(rule, covering.getFirst()));
    }
    // A rejection or a narrower rule that comes first is an intended exception, and so are the
    // standbys.
    return (rule.rejects() ? earlier : covering)
        .stream()
            .filter(other -> !other.transports().isEmpty() && other.conflictsWith(rule))
            .filter(other -> !other.rejects() && !rule.covers(other) && !other.isForOtherSite())
            .filter(other -> rule.mentionsReplication() || !other.isForReplication(replicationUser))
            .findFirst()
            .map(other ->
                "the rule %s is hidden from connections that also match the earlier rule %s"
                    .formatted(rule, other));
  }
}
