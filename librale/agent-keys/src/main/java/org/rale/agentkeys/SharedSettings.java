package org.rale.agentkeys;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The agents' own settings that are kept once for the cluster, in {@link Key#AGENT_SETTINGS}:
 * {@code version=1 NAME=STAMP:VALUE ...}. A setting that was reset has only its stamp. A value is
 * encoded as in a URL, with {@code ~} for {@code %}.
 *
 * <p>Each agent keeps a copy in its {@link Roster}. The stamps let it tell for each setting whether
 * its copy or a restored store has the later change, so a restore undoes none (P-27).
 */
public record SharedSettings(Map<String, Entry> entries) {
  public static final SharedSettings NONE = new SharedSettings(Map.of());

  public static final String MODE = "synchronous_mode";

  /**
   * The settings that can be shared. Whoever can write the cluster's keys can choose their values,
   * so none of them names a program, a file, a login or an address.
   */
  public static final List<String> NAMES =
      List.of(
          MODE,
          "failover",
          Traits.PAUSE_TOLERANCE,
          "health_timeout",
          "stall_timeout",
          "primary_start_timeout",
          "maximum_lag",
          "stand_in",
          "wait_for_other_site",
          "slot_size",
          "slot_timeout",
          "durability_exceptions",
          Inventory.ACCEPTED_WARNINGS);

  /** An agent's report leaves out a longer value. */
  public static final int MAX_VALUE_CHARS = 1200;

  private static final String VERSION = "1";

  /** Far beyond any clock, and yet far enough from overflowing. */
  private static final long MAX_STAMP = 1L << 56;

  /**
   * The last change of one setting.
   *
   * @param stamp the time of that change in epoch milliseconds, or more if an earlier change has a
   *     later time
   * @param value empty if the setting was reset
   */
  public record Entry(long stamp, String value) {
    private static final Comparator<Entry> ORDER =
        Comparator.comparingLong(Entry::stamp).thenComparing(Entry::value);
  }

  /**
   * What an agent that obeys the shared settings says about them.
   *
   * @param stamp the {@link SharedSettings#stamp} of those that it knows
   * @param file the values that it would have without them, spelled as in {@link
   *     Inventory#settings}
   * @param unused the settings whose last change it cannot use
   */
  public record Report(long stamp, Map<String, String> file, List<String> unused) {
    public Report {
      Map<String, String> known = new TreeMap<>(file);
      known.keySet().retainAll(NAMES);
      file = Collections.unmodifiableMap(known);
      unused = NAMES.stream().filter(unused::contains).toList();
    }
  }

  public SharedSettings {
    entries = Collections.unmodifiableMap(new TreeMap<>(entries));
  }

  /**
   * Returns, for a hint, how to give a setting one value on all servers.
   *
   * @param shared whether the agents obey the shared settings
   */
  public static String howToSet(boolean shared, String name, String value) {
    return shared
        ? "run rale-pg config set %s=%s".formatted(name, value)
        : "set %s = %s in every rale-pg.conf, and run rale-pg reload --all".formatted(name, value);
  }

  /** Returns whether every running agent obeys the shared settings. */
  public static boolean areObeyed(ClusterState state) {
    return state.members().stream()
        .allMatch(member -> member.agent().inventory().sharing() != null);
  }

  /** Returns null if the key has a value that this release cannot read. */
  public static @Nullable SharedSettings of(ClusterState state) {
    return state.has(Key.AGENT_SETTINGS) ? parse(state.get(Key.AGENT_SETTINGS).value()) : NONE;
  }

  /**
   * Reverses {@link #encode}; returns null for any other text. Names that are not among the {@link
   * #NAMES} are left out.
   */
  public static @Nullable SharedSettings parse(String text) {
    Map<String, String> fields = Text.fields(text);
    if (!VERSION.equals(fields.get("version"))) {
      return null;
    }
    Map<String, Entry> entries = new TreeMap<>();
    for (String name : NAMES) {
      String field = fields.get(name);
      if (field == null) {
        continue;
      }
      String[] parts = field.split(":", 2);
      long stamp = Text.number(parts[0]);
      String value = parts.length == 2 ? decode(parts[1]) : "";
      if (stamp <= 0 || stamp > MAX_STAMP || value == null || !isStorable(value)) {
        return null;
      }
      entries.put(name, new Entry(stamp, value));
    }
    return new SharedSettings(entries);
  }

  /** Returns whether a value is short enough, and has no control characters. */
  public static boolean isStorable(String value) {
    return Text.printable(value, MAX_VALUE_CHARS).equals(value);
  }

  private static @Nullable String decode(String value) {
    try {
      return URLDecoder.decode(value.replace('~', '%'), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  public String encode() {
    StringBuilder text = new StringBuilder("version=" + VERSION);
    entries.forEach((name, entry) -> {
      text.append(' ').append(name).append('=').append(entry.stamp());
      if (!entry.value().isEmpty()) {
        String value = URLEncoder.encode(entry.value(), StandardCharsets.UTF_8);
        text.append(':').append(value.replace("*", "%2A").replace('%', '~'));
      }
    });
    return text.toString();
  }

  /** Returns the settings that have a value, by name. */
  public Map<String, String> values() {
    Map<String, String> values = new TreeMap<>();
    entries.forEach((name, entry) -> values.put(name, entry.value()));
    values.values().removeIf(String::isEmpty);
    return values;
  }

  /** Returns the stamp of the last change; 0 if there has been none. */
  public long stamp() {
    return entries.values().stream().mapToLong(Entry::stamp).max().orElse(0);
  }

  /** Returns the settings after these changes, in which an empty value resets a setting. */
  public SharedSettings with(Map<String, String> changes, long epochMs) {
    long stamp = Math.max(stamp() + 1, epochMs);
    Map<String, Entry> next = new TreeMap<>(entries);
    changes.forEach((name, value) -> next.put(name, new Entry(stamp, value)));
    return new SharedSettings(next);
  }

  /** Returns the later change of each setting. */
  public SharedSettings merge(SharedSettings other) {
    Map<String, Entry> later = new TreeMap<>(entries);
    other.entries.forEach(
        (name, entry) -> later.merge(name, entry, BinaryOperator.maxBy(Entry.ORDER)));
    return new SharedSettings(later);
  }
}
