package org.rale.agentkeys;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.MessageWord;

/**
 * A period in which a primary kept its role, but did not serve or protect commits as usual. The
 * store has the last hundred, in {@link ClusterState#INCIDENT}.
 *
 * @param epochMs when it began, by the server's clock; when it ended if that is not known
 * @param durationMs {@link Text#UNKNOWN} if it is not known, or if the period has not ended
 * @param ongoing whether it has not ended
 */
public record Incident(
    Kind kind,
    long epochMs,
    long durationMs,
    boolean ongoing,
    String server,
    long timeline,
    ChangeCause cause) {

  static final String VERSION = "1";

  /** The names are stored, and appear in the JSON of {@code rale-pg history}. */
  public enum Kind {
    /** The primary was stopped or frozen, and continued on the same timeline. */
    OUTAGE,
    /** Commits waited for synchronous replication. */
    COMMITS_WAITED,
    /** In mode on, commits were acknowledged without a standby, so no failover was possible. */
    NO_SYNCHRONOUS_STANDBY,
    /** A kind of a later release. */
    UNKNOWN;

    /** Returns the name in lower case, as programs see it. */
    public String word() {
      return Text.word(this);
    }
  }

  /**
   * Returns the incidents that this release can interpret, each once, the oldest first.
   *
   * @param records the keys in {@link ClusterState#INCIDENT}
   * @param unfinished see {@link IncidentLog#unfinished}
   */
  public static List<Incident> ordered(
      Collection<StoredValue> records, @Nullable Incident unfinished) {
    Map<List<Object>, Incident> distinct = new HashMap<>();
    Stream.concat(
            records.stream().map(entry -> parse(Text.fields(entry.value()), /* ongoing= */ false)),
            Stream.of(unfinished))
        .filter(Objects::nonNull)
        .forEach(each -> distinct.putIfAbsent(List.of(each.kind, each.epochMs), each));
    return distinct.values().stream()
        .sorted(Comparator.comparingLong(Incident::epochMs).thenComparing(Incident::kind))
        .toList();
  }

  static @Nullable Incident parse(Map<String, String> fields, boolean ongoing) {
    Kind kind = Text.constant(fields.getOrDefault("kind", ""), Kind.UNKNOWN);
    long epochMs = Text.number(fields.getOrDefault("at", ""));
    String server = fields.getOrDefault("server", "");
    if (!VERSION.equals(fields.get("version"))
        || kind == Kind.UNKNOWN
        || epochMs < 0
        || !Text.isName(server)) {
      return null;
    }
    return new Incident(
        kind,
        epochMs,
        Text.number(fields.getOrDefault("ms", "")),
        ongoing,
        server,
        Text.number(fields.getOrDefault("tl", "")),
        ChangeCause.parse(fields.getOrDefault("code", ""), fields.getOrDefault("cause", "")));
  }

  /** Returns its fields for the store, each after a blank. */
  String encode() {
    return " kind="
        + kind.word()
        + " at="
        + epochMs
        + " ms="
        + durationMs
        + " server="
        + server
        + " tl="
        + timeline
        + " code="
        + cause.code().word()
        + " cause="
        + MessageWord.encode(cause.message());
  }

  /** Returns this period as one that has ended after so long, or after an unknown time. */
  public Incident lasting(long ms) {
    return new Incident(kind, epochMs, ms, false, server, timeline, cause);
  }

  /** Returns whether applications could not commit. */
  public boolean stoppedWrites() {
    return kind != Kind.NO_SYNCHRONOUS_STANDBY;
  }

  /** Returns when it ended, or {@link #epochMs} if that is not known. */
  public long endMs() {
    return epochMs + Math.max(0, durationMs);
  }

  /** Returns the time that lists show: as for a promotion, when writes resumed if they stopped. */
  public long listedMs() {
    return stoppedWrites() ? endMs() : epochMs;
  }
}
