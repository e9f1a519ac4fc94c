package org.rale.agentkeys;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How much a key below {@code pg/CLUSTER/} or {@code pg-config/CLUSTER/} resembles one that any
 * release of rale-pg has written. Other programs may use the same directories and the same names.
 */
public enum KeyLikeness {
  /** rale-pg has no key of this name. */
  NONE,
  /** Only the name is rale-pg's. */
  NAME,
  /** The value has rale-pg's form too, but that form is common, such as a number. */
  PLAUSIBLE,
  /** The value has a form that only rale-pg gives to a key of this name. */
  CERTAIN;

  /** The length of the beginning of a value that decides its form. */
  public static final int DECISIVE_CHARS = 1024;

  private static final String SERVER = "[\\w-]{1,40}";

  /** The names that {@link Key} lacks. */
  private static final Pattern OTHER_NAMES =
      Pattern.compile(
          "setup|received-configuration|(history|incident)/\\d+|detail/(request|switchover-refusal)"
              + "|(node|server|settings|detail/(node|settings|config|order))/"
              + SERVER);

  private static final Pattern CONFIGURATION_NAMES =
      Pattern.compile(
          "current|proposal|backup|order|shared-names|discard-edits|history/\\d+|turn/[\\w-]+");

  private static final Pattern VERSIONED =
      Pattern.compile("(version=\\d+ [\\w.-]+=|\\{\"version\":\\d+,\").*", Pattern.DOTALL);

  /** The forms of the values that have no version, by the name up to its slash. */
  private static final Map<String, String> CERTAIN_FORMS =
      Map.of(
          "primary", SERVER + " [0-9a-f]{16} \\d+",
          "system", "-?\\d{18,20}",
          "sync", "(" + SERVER + "|other\\.site) (-|any\\d+\\(\\S+\\) term=\\d+)",
          "position", "\\d+ \\d+",
          "resumed", "\\d+ \\d+",
          "setup", "node=\\S+ replication=.*",
          "node/", "id=\\S+ conn=\\S+ state=.*",
          "server/", "conn=\\S+ tl=\\d+ .*",
          "history/", "at=\\d+ tl=\\d+ from=.*");

  /** Keys that are always on a lease are missing here, since they never outlast the others. */
  private static final Map<String, String> PLAUSIBLE_FORMS =
      Map.ofEntries(
          Map.entry("sync", SERVER + " " + SERVER),
          Map.entry("last", SERVER),
          Map.entry("pause", SERVER),
          // A restore of the store writes these two beside any key named "system".
          Map.entry("restored", "[\\w-]+"),
          Map.entry("backup-hold", "version=\\d+ state=.*"),
          Map.entry("reason", "\\d+ \\S+( \\w+( \\d+)?)?"),
          Map.entry("system", "\\d+"),
          Map.entry("timeline", "\\d+"),
          Map.entry("former-timelines", "\\d+"),
          Map.entry("abandoned", "\\d+"),
          Map.entry("archived", "\\d+"),
          Map.entry("last-backup", "\\d+"),
          Map.entry("gap-backup", "\\d+"));

  private static final List<String> FIXED_NAMES =
      Arrays.stream(Key.values()).map(Key::path).toList();

  /** Judges a key by its name below {@code pg/CLUSTER/}, and by its value. */
  public static KeyLikeness of(String path, String value) {
    if (!FIXED_NAMES.contains(path) && !OTHER_NAMES.matcher(path).matches()) {
      return NONE;
    }
    String kind = path.contains("/") ? path.substring(0, path.indexOf('/') + 1) : path;
    String head = value.substring(0, Math.min(value.length(), DECISIVE_CHARS));
    String certain = CERTAIN_FORMS.get(kind);
    String plausible = PLAUSIBLE_FORMS.get(kind);
    if (certain == null && plausible == null) {
      return ofVersioned(head);
    } else if (certain != null && head.matches(certain)) {
      return CERTAIN;
    }
    return plausible != null && head.matches(plausible) ? PLAUSIBLE : NAME;
  }

  /** Judges a key by its name below {@code pg-config/CLUSTER/}, and by its value. */
  public static KeyLikeness ofConfiguration(String path, String value) {
    return CONFIGURATION_NAMES.matcher(path).matches() ? ofVersioned(value) : NONE;
  }

  private static KeyLikeness ofVersioned(String value) {
    return VERSIONED.matcher(value).matches() ? CERTAIN : NAME;
  }

  /** Returns whether rale-pg has certainly written one of the keys of this state. */
  public static boolean isCertain(ClusterState state) {
    return Stream.of(
            FIXED_NAMES.stream(),
            state.members().stream().map(AgentReport::path),
            state.servers().stream().map(server -> ClusterState.SERVER + server.name()))
        .flatMap(paths -> paths)
        .anyMatch(path -> of(path, state.get(path).value()) == CERTAIN);
  }
}
