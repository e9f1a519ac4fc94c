package org.rale.agentkeys.diagnosis;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ComparedSettings;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.EffectiveConfiguration.Value;
import org.rale.agentkeys.diagnosis.Difference.Kind;
import org.rale.agentkeys.diagnosis.Difference.Weight;

/**
 * Answers what would change if one server took over from another, within a site or between sites.
 * What either has not reported is no difference. It is pure.
 */
public record Comparison(Side primary, Side successor) {
  private static final int MAX_ENTRIES_SHOWN = 5;

  /**
   * @param place such as "on pg1" or "here"
   * @param agentSettings those of rale-pg that are to be compared
   */
  public record Side(
      String place, EffectiveConfiguration configuration, Map<String, String> agentSettings) {}

  /** Returns the access rules first, and the settings by name. */
  public List<Difference> differences() {
    List<Difference> found = new ArrayList<>();
    for (Topic topic : Topic.values()) {
      ofFiles(topic).ifPresent(found::add);
    }
    Map<String, Value> present = primary.configuration.settings();
    Map<String, Value> next = successor.configuration.settings();
    if (present != null && next != null) {
      Set<String> names = new TreeSet<>(present.keySet());
      names.addAll(next.keySet());
      names.forEach(name -> ofSetting(name).ifPresent(found::add));
    }
    new TreeSet<>(primary.agentSettings.keySet())
        .forEach(name -> ofAgentSetting(name).ifPresent(found::add));
    return found;
  }

  private Optional<Difference> ofSetting(String name) {
    Value present = primary.configuration.setting(name);
    Value next = successor.configuration.setting(name);
    if (!ComparedSettings.includes(name)
        || primary.configuration.pending().contains(name)
        // The agent turns TLS on only at the administrator's wish.
        || (!name.equals("ssl") && (isAgents(present) || isAgents(next)))
        || areAlike(present, next)) {
      return Optional.empty();
    }
    boolean minor =
        ComparedSettings.isMinor(name, shown(present))
            || ComparedSettings.isMinor(name, shown(next));
    boolean pending = successor.configuration.pending().contains(name);
    if (minor && pending) {
      return Optional.empty();
    }
    String phrase =
        isDigest(present) || isDigest(next)
            ? name + " has another value"
            : contrast(name, shown(present), shown(next));
    Weight weight = pending ? Weight.UNTIL_RESTART : minor ? Weight.MINOR : weight(name);
    return Optional.of(new Difference(Kind.SETTING, name, weight, List.of(phrase)));
  }

  private boolean areAlike(@Nullable Value present, @Nullable Value next) {
    if ((present == null || present.usual()) && (next == null || next.usual())) {
      return true;
    }
    return present != null
        && next != null
        && (present.text().equals(next.text())
            || present.neutral().equals(next.neutral())
            || (present.isDigest() && next.isDigest() && !haveSameKey()));
  }

  private boolean haveSameKey() {
    return primary.configuration.key().equals(successor.configuration.key());
  }

  private static boolean isAgents(@Nullable Value value) {
    return value != null && value.origin() == Origin.AGENT;
  }

  private static boolean isDigest(@Nullable Value value) {
    return value != null && value.isDigest();
  }

  private static String shown(@Nullable Value value) {
    return value == null ? "the default" : value.text();
  }

  private String contrast(String name, String present, String next) {
    return "%s is %s %s and %s %s"
        .formatted(
            name,
            present.isEmpty() ? "empty" : present,
            primary.place,
            next.isEmpty() ? "empty" : next,
            successor.place);
  }

  private Weight weight(String name) {
    return isChanging(name) ? Weight.MINOR : Weight.SERIOUS;
  }

  private boolean isChanging(String name) {
    return primary.configuration.changing().contains(name)
        || successor.configuration.changing().contains(name);
  }

  private Optional<Difference> ofAgentSetting(String name) {
    String present = primary.agentSettings.get(name);
    String next = successor.agentSettings.get(name);
    return present == null || next == null || present.equals(next)
        ? Optional.empty()
        : Optional.of(
            new Difference(
                Kind.AGENT_SETTING, name, weight(name), List.of(contrast(name, present, next))));
  }

