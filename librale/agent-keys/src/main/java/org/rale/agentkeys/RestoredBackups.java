package org.rale.agentkeys;

import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The value of {@link Key#RESTORED_BACKUPS}: {@code version=1 LABEL=SECONDS ...}, which tells when
 * this cluster last restored each backup and opened its database. The latest backups are kept.
 */
public final class RestoredBackups {
  private static final int MAX_BACKUPS = 100;
  private static final String LABEL = "\\d{8}-\\d{6}F(_\\d{8}-\\d{6}[DI])?";

  private RestoredBackups() {}

  /** Returns when a backup was last restored, if that is known. */
  public static Optional<Instant> when(ClusterState state, String label) {
    return Optional.ofNullable(stored(state).get(label)).map(Instant::ofEpochSecond);
  }

  /**
   * Returns the update that records a restore. It has no condition, since nothing depends on it.
   */
  public static Update record(ClusterState state, String label, Instant now) {
    NavigableMap<String, Long> times = stored(state);
    if (label.matches(LABEL)) {
      times.put(label, now.getEpochSecond());
    }
    return Update.NONE.put(
        Key.RESTORED_BACKUPS,
        times.descendingMap().entrySet().stream()
            .limit(MAX_BACKUPS)
            .map(each -> " " + each.getKey() + "=" + each.getValue())
            .collect(Collectors.joining("", "version=1", "")));
  }

  private static NavigableMap<String, Long> stored(ClusterState state) {
    Map<String, String> fields = Text.fields(state.get(Key.RESTORED_BACKUPS).value());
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
