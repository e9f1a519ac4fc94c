package org.rale.postgres;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/**
 * One version of the PostgreSQL settings and access rules that all servers of a cluster share.
 * Settings can run programs, so its keys lie below {@link #ROOT}, where only administrators write.
 *
 * @param number counts the versions from 1
 * @param epochMs when it was made, by the clock of the command's machine
 * @param author the user and the server that made it
 * @param settings the values by name, without quotes or escapes
 * @param rules the lines for pg_hba.conf; empty if every server keeps its own
 */
public record SharedConfiguration(
    long number, long epochMs, String author, Map<String, String> settings, List<String> rules) {
  /** The directory with one directory for each cluster, which has the keys below. */
  public static final String ROOT = "pg-config/";

  public static final String CURRENT = "current";

  /** A version that the agents are to test, on the lease of the waiting command. */
  public static final String PROPOSAL = "proposal";

  public static final String HISTORY = "history/";
  public static final int KEPT = 100;
  public static final int MAX_BYTES = 256 << 10;
  public static final SharedConfiguration NONE =
      new SharedConfiguration(0, 0, "", Map.of(), List.of());

  /** Begins a text that only the database servers can read. */
  public static final String ENCRYPTED_PREFIX = "rale-encrypted:";

  public static final Pattern ENCRYPTED = Pattern.compile(ENCRYPTED_PREFIX + "((?:[0-9a-f]{2})++)");

  /** The latest format. It is used only if a text is encrypted; release 0.4 reads only format 1. */
  public static final int VERSION = 2;

  private static final String NAME = "[a-z_][a-z0-9_]*(\\.[a-z_][a-z0-9_]*)?";
  private static final String HAS_CONTROL = "(?s).*[\\p{Cntrl}&&[^\\t]].*";

  /** The settings that the agent controls, or that describe one server. */
  private static final String NOT_SHAREABLE =
      "port|listen_addresses|unix_socket_directories|cluster_name|hot_standby|wal_log_hints"
          + "|full_page_writes|update_process_title|wal_(sender|receiver)_timeout|recovery_target.*"
          + "|recovery_min_apply_delay|primary_(conninfo|slot_name)|synchronous_standby_names"
          + "|data_directory|(config|hba|ident|external_pid|promote_trigger)_file"
          + "|include(_dir|_if_exists)?|rale\\..*";

  public SharedConfiguration {
    settings = Collections.unmodifiableSortedMap(new TreeMap<>(settings));
    rules = List.copyOf(rules);
  }

  /** Returns whether a setting, named in lower case, may have one value on all servers. */
  public static boolean isShareable(String name) {
    return name.matches(NAME) && !name.matches(NOT_SHAREABLE);
  }

  /** Returns why this version must not be written into the files, if there is a reason. */
  public Optional<String> fault() {
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      String name = Text.printable(setting.getKey(), 80);
      if (!setting.getKey().matches(NAME)) {
        return Optional.of('"' + name + "\" is not the name of a setting");
      } else if (!isShareable(name)) {
        return Optional.of(
            name + " can't be shared, because rale-pg controls it or it describes one server");
      } else if (setting.getValue().matches(HAS_CONTROL)) {
        return Optional.of("the value of " + name + " contains a control character");
      }
    }
    for (String rule : rules) {
      if (rule.matches(HAS_CONTROL) || rule.endsWith("\\") || rule.strip().startsWith("#")) {
        return Optional.of(
            '"' + Text.printable(rule, 200) + "\" is not an access rule on one line");
      }
    }
    return Bytes.utf8(encode()).length() > MAX_BYTES
        ? Optional.of("the configuration is larger than " + Text.size(MAX_BYTES))
        : Optional.empty();
  }

  /** Returns whether any value or rule contains an encrypted text. */
  public boolean isEncrypted() {
    return !encryptedSettings().isEmpty() || hasEncryptedRule();
  }

  /** Returns the names of the settings whose values contain an encrypted text. */
  public List<String> encryptedSettings() {
    return settings.keySet().stream()
        .filter(name -> ENCRYPTED.matcher(settings.get(name)).find())
        .toList();
  }

  public boolean hasEncryptedRule() {
    return rules.stream().anyMatch(ENCRYPTED.asPredicate());
  }

  /** Returns a copy with other contents. */
  public SharedConfiguration with(Map<String, String> newSettings, List<String> newRules) {
    return new SharedConfiguration(number, epochMs, author, newSettings, newRules);
  }

  /** Returns the settings as lines for postgresql.conf. */
  public List<String> settingLines() {
    List<String> lines = new ArrayList<>();
    settings.forEach(
        (name, value) ->
            lines.add(name + " = '" + value.replace("\\", "\\\\").replace("'", "''") + "'"));
    return lines;
  }

  /** Returns the name of its key in the history. */
  public String historyPath() {
    return HISTORY + number % KEPT;
  }

  /** Returns the value for the store. */
  public String encode() {
    return addTo(
            JsonLine.object()
                .field("version", isEncrypted() ? VERSION : 1)
                .field("number", number)
                .field("at", epochMs))
        .end();
  }

  /** Writes the members {@code author}, {@code settings} and {@code rules}. */
  public JsonLine addTo(JsonLine json) {
    json.field("author", author).name("settings").open('{');
    settings.forEach(json::field);
    return json.close('}').strings("rules", rules);
  }

  /**
   * Reverses {@link #encode}.
   *
   * @throws MalformedException if the value is damaged, has a {@link #fault}, or is of a later
   *     release
   */
  public static SharedConfiguration parse(String value) throws MalformedException {
    JsonObject json = JsonObject.parse(Bytes.utf8(value).shared());
    if (json.number("version") < 1 || json.number("version") > VERSION) {
      throw new MalformedException("the format of a later release");
    }
    JsonObject members = JsonObject.of(json.members().getOrDefault("settings", ""));
    Map<String, String> settings = new TreeMap<>();
    for (String name : members.members().keySet()) {
      settings.put(name, members.text(name));
    }
    SharedConfiguration parsed =
        new SharedConfiguration(
            json.number("number"),
            json.number("at"),
            Text.printable(json.text("author"), 120),
            settings,
            json.texts("rules"));
    Optional<String> fault = parsed.fault();
    if (fault.isPresent()) {
      throw new MalformedException(fault.get());
    }
    return parsed;
  }
}
