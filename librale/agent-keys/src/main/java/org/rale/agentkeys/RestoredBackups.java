package org.rale.agentkeys;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The values of {@link Key#RESTORED_BACKUPS} and {@link Key#UNRESTORABLE_BACKUPS}: {@code version=1
 * LABEL=SECONDS ...}. The first tells when this cluster last restored each backup and opened its
 * database, and the second when a restore found its files damaged. The latest backups are kept.
 */
public final class RestoredBackups {
  private static final int MAX_BACKUPS = 100;
  private static final String LABEL = "\\d{8}-\\d{6}F(_\\d{8}-\\d{6}[DI])?";

  private RestoredBackups() {}

  /** Returns when a backup was last restored, if that is known. */
  public static Optional<Instant> when(ClusterState state, String label) {
    return Optional.ofNullable(stored(state, Key.RESTORED_BACKUPS).get(label))
        .map(Instant::ofEpochSecond);
  }

  /**
   * Returns the update that records a restore. It has no condition, since nothing depends on it.
   */
  public static Update record(ClusterState state, String label, Instant now) {
    return record(state, Key.RESTORED_BACKUPS, List.of(label), now);
  }

  /** Returns the labels of the backups whose files a restore has found damaged. */
  public static Set<String> failed(ClusterState state) {
    return stored(state, Key.UNRESTORABLE_BACKUPS).keySet();
  }

  /** Returns the update that records the damaged backups of a reply, if any of them is new. */
  public static Update recordFailures(ClusterState state, Order.Reply reply, Instant now) {
    List<String> labels =
        TypedReply.DamagedBackups.read(reply).labels().stream()
            .filter(label -> label.matches(LABEL) && !failed(state).contains(label))
            .toList();
    return labels.isEmpty() ? Update.NONE : record(state, Key.UNRESTORABLE_BACKUPS, labels, now);
  }

  private static Update record(ClusterState state, Key key, List<String> labels, Instant now) {
    NavigableMap<String, Long> times = stored(state, key);
    labels.stream()
        .filter(label -> label.matches(LABEL))
        .forEach(label -> times.put(label, now.getEpochSecond()));
    return Update.NONE.put(
        key,
        times.descendingMap().entrySet().stream()
            .limit(MAX_BACKUPS)
            .map(each -> " " + each.getKey() + "=" + each.getValue())
            .collect(Collectors.joining("", "version=1", "")));
  }

  private static NavigableMap<String, Long> stored(ClusterState state, Key key) {
    Map<String, String> fields = Text.fields(state.get(key).value());
    NavigableMap<String, Long> times = new TreeMap<>();
    fields.forEach((label, seconds) -> {
      if ("1".equals(fields.get("version"))
          && label.matches(LABEL)
          && seconds.matches("\\d{1,11}")) {
        times.put(label, Text.number(seconds));
      }
    });
    return times;
  }
}
