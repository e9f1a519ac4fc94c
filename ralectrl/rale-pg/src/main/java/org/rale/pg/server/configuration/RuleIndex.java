package org.rale.pg.server.configuration;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds the access rules that may share a connection with another, without looking at each. */
final class RuleIndex {
  /** Stands for all keywords and patterns. */
  private static final String ANY = "";

  private final List<AccessRule> rules = new ArrayList<>();
  private final Map<String, BitSet> byDatabase = new HashMap<>();
  private final Map<String, BitSet> byUser = new HashMap<>();
  private final Map<BigInteger, BitSet> byMask = new HashMap<>();
  private final Map<List<BigInteger>, BitSet> byRange = new HashMap<>();

  void add(AccessRule rule) {
    rule.databases().forEach(name -> note(byDatabase, AccessRule.isName(name) ? name : ANY));
    rule.users().forEach(name -> note(byUser, AccessRule.isName(name) ? name : ANY));
    note(byMask, rule.network().mask());
    note(byRange, List.of(rule.network().mask(), rule.network().address()));
    rules.add(rule);
  }

  private <K> void note(Map<K, BitSet> index, K key) {
    index.computeIfAbsent(key, _ -> new BitSet()).set(rules.size());
  }

  /** Returns, in their order, at least all complete rules that may overlap with this one. */
  List<AccessRule> near(AccessRule rule) {
    Network network = rule.network();
    BitSet found = new BitSet();
    byMask.forEach((mask, all) ->
        found.or(
            mask.and(network.mask()).equals(mask)
                ? byRange.getOrDefault(List.of(mask, network.address().and(mask)), new BitSet())
                : all));
    restrict(found, byDatabase, rule.databases());
    restrict(found, byUser, rule.users());
    return found.stream().mapToObj(rules::get).toList();
  }

  private static void restrict(BitSet found, Map<String, BitSet> index, List<String> names) {
    if (names.stream().allMatch(AccessRule::isName)) {
      BitSet matching = new BitSet();
      Stream.concat(Stream.of(ANY), names.stream())
          .forEach(name -> matching.or(index.getOrDefault(name, new BitSet())));
      found.and(matching);
    }
  }
}
