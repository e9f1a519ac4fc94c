package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/**
 * What an agent has made of the {@link SharedConfiguration}. Only agents that obey it write this
 * key, on their lease.
 *
 * @param current its result for the current version
 * @param proposal its result for the latest proposal
 * @param pendingRestart the settings that waited for a restart just after it applied the version
 * @param overrides the shared settings that have another value on this server
 * @param localValues what takes precedence over those, for all sessions
 * @param localRules the number of access rules that are neither shared nor for replication
 * @param hiddenRules warnings of the last rules in its pg_hba.conf that earlier ones hide
 * @param storeBehind whether its files have a later version than the store, as after a restore
 * @param editedRules whether it leaves pg_hba.conf alone, because the block was edited or removed
 * @param discarded the revision of the last {@link DiscardRequest} that it has dealt with; {@link
 *     Text#UNKNOWN} if its release knows none
 */
public record ConfigurationReport(
    Result current,
    Result proposal,
    List<String> pendingRestart,
    List<String> overrides,
    List<LocalValue> localValues,
    long localRules,
    List<String> hiddenRules,
    boolean storeBehind,
    boolean editedRules,
    long discarded) {
  private static final int VERSION = 1;
  private static final int MAX_ERROR_CHARS = 1200;
  private static final int MAX_NAMES = 200;
  private static final int MAX_HIDDEN_RULES = 20;

  /**
   * @param revision that of the key; 0 if there is none, or it could not be read
   * @param error why that version does not work here; empty if it does
   */
  public record Result(long revision, String error) {
    public static final Result NONE = new Result(0, "");

    public Result {
      error = Text.printable(error, MAX_ERROR_CHARS);
    }
  }

  /** Where a server has another value than the shared one from. */
  public enum Source {
    FILES,
    ALTER_SYSTEM,
    ALTER_ROLE_ALL,
    AGENT
  }

  /**
   * @param value empty if it is unknown, or could be a secret
   */
  public record LocalValue(String name, String value, Source source) {
    public LocalValue {
      name = Text.printable(name, 80);
      value = value.length() <= 80 && Text.consistsOf(value, "_.,:/+-") ? value : "";
    }

    private String encode() {
      return "name=%s value=%s source=%s".formatted(name, value, Text.word(source));
    }

    private static LocalValue parse(String text) {
      Map<String, String> fields = Text.fields(text);
      return new LocalValue(
          fields.getOrDefault("name", ""),
          fields.getOrDefault("value", ""),
          Text.constant(fields.getOrDefault("source", ""), Source.FILES));
    }
  }

  public ConfigurationReport {
    pendingRestart = names(pendingRestart);
    overrides = names(overrides);
    localValues = localValues.stream().limit(MAX_NAMES).toList();
    hiddenRules =
        hiddenRules.stream()
            .skip(Math.max(0, hiddenRules.size() - MAX_HIDDEN_RULES))
            .map(warning -> Text.printable(warning, MAX_ERROR_CHARS))
            .toList();
  }

  private static List<String> names(List<String> names) {
    return names.stream().limit(MAX_NAMES).map(name -> Text.printable(name, 80)).toList();
  }

  /** Returns the name of a server's key below {@code pg/CLUSTER/}. */
  public static String path(String node) {
    return Details.path("config/" + node);
  }

  /** Returns the value for the store. */
  public String encode() {
    return JsonLine.object()
        .field("version", VERSION)
        .field("current", current.revision)
        .field("current_error", current.error)
        .field("proposal", proposal.revision)
        .field("proposal_error", proposal.error)
        .strings("pending_restart", pendingRestart)
        .strings("overrides", overrides)
        .strings("local_values", localValues.stream().map(LocalValue::encode).toList())
        .field("local_rules", localRules)
        .strings("hidden_rules", hiddenRules)
        // BESIDE-0.9: without this, its commands refuse overrides for a site.
        .field("format", SharedConfiguration.VERSION)
        .field("store_behind", storeBehind)
        .field("edited_rules", editedRules)
        .field("discarded", discarded)
        .end();
  }

  /** Returns null if the value is malformed or of another version. */
  public static @Nullable ConfigurationReport parse(String value) {
    try {
      JsonObject json = JsonObject.parse(Bytes.utf8(value).shared());
      return json.number("version") != VERSION
          ? null
          : new ConfigurationReport(
              new Result(json.number("current"), json.text("current_error")),
              new Result(json.number("proposal"), json.text("proposal_error")),
              json.texts("pending_restart"),
              json.texts("overrides"),
              json.has("local_values")
                  ? json.texts("local_values").stream().map(LocalValue::parse).toList()
                  : List.of(),
              json.number("local_rules"),
              json.has("hidden_rules") ? json.texts("hidden_rules") : List.of(),
              json.has("store_behind") && json.flag("store_behind"),
              json.has("edited_rules") && json.flag("edited_rules"),
              json.has("discarded") ? json.number("discarded") : Text.UNKNOWN);
    } catch (MalformedException _) {
      return null;
    }
  }

  /** Returns what overrides this shared setting for all sessions, if anything does. */
  public Optional<LocalValue> localValue(String name) {
    return localValues.stream()
        .filter(each -> each.name.equals(name))
        .findFirst()
        .or(() ->
            overrides.contains(name)
                ? Optional.of(new LocalValue(name, "", Source.FILES))
                : Optional.empty());
  }

  /** Describes what overrides the shared configuration; empty if nothing does. */
  public String overridesNote() {
    List<String> all = new ArrayList<>(overrides);
    if (editedRules) {
      all.add("the edited pg_hba.conf");
    } else if (localRules > 0) {
      all.add(localRules + (localRules == 1 ? " rule" : " rules") + " in pg_hba.conf");
    }
    return all.isEmpty()
        ? ""
        : "local overrides of the shared configuration: " + String.join(", ", all);
  }
}