  private Optional<Difference> ofFiles(Topic topic) {
    Entries present = primary.configuration.files().get(topic);
    Entries next = successor.configuration.files().get(topic);
    if (present == null || next == null || present.digest().equals(next.digest())) {
      return Optional.empty();
    }
    List<String> phrases = phrases(topic, present.entries(), next.entries());
    Kind kind =
        switch (topic) {
          case RULES -> Kind.RULES;
          case MAPS -> Kind.MAPS;
          case AUTHORITIES -> Kind.AUTHORITIES;
          case REVOCATIONS -> Kind.REVOCATIONS;
        };
    return phrases.isEmpty()
        ? Optional.empty()
        : Optional.of(new Difference(kind, topic.word(), weight(topic.word()), phrases));
  }

  private List<String> phrases(
      Topic topic, @Nullable List<Item> present, @Nullable List<Item> next) {
    if (present == null || next == null) {
      // The digest of the rules covers their secrets.
      return topic == Topic.RULES && !haveSameKey()
          ? List.of()
          : List.of(topic.word() + " has other contents");
    }
    List<Item> ours = counted(topic, present);
    List<Item> theirs = counted(topic, next);
    Map<String, Item> onlyOurs = without(ours, theirs);
    Map<String, Item> onlyTheirs = without(theirs, ours);
    List<String> phrases = new ArrayList<>();
    for (Map.Entry<String, Item> each : onlyOurs.entrySet()) {
      phrases.add(
          describe(topic, each.getValue())
              + (onlyTheirs.remove(each.getKey()) == null
                  ? " is only " + primary.place
                  : topic == Topic.RULES ? " has other options" : " is not the same"));
    }
    onlyTheirs
        .values()
        .forEach(each -> phrases.add(describe(topic, each) + " is only " + successor.place));
    if (phrases.isEmpty()) {
      Map<String, Long> ranks = new HashMap<>();
      theirs.forEach(each -> ranks.put(each.id(), each.rank()));
      ours.stream()
          .filter(each -> each.rank() != ranks.getOrDefault(each.id(), each.rank()))
          .limit(1)
          .forEach(each -> phrases.add(describe(topic, each) + " has another place in the order"));
    }
    int more = phrases.size() - MAX_ENTRIES_SHOWN;
    if (more > 1) {
      phrases.subList(MAX_ENTRIES_SHOWN, phrases.size()).clear();
      phrases.add("%d more entries of %s differ".formatted(more, topic.word()));
    }
    return List.copyOf(phrases);
  }

  /** Returns the entries that can be compared at the moment. */
  private List<Item> counted(Topic topic, List<Item> entries) {
    if (topic == Topic.RULES && !haveSameKey()) {
      return entries.stream()
          .map(each -> new Item(each.label(), each.label(), 0, each.owner()))
          .toList();
    }
    boolean rotating = topic != Topic.RULES && isChanging(EffectiveConfiguration.ROTATION);
    return entries.stream().filter(each -> !(rotating && each.owner() == Owner.RALE)).toList();
  }

  /** Returns the entries that the others lack, by label. */
  private static Map<String, Item> without(List<Item> entries, List<Item> others) {
    Set<String> known = new TreeSet<>(others.stream().map(Item::id).toList());
    Map<String, Item> rest = new LinkedHashMap<>();
    entries.stream()
        .filter(each -> !known.contains(each.id()))
        .forEach(each -> rest.putIfAbsent(each.label(), each));
    return rest;
  }

  private static String describe(Topic topic, Item entry) {
    return switch (topic) {
      case RULES -> "the rule \"%s\"".formatted(entry.label());
      case MAPS -> "the line \"%s\" of pg_ident.conf".formatted(entry.label());
      case AUTHORITIES -> "the authority \"%s\" in ssl_ca_file".formatted(entry.label());
      case REVOCATIONS -> entry.label();
    };
  }
}
