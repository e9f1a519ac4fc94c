package org.rale.pg.site;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.Text;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.server.configuration.AccessFile;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.InheritedLines;
import org.rale.pg.server.configuration.Secrets;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/**
 * What an agent tells the other site about its server's configuration. Like the {@link
 * org.rale.pg.rules.model.ServerReport}, it lies in a file that PostgreSQL serves. A missing file
 * says nothing.
 *
 * @param token the fencing token with which a primary has written it; otherwise 0
 * @param common that part of the site's version, with its secrets encrypted. A primary has it only
 *     if its files do, so a store that was restored gives nothing away
 * @param blank whether its store has no version at all, as after a restore to an early time
 * @param backups whether backups are enabled at its site
 * @param failure why the server does not apply its site's version; otherwise empty
 */
public record SiteProfile(
    String pairing,
    String node,
    long token,
    Union union,
    @Nullable SharedConfiguration common,
    boolean blank,
    boolean backups,
    String failure,
    InForce inForce) {

  /** Backups, clones and rewinds leave out the contents of this directory. */
  public static final String FILE = "pg_stat_tmp/rale-pg.profile";

  private static final int VERSION = 1;
  private static final int MAX_FAILURE_CHARS = 600;

  /** Whether a site has a {@link org.rale.agentkeys.SiteUnion}. */
  public enum Union {
    /** Its agent has shared_configuration = off. */
    IMPOSSIBLE,
    POSSIBLE,
    UNITED
  }

  /**
   * The configuration with which a server runs.
   *
   * @param settings those that are not the defaults; empty if they are not known. A value that is
   *     long or may be secret is a hash, after a #
   * @param exempt the settings that may differ: overrides, and those that the agent manages
   * @param pending the settings that wait for a restart
   * @param rules without the overrides; empty if they are not known
   * @param ownLines see {@link InheritedLines#candidates}
   * @param exact null if the agent has not reported it
   */
  public record InForce(
      Map<String, String> settings,
      List<String> exempt,
      List<String> pending,
      String replicationUser,
      List<String> rules,
      List<String> ownLines,
      @Nullable Exact exact) {
    static final InForce UNKNOWN =
        new InForce(Map.of(), List.of(), List.of(), "", List.of(), List.of(), null);

    /** The agent's report leaves these out, so their text in the files is compared. */
    private static final String UNREPORTED = "(log|logging|syslog)_.*|.*\\..*";

    private static final String MANAGED = "rale.";

    /**
     * @param reported the settings in the agent's report to its own store
     */
    static InForce read(
        Path data,
        Map<String, String> reported,
        @Nullable EffectiveConfiguration effective,
        List<String> pending,
        boolean mayLead,
        String replicationUser,
        SharedConfiguration version)
        throws IOException {
      ServerConfiguration files = ServerConfiguration.ofData(data);
      Map<String, String> settings = new TreeMap<>();
      // PostgreSQL spells a few names with capitals, such as TimeZone.
      reported.forEach((name, value) -> settings.put(name.toLowerCase(Locale.ROOT), value));
      Set<String> exempt = new TreeSet<>(version.overrides().settings().keySet());
      for (String name : files.settings().keySet()) {
        if (name.startsWith(MANAGED) && !files.value(name).isEmpty()) {
          exempt.add(name.substring(MANAGED.length()));
        } else if (name.matches(UNREPORTED) && !name.matches("log_(directory|filename)")) {
          settings.putIfAbsent(name, shown(name, files.unescaped(name)));
        }
      }
      settings.remove("pg_hba.conf");
      settings
          .keySet()
          .removeIf(name ->
              !SharedConfiguration.isShareable(name) || SharedConfiguration.belongsToSite(name));
      Path hba = files.path("hba_file", data, "pg_hba.conf");
      String text = Files.readString(data.resolve("postgresql.conf"), StandardCharsets.ISO_8859_1);
      return new InForce(
          settings,
          List.copyOf(exempt),
          pending,
          replicationUser,
          withoutOverrides(SharedBlock.rules(Disk.read(hba)), version),
          InheritedLines.candidates(text),
          effective == null
              ? null
              : new Exact(effective, withoutOverrides(wholeRules(hba), version), mayLead));
    }

    private static List<String> wholeRules(Path hba) {
      try {
        return AccessFile.read(hba).lines();
      } catch (IOException e) {
        // The test of the configuration reports that.
        return List.of();
      }
    }

    private static List<String> withoutOverrides(List<String> all, SharedConfiguration version) {
      List<String> rules = new ArrayList<>(all);
      if (!version.rules().isEmpty()) {
        AccessRule.of(version.overrides().rules()).forEach(own -> removeFirst(rules, own));
      }
      return rules;
    }

    /** BESIDE-0.9: its agents must not compare their hashes with those that have a key. */
    private List<String> keyed() {
      return settings.entrySet().stream()
          .filter(each -> each.getValue().matches("#\\p{XDigit}{8,}"))
          .map(Map.Entry::getKey)
          .toList();
    }

    /** The options of the stored rule may be encrypted, so they are left aside. */
    private static void removeFirst(List<String> rules, AccessRule own) {
      String quoted = own.toString().replaceFirst(" " + SharedConfiguration.ENCRYPTED, "");
      AccessRule.of(rules).stream()
          .filter(each -> each.toString().equals(quoted))
          .findFirst()
          .ifPresent(each -> rules.remove(each.text()));
    }

    private static String shown(String name, String value) {
      return value.length() <= 40
              && Text.consistsOf(value, "_.:/+-")
              && !Secrets.isSecret(name, value)
          ? value
          : "#" + (value.hashCode() & 0xfffff);
    }
  }

  /**
   * What agents of release 0.10 and later add.
   *
   * @param rules like {@link InForce#rules}, with the files that those name
   */
  public record Exact(EffectiveConfiguration configuration, List<String> rules, boolean mayLead) {}

  public SiteProfile {
    failure = failure.substring(0, Math.min(failure.length(), MAX_FAILURE_CHARS));
  }

  /**
   * Returns whether the server that has given this answer speaks for its site. A drill never does.
   *
   * @param writes whether the site that has asked writes
   */
  public static boolean counts(SiteReply.Answer answer, boolean writes) {
    return !answer.report().drill()
        && (writes ? !answer.mayWrite() && answer.hasAgent() : answer.isPrimary());
  }

  /**
   * Returns the profile in the file of the server that has given this answer. It is empty if the
   * text is damaged, of a later release, or left from another time.
   */
  public static Optional<SiteProfile> of(SiteReply.Answer answer, String text) {
    return parse(text)
        .filter(profile ->
            profile.pairing.equals(answer.report().pairing())
                && profile.node.equals(answer.node())
                && profile.token == answer.report().token());
  }

  static Optional<SiteProfile> parse(String text) {
    try {
      JsonObject json = JsonObject.parse(Bytes.utf8(text).shared());
      return json.number("version") != VERSION
          ? Optional.empty()
          : Optional.of(
              new SiteProfile(
                  json.text("pairing"),
                  json.text("node"),
                  json.number("token"),
                  json.flag("united")
                      ? Union.UNITED
                      : json.flag("unitable") ? Union.POSSIBLE : Union.IMPOSSIBLE,
                  json.has("common")
                      ? SharedConfiguration.parse(json.text("common")).common()
                      : null,
                  json.has("blank") && json.flag("blank"),
                  json.flag("backups"),
                  json.text("failure"),
                  new InForce(
                      SharedConfiguration.settingsIn(json),
                      json.texts(json.has("overridden") ? "overridden" : "exempt"),
                      json.texts("pending"),
                      json.text("replication_user"),
                      json.texts("rules"),
                      json.texts("own_lines"),
                      exactIn(json))));
    } catch (MalformedException e) {
      return Optional.empty();
    }
  }

  private static @Nullable Exact exactIn(JsonObject json) throws MalformedException {
    EffectiveConfiguration configuration =
        json.has("effective") ? EffectiveConfiguration.parse(json.text("effective")) : null;
    return configuration == null
        ? null
        : new Exact(
            configuration,
            json.texts(json.has("whole_rules") ? "whole_rules" : "rules"),
            json.flag("may_lead"));
  }

  /** Returns the file's text. Files too large to compare must not hold up what is shared. */
  String encode() {
    String whole = encode(inForce);
    return Bytes.utf8(whole).length() <= SiteLink.MAX_FILE_BYTES ? whole : encode(InForce.UNKNOWN);
  }

  private String encode(InForce shown) {
    JsonLine json =
        JsonLine.object()
            .field("version", VERSION)
            .field("pairing", pairing)
            .field("node", node)
            .field("token", token)
            .field("united", union == Union.UNITED)
            .field("unitable", union != Union.IMPOSSIBLE)
            .field("backups", backups)
            .field("failure", failure);
    if (blank) {
      json.field("blank", true);
    }
    if (common != null) {
      json.field("common", common.encode());
    }
    Exact exact = shown.exact;
    if (exact != null) {
      json.field("effective", exact.configuration.encode())
          .field("may_lead", exact.mayLead)
          .strings("overridden", shown.exempt);
      if (!exact.rules.equals(shown.rules)) {
        json.strings("whole_rules", exact.rules);
      }
    }
    json.name("settings").open('{');
    shown.settings.forEach(json::field);
    return json.close('}')
        .strings("exempt", Stream.concat(shown.exempt.stream(), shown.keyed().stream()).toList())
        .strings("pending", shown.pending)
        .field("replication_user", shown.replicationUser)
        .strings("rules", shown.rules)
        .strings("own_lines", shown.ownLines)
        .end();
  }
}
