package org.rale.agentkeys;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What a needless failover would destroy, now or within the last day. While there is any such
 * thing, each agent without a pause_tolerance of its own waits longer for a server that pauses.
 *
 * @param endedAt for each slot's name, and for {@link #UNLOGGED}, since when it has not been at
 *     risk, in epoch seconds; 0 while it is
 */
public record PauseRisks(Map<String, Long> endedAt) {
  public static final PauseRisks NONE = new PauseRisks(Map.of());

  /** Stands for the rows of all unlogged tables. No slot can have this name. */
  public static final String UNLOGGED = "unlogged-tables";

  /** A table that each night's job fills and empties must not change the timeouts twice a day. */
  public static final Duration MEMORY = Duration.ofDays(1);

  /** One entry is enough for the decision, so those that would be forgotten first are left out. */
  static final int MAX_ENTRIES = 8;

  private static final String VERSION = "1";

  public PauseRisks {
    Map<String, Long> kept = new TreeMap<>();
    new TreeMap<>(endedAt)
        .entrySet().stream()
            .filter(each -> each.getValue() >= 0 && isEntry(each.getKey()))
            .sorted(
                Comparator.comparingLong(
                    each -> each.getValue() == 0 ? Long.MIN_VALUE : -each.getValue()))
            .limit(MAX_ENTRIES)
            .forEach(each -> kept.put(each.getKey(), each.getValue()));
    endedAt = Collections.unmodifiableMap(kept);
  }

  private static boolean isEntry(String name) {
    return name.equals(UNLOGGED) || (name.length() < 64 && Text.consistsOf(name, "_"));
  }

  /** Returns the content of {@link Key#PAUSE_RISKS}; {@link #NONE} if it can't be read. */
  public static PauseRisks of(ClusterState cluster) {
    if (!cluster.has(Key.PAUSE_RISKS)) {
      return NONE;
    }
    Map<String, String> fields = Text.fields(cluster.get(Key.PAUSE_RISKS).value());
    Map<String, Long> entries = new TreeMap<>();
    if (VERSION.equals(fields.get("version"))) {
      for (String entry : fields.getOrDefault("risks", "").split(",", -1)) {
        String[] parts = entry.split(":", 2);
        entries.put(parts[0], parts.length == 2 ? Text.number(parts[1]) : Text.UNKNOWN);
      }
    }
    return new PauseRisks(entries);
  }

  /** Returns the value of {@link Key#PAUSE_RISKS}. */
  public String encode() {
    return endedAt.entrySet().stream()
        .map(each -> each.getKey() + ":" + each.getValue())
        .collect(Collectors.joining(",", "version=" + VERSION + " risks=", ""));
  }

  public boolean isEmpty() {
    return endedAt.isEmpty();
  }

  /**
   * Returns the record after a look at the primary.
   *
   * @param present what is at risk now
   * @param settled which other entries are forgotten at once
   */
  public PauseRisks next(Collection<String> present, Predicate<String> settled, long epochSecond) {
    Map<String, Long> entries = new TreeMap<>();
    endedAt.forEach((name, second) -> {
      // A time in the future is from a wrong clock, and would keep the entry for as long.
      long end = second == 0 ? epochSecond : Math.min(second, epochSecond);
      if (epochSecond - end < MEMORY.toSeconds() && !settled.test(name)) {
        entries.put(name, end);
      }
    });
    present.forEach(name -> entries.put(name, 0L));
    return new PauseRisks(entries);
  }

  /** Returns a clause, such as "a failover would lose the slot feed". There must be an entry. */
  public String reason() {
    boolean present = endedAt.containsValue(0L);
    List<String> slots = new ArrayList<>(endedAt.keySet());
    slots.removeIf(name -> present && endedAt.getOrDefault(name, 0L) != 0);
    List<String> things = new ArrayList<>();
    if (slots.remove(UNLOGGED)) {
      things.add("the rows of unlogged tables");
    }
    if (!slots.isEmpty()) {
      things.addFirst((slots.size() == 1 ? "the slot " : "the slots ") + String.join(", ", slots));
    }
    return (present ? "a failover would lose " : "less than a day ago, a failover would have lost ")
        + String.join(" and ", things);
  }
}
