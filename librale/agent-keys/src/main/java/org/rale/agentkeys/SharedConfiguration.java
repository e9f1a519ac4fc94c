package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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
 * @param overrides what this site has instead; see {@link #effective}
 */
public record SharedConfiguration(
    long number,
    long epochMs,
    String author,
    Map<String, String> settings,
    List<String> rules,
    SiteOverrides overrides) {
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

  /** The latest format. It is used only if there are overrides. */
  public static final int VERSION = 3;

  /** The format of a version in which a text is encrypted. */
  public static final int WITH_SECRETS = 2;

  private static final String NAME = "[a-z_][a-z0-9_]*(\\.[a-z_][a-z0-9_]*)?";
  private static final String HAS_CONTROL = "(?s).*[\\p{Cntrl}&&[^\\t]].*";

  /** The settings that the agent controls, or that describe one server. */
  private static final String NOT_SHAREABLE =
      "port|listen_addresses|unix_socket_directories|cluster_name|hot_standby|wal_log_hints"
          + "|full_page_writes|update_process_title|wal_(sender|receiver)_timeout|recovery_target.*"
          + "|recovery_min_apply_delay|primary_(conninfo|slot_name)|synchronous_standby_names"
          + "|data_directory|(config|hba|ident|external_pid|promote_trigger)_file"
          + "|include(_dir|_if_exists)?|rale\\..*";

  /** The settings that name a site's archive, slots or keys, and those that run its programs. */
  private static final String OF_ONE_SITE =
      "archive_.*|synchronized_standby_slots|ssl_(cert|key|ca)_file"
          + "|.*_command|.*\\.(.*_)?(.*command|.*cmd|script|program)s?";

  public SharedConfiguration {
    settings = Collections.unmodifiableSortedMap(new TreeMap<>(settings));
    rules = List.copyOf(rules);
  }

  /** Creates a version without overrides. */
  public SharedConfiguration(
      long number, long epochMs, String author, Map<String, String> settings, List<String> rules) {
    this(number, epochMs, author, settings, rules, SiteOverrides.NONE);
  }

  /** Returns whether a setting, named in lower case, never reaches the other site. */
  public static boolean belongsToSite(String name) {
    return name.matches(OF_ONE_SITE);
  }

  /** Returns what the servers are to have in their files. */
  public SharedConfiguration effective() {
    Map<String, String> values = new TreeMap<>(settings);
    values.putAll(overrides.settings());
    // A block with only this site's rules would replace all rules of each server.
    List<String> all =
        rules.isEmpty()
            ? rules
            : Stream.concat(overrides.rules().stream(), rules.stream()).toList();
    return with(values, all).with(overrides.with(Map.of(), List.of()));
  }

  /** Returns what two sites have in common. The numbers and times of two stores are unrelated. */
  public SharedConfiguration common() {
    Map<String, String> values = new TreeMap<>(settings);
    values.keySet().removeIf(SharedConfiguration::belongsToSite);
    return NONE.with(values, rules);
  }

  /** Returns a copy whose {@link #common} part is that of the other version. */
  public SharedConfiguration withCommonOf(SharedConfiguration other) {
    Map<String, String> values = new TreeMap<>(settings);
    values.keySet().removeIf(name -> !belongsToSite(name));
    values.putAll(other.common().settings);
    return with(values, other.rules);
  }

  /** Returns the {@link #overrides} as a version, for all that treats them like the rest. */
  public SharedConfiguration own() {
    return NONE.with(overrides.settings(), overrides.rules());
  }

  /** Returns a copy in which the same change is made to the shared part and to the overrides. */
  public SharedConfiguration map(UnaryOperator<SharedConfiguration> change) {
    SharedConfiguration own = change.apply(own());
    return change.apply(this).with(overrides.with(own.settings, own.rules));
  }

  /** Returns whether a setting, named in lower case, may have one value on all servers. */
  public static boolean isShareable(String name) {
    return name.matches(NAME) && !name.matches(NOT_SHAREABLE);
  }

  /** Returns why this version must not be written into the files, if there is a reason. */
  public Optional<String> fault() {
    return faults().stream().findFirst();
  }

  /** Like {@link #fault}, with all reasons. */
  public List<String> faults() {
    List<String> faults = faultsOfLines();
    faults.addAll(own().faultsOfLines());
    if (Bytes.utf8(encode()).length() > MAX_BYTES) {
      faults.add("the configuration is larger than " + Text.size(MAX_BYTES));
    }
    return faults;
  }

  private List<String> faultsOfLines() {
    List<String> faults = new ArrayList<>();
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      String name = Text.printable(setting.getKey(), 80);
      if (!setting.getKey().matches(NAME)) {
        faults.add('"' + name + "\" is not the name of a setting");
      } else if (!isShareable(name)) {
        faults.add(
            name + " can't be shared, because rale-pg controls it or it describes one server");
      } else if (setting.getValue().matches(HAS_CONTROL)) {
        faults.add("the value of " + name + " contains a control character");
      }
    }
    for (String rule : rules) {
      if (rule.matches(HAS_CONTROL) || rule.endsWith("\\") || rule.strip().startsWith("#")) {
        faults.add('"' + Text.printable(rule, 200) + "\" is not an access rule on one line");
      }
    }
    return faults;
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
    return new SharedConfiguration(number, epochMs, author, newSettings, newRules, overrides);
  }

  public SharedConfiguration with(SiteOverrides newOverrides) {
    return new SharedConfiguration(number, epochMs, author, settings, rules, newOverrides);
  }

  /** Returns the same contents as another version. */
  public SharedConfiguration as(long newNumber, long newEpochMs, String newAuthor) {
    return new SharedConfiguration(newNumber, newEpochMs, newAuthor, settings, rules, overrides);
  }

  /** Returns the oldest format that can hold it. */
  public int format() {
    return !overrides.equals(SiteOverrides.NONE) ? VERSION : isEncrypted() ? WITH_SECRETS : 1;
  }

  /** Returns the settings as lines for postgresql.conf. */
  public List<String> settingLines() {
    List<String> lines = new ArrayList<>();
    settings.forEach((name, value) -> lines.add(SettingLine.format(name, value)));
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
                .field("version", format())
                .field("number", number)
                .field("at", epochMs))
        .end();
  }

  /** Writes the members {@code author}, {@code settings}, {@code rules} and any {@code site}. */
  public JsonLine addTo(JsonLine json) {
    json.field("author", author).name("settings").open('{');
    settings.forEach(json::field);
    json.close('}').strings("rules", rules);
    return overrides.equals(SiteOverrides.NONE)
        ? json
        : overrides.addTo(json.name("site").open('{')).close('}');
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
    SharedConfiguration parsed =
        new SharedConfiguration(
            json.number("number"),
            json.number("at"),
            Text.printable(json.text("author"), 120),
            settingsIn(json),
            json.texts("rules"),
            json.has("site")
                ? SiteOverrides.parse(JsonObject.of(json.members().getOrDefault("site", "")))
                : SiteOverrides.NONE);
    Optional<String> fault = parsed.fault();
    if (fault.isPresent()) {
      throw new MalformedException(fault.get());
    }
    return parsed;
  }

  /** Returns the member {@code settings}, an object of texts. */
  public static Map<String, String> settingsIn(JsonObject json) throws MalformedException {
    JsonObject members = JsonObject.of(json.members().getOrDefault("settings", ""));
    Map<String, String> settings = new TreeMap<>();
    for (String name : members.members().keySet()) {
      settings.put(name, members.text(name));
    }
    return settings;
  }
}
