package org.rale.agentkeys;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The promise that each acknowledged commit is on at least {@code required} of these standbys.
 *
 * @param standbys ordered by name
 */
public record Quorum(List<String> standbys, int required) {
  /** No promise: the primary is alone. */
  public static final Quorum NONE = new Quorum(List.of(), 0);

  /** Returns the quorum that makes a majority of the servers together with the primary. */
  public static Quorum of(Collection<String> standbys) {
    return new Quorum(List.copyOf(new TreeSet<>(standbys)), (standbys.size() + 1) / 2);
  }

  /**
   * Parses the second word of {@link Key#SYNC}: {@code -}, a name, or {@code any1(a,b)}. Agents
   * that don't know fast failover find no standby in the last form, and so promote none.
   */
  static Quorum parse(String word) {
    int open = word.indexOf('(');
    if (word.startsWith("any") && open > 0 && word.endsWith(")")) {
      return checked(
          word.substring("any".length(), open), word.substring(open + 1, word.length() - 1));
    }
    return Text.isName(word) && !word.equals("-") ? of(List.of(word)) : NONE;
  }

  /** Parses synchronous_standby_names as {@link #names} writes it; all else promises nothing. */
  public static Quorum parseNames(String names) {
    int open = names.indexOf(" (");
    if (names.startsWith("ANY ") && open >= "ANY ".length() && names.endsWith(")")) {
      String list = names.substring(open + 2, names.length() - 1);
      return checked(names.substring("ANY ".length(), open), list.replace("\"", ""));
    }
    return Text.isName(names) ? of(List.of(names)) : NONE;
  }

  private static Quorum checked(String count, String list) {
    Set<String> names = new TreeSet<>(List.of(list.split(",")));
    long required = Text.number(count);
    for (String name : names) {
      if (!Text.isName(name)) {
        return NONE;
      }
    }
    return required < 1 || required > names.size()
        ? NONE
        : new Quorum(List.copyOf(names), (int) required);
  }

  /**
   * Returns the value of {@link Key#SYNC}.
   *
   * @param term see {@link ClusterState#term}
   */
  public String encode(String primary, long term) {
    if (isEmpty()) {
      return primary + " -";
    }
    return term == 0
        ? primary + " " + standbys.getFirst()
        : primary + " any" + required + "(" + String.join(",", standbys) + ") term=" + term;
  }

  /** Returns synchronous_standby_names. A single name has no quotes. */
  public String names() {
    return standbys.size() <= 1
        ? String.join("", standbys)
        : "ANY " + required + " (\"" + String.join("\",\"", standbys) + "\")";
  }

  public boolean isEmpty() {
    return standbys.isEmpty();
  }

  public boolean contains(String standby) {
    return standbys.contains(standby);
  }

  /**
   * Returns how many of the standbys a failover needs. One of any so many has each acknowledged
   * commit, and the rest are too few to acknowledge another.
   */
  public int neededForFailover() {
    return standbys.size() - required + 1;
  }

  /** Returns whether keeping this promise keeps the other one. */
  public boolean implies(Quorum other) {
    int certain = required;
    for (String standby : standbys) {
      certain -= other.contains(standby) ? 0 : 1;
    }
    return other.isEmpty() || certain >= other.required;
  }

  /** Returns a promise that each of the two implies. */
  public Quorum union(Quorum other) {
    if (isEmpty() || other.isEmpty()) {
      return NONE;
    }
    Set<String> all = new TreeSet<>(standbys);
    all.addAll(other.standbys);
    return new Quorum(List.copyOf(all), Math.min(required, other.required));
  }

  @Override
  public String toString() {
    return standbys.size() <= 1
        ? String.join("", standbys)
        : required + " of " + String.join(", ", standbys);
  }
}
