package org.rale.pg.server.configuration;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Owner;

/** Reduces access rules and user maps to their effect, whatever their spelling. It is pure. */
public final class AccessEntries {
  private AccessEntries() {}

  /**
   * Returns the rules of pg_hba.conf. Two files have the same entries if they differ only in
   * repeated rules, and in the order of rules that no connection could both match with different
   * results.
   *
   * @param ignored the roles whose own rules are left out
   * @param secret makes the digest of a rule that has options
   */
  public static List<Item> ofRules(
      List<String> lines,
      List<String> ignored,
      UnaryOperator<String> secret,
      Function<AccessRule, Owner> owner) {
    List<Item> entries = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    Map<String, Long> ranks = new HashMap<>();
    RuleIndex earlier = new RuleIndex();
    for (AccessRule rule : AccessRule.of(lines)) {
      String connections =
          List.of(
                  rule.transports(),
                  new TreeSet<>(rule.databases()),
                  new TreeSet<>(rule.users()),
                  rule.network(),
                  rule.transports().isEmpty() ? "" : rule.method().getFirst())
              .toString();
      List<String> options = rule.method().stream().skip(1).toList();
      if (ignored.stream().anyMatch(rule::isOnlyFor) || !seen.add(connections + options)) {
        continue;
      }
      long rank =
          earlier.near(rule).stream()
              .filter(rule::conflictsWith)
              .mapToLong(each -> ranks.getOrDefault(each.text(), 0L) + 1)
              .max()
              .orElse(0);
      ranks.put(rule.text(), rank);
      earlier.add(rule);
      String id =
          Digests.ofPublic(
              connections + (options.isEmpty() ? "" : secret.apply(options.toString())));
      entries.add(new Item(id, label(rule), rank, owner.apply(rule)));
    }
    return entries;
  }

  /** A line that is no rule may be a stray part of a password. */
  private static String label(AccessRule rule) {
    String quoted = rule.toString();
    return rule.transports().isEmpty() ? "(malformed)" : quoted.substring(1, quoted.length() - 1);
  }

  /** Returns the lines of pg_ident.conf, whose order has no effect. */
  static List<Item> ofMaps(List<String> lines) {
    return lines.stream()
        .map(line ->
            String.join(" ", AccessRule.fields(line).stream().map(AccessEntries::plain).toList()))
        .distinct()
        .map(line -> new Item(Digests.ofPublic(line), line, 0, Owner.ADMINISTRATOR))
        .toList();
  }

  /** Removes quotes that change nothing. */
  private static String plain(String field) {
    return field.matches("\"(?!all\")[\\w.-]+\"") ? field.substring(1, field.length() - 1) : field;
  }
}
