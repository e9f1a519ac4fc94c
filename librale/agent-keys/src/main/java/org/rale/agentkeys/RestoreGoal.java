package org.rale.agentkeys;

import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What the options of a restore mean, however they were spelled.
 *
 * @param time empty for the end of the archive
 * @param timeline the one that is followed; 0 if it is yet to be chosen
 * @param repository a hash of its path, because a {@link Cutover} names no path
 */
public record RestoreGoal(Optional<Instant> time, long timeline, String stanza, String repository) {
  public static RestoreGoal of(Optional<Instant> time, long timeline, BackupPolicy source) {
    return new RestoreGoal(
        time,
        timeline,
        source.stanza(),
        UUID.nameUUIDFromBytes(source.path().getBytes(StandardCharsets.UTF_8)).toString());
  }

  /** Returns null if a field is missing or malformed. */
  static @Nullable RestoreGoal parse(Map<String, String> fields) {
    String to = fields.getOrDefault("to", "");
    long timeline = Text.number(fields.getOrDefault("timeline", ""));
    String stanza = fields.getOrDefault("stanza", "");
    String repository = fields.getOrDefault("repository", "");
    if (timeline < 1 || !Text.isName(stanza) || !Text.isName(repository)) {
      return null;
    }
    try {
      return new RestoreGoal(
          to.equals("latest") ? Optional.empty() : Optional.of(Instant.parse(to)),
          timeline,
          stanza,
          repository);
    } catch (DateTimeException e) {
      return null;
    }
  }

  String encode() {
    return "to=%s timeline=%d stanza=%s repository=%s"
        .formatted(time.map(Instant::toString).orElse("latest"), timeline, stanza, repository);
  }

  /** Returns the target for a message, with the time as {@code restore --to} accepts it. */
  public String describe() {
    return time.map(at -> at.toString().replace('T', ' ').replace("Z", " UTC"))
            .orElse("the latest commit")
        + " on timeline "
        + timeline;
  }
}
