package org.rale.pg.server.configuration;

import java.util.ArrayList;
import java.util.List;

/** Adds one access rule to a list, or removes one, whatever its spelling. It is pure. */
public final class RuleList {
  private final List<String> lines;
  private final List<AccessRule> rules;

  public RuleList(List<String> lines) {
    this.lines = List.copyOf(lines);
    this.rules = AccessRule.of(lines);
  }

  public boolean contains(AccessRule rule) {
    return rules.stream().anyMatch(rule::isSameAs);
  }

  /**
   * Returns the list with the rule. PostgreSQL uses the first rule that matches, so the new one
   * goes before the first that is wider, and otherwise last. A rejection also goes before any rule
   * that it overlaps with, unless that one is narrower, and so an exception to it.
   */
  public List<String> with(AccessRule rule) {
    List<String> next = new ArrayList<>(lines);
    if (!contains(rule)) {
      next.add((int) rules.stream().takeWhile(each -> !precedes(rule, each)).count(), rule.text());
    }
    return next;
  }

  private static boolean precedes(AccessRule added, AccessRule other) {
    if (other.covers(added)) {
      return true;
    } else if (added.rejects()) {
      return added.conflictsWith(other) && !added.covers(other);
    }
    // A rule for one user is an exception to one for all, even if only the latter requires TLS. But
    // a rejection of connections without TLS is meant for everybody.
    return !other.rejects()
        && other.isComplete()
        && other.conflictsWith(added)
        && other.coversClientsOf(added)
        && !added.coversClientsOf(other);
  }

  public List<String> without(AccessRule rule) {
    return rules.stream().filter(each -> !each.isSameAs(rule)).map(AccessRule::text).toList();
  }

  /**
   * Returns the earlier rules that overlap with this one, and that have another method or other
   * options.
   */
  public List<AccessRule> exceptionsTo(AccessRule rule) {
    return rules.stream()
        .takeWhile(each -> !each.isSameAs(rule))
        .filter(each -> each.isComplete() && each.conflictsWith(rule))
        .toList();
  }

  /** Returns the first rule that matches all connections of this one, if that rule admits them. */
  public List<AccessRule> admitting(AccessRule rule) {
    return rules.stream()
        .filter(each -> each.covers(rule))
        .limit(1)
        .filter(each -> !each.rejects())
        .toList();
  }
}
