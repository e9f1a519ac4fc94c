package org.rale.pg.admin;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.SettingLine;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteOverrides;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.settings.ConfigProblem;
import org.rale.settings.EditorText;

/** The shared configuration as people read and edit it, and as a server's own files have it. */
public final class ConfigurationText {
  private static final String SETTINGS = "[postgresql.conf]";
  private static final String RULES = "[pg_hba.conf]";
  private static final String OWN_SETTINGS = "[postgresql.conf of this site]";
  private static final String OWN_RULES = "[pg_hba.conf of this site]";
  private static final List<String> SECTIONS = List.of(SETTINGS, RULES, OWN_SETTINGS, OWN_RULES);
  private static final int MAX_PROBLEMS = 50;

  private ConfigurationText() {}

  public static String format(SharedConfiguration shared) {
    return format(shared, /* paired= */ false);
  }

  /**
   * @param paired whether to show where overrides go, even if there are none
   */
  public static String format(SharedConfiguration shared, boolean paired) {
    List<String> lines = new ArrayList<>();
    SharedConfiguration own = shared.own();
    // They come first, as their rules do, and so a line that a script appends is a shared rule.
    if (paired || !own.equals(SharedConfiguration.NONE)) {
      lines.add(OWN_SETTINGS);
      lines.addAll(own.settingLines());
      lines.addAll(List.of("", OWN_RULES));
      lines.addAll(own.rules());
      lines.add("");
    }
    lines.add(SETTINGS);
    lines.addAll(shared.settingLines());
    lines.addAll(List.of("", RULES));
    lines.addAll(
        shared.rules().isEmpty()
            ? List.of(
                "# Each server has its own rules. To share them, run rale-pg config import-rules.")
            : shared.rules());
    return String.join("\n", lines) + "\n";
  }

  /**
   * Reads what {@link #format} writes, or a plain postgresql.conf. A part that the text lacks stays
   * as it is in the base.
   *
   * @param source names the text in messages
   */
  public static SharedConfiguration parse(String source, String text, SharedConfiguration base)
      throws Failure {
    Map<String, Map<String, String>> settings = new HashMap<>();
    Map<String, StringBuilder> rules = new HashMap<>();
    String section = SETTINGS;
    List<String> malformed = new ArrayList<>();
    int number = 0;
    for (String raw : EditorText.withoutMarks(text).lines().toList()) {
      String line = raw.strip();
      number++;
      SettingLine setting = SettingLine.parse(line).orElse(null);
      if (SECTIONS.contains(line.toLowerCase(Locale.ROOT))) {
        section = line.toLowerCase(Locale.ROOT);
        if (section.equals(RULES) || section.equals(OWN_RULES)) {
          rules.putIfAbsent(section, new StringBuilder());
        } else {
          settings.putIfAbsent(section, new TreeMap<>());
        }
      } else if (rules.containsKey(section)) {
        rules.get(section).append(raw).append('\n');
      } else if (setting != null && setting.wellFormed()) {
        settings
            .computeIfAbsent(section, _ -> new TreeMap<>())
            .put(setting.name(), setting.value());
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        malformed.add(source + ":" + number + ": expected NAME = VALUE");
      }
    }
    if (settings.isEmpty() && rules.isEmpty() && malformed.isEmpty()) {
      throw Failure.usage(
          source + " contains neither settings nor access rules",
          "To remove all settings, write only " + SETTINGS + ".");
    }
    SiteOverrides own = base.overrides();
    SharedConfiguration parsed =
        base.with(
                settings.getOrDefault(SETTINGS, base.settings()),
                rulesOr(rules.get(RULES), base.rules()))
            .with(
                own.with(
                    settings.getOrDefault(OWN_SETTINGS, own.settings()),
                    rulesOr(rules.get(OWN_RULES), own.rules())));
    if (!malformed.isEmpty()) {
      malformed.addAll(parsed.faults());
      throw refusal(
          malformed,
          "Put a value with blanks in single quotes, and access rules below a line " + RULES + ".");
    }
    return parsed;
  }

  /** Fails with everything that keeps a version from being stored. */
  public static void requireStorable(SharedConfiguration version) throws Failure {
    if (!version.faults().isEmpty()) {
      throw refusal(
          version.faults(),
          "Leave it out. reference/POSTGRESQL.md says where such settings belong.");
    }
  }

  private static Failure refusal(List<String> problems, String hint) {
    List<String> more = new ArrayList<>(problems.stream().skip(1).limit(MAX_PROBLEMS - 1).toList());
    if (problems.size() > MAX_PROBLEMS) {
      more.add("and %d more".formatted(problems.size() - MAX_PROBLEMS));
    }
    return Failure.usage(problems.getFirst(), hint).with(more);
  }

  private static List<String> rulesOr(@Nullable StringBuilder text, List<String> otherwise) {
    return text == null ? otherwise : SharedBlock.rules(text.toString());
  }

  /**
   * Returns the value of an argument NAME=VALUE, which may have quotes as in a file. Its blanks
   * count, except for those after the sign of {@code NAME = VALUE}.
   */
  public static String value(String argument) {
    String[] pair = argument.split("=", 2);
    String bare = pair[1].strip();
    if (bare.length() >= 2 && bare.startsWith("'") && bare.endsWith("'")) {
      return SettingLine.unescape(bare.substring(1, bare.length() - 1));
    }
    return pair[0].equals(pair[0].stripTrailing()) ? pair[1] : pair[1].stripLeading();
  }

  /** Returns what the local server's files have, apart from what can't be shared. */
  public static SharedConfiguration ofServer(Settings local, SharedConfiguration base)
      throws Failure {
    Path data = local.dataDirectory();
    ServerConfiguration files = ServerConfiguration.ofData(data);
    Path hba = files.path("hba_file", data, "pg_hba.conf");
    List<ConfigProblem> problems = new ArrayList<>();
    String rules =
        EditorText.readLeniently(
                hba,
                text -> SharedBlock.rules(text).stream().allMatch(EditorText::isIntact),
                problems)
            .orElseThrow(() ->
                Failure.failed(
                    hba + ": " + problems.getFirst().message(),
                    Files.isReadable(hba)
                        ? problems.getFirst().hint()
                        : "Run this on a database server, as root."));
    Map<String, String> settings = new TreeMap<>();
    for (String name : files.settings().keySet()) {
      // The agent notes the settings that it manages, and each server has its own certificate.
      if (SharedConfiguration.isShareable(name)
          && files.value("rale." + name).isEmpty()
          && !name.matches("ssl_.*_file")) {
        settings.put(name, files.unescaped(name));
      }
    }
    settings.computeIfPresent("archive_command", (name, value) -> ArchiveCommand.shared(value));
    return withoutOverrides(
        settings, SharedBlock.rulesToShare(rules, local.replicationUser()), base);
  }

  /** The files have this site's overrides too, which must not reach the other site. */
  static SharedConfiguration withoutOverrides(
      Map<String, String> inFiles, List<String> rulesInFile, SharedConfiguration base) {
    Map<String, String> settings = new TreeMap<>(inFiles);
    for (String name : base.overrides().settings().keySet()) {
      settings.compute(name, (_, value) -> base.settings().get(name));
    }
    List<String> rules = new ArrayList<>(rulesInFile);
    rules.removeIf(rule -> base.overrides().rules().contains(rule) && !base.rules().contains(rule));
    return base.with(settings, rules);
  }

  /**
   * Returns the lines that differ, each after "-" or "+"; none if the versions have the same
   * contents.
   */
  public static List<String> difference(SharedConfiguration before, SharedConfiguration after) {
    List<String> lines = differenceOfPart(before, after);
    differenceOfPart(before.own(), after.own()).forEach(line -> lines.add(line + "  # this site"));
    List<String> inherited = new ArrayList<>(after.overrides().inherited());
    inherited.removeAll(before.overrides().inherited());
    inherited.forEach(name -> lines.add("- " + name + "  # the line from the first clone"));
    return lines;
  }

  private static List<String> differenceOfPart(
      SharedConfiguration before, SharedConfiguration after) {
    List<String> lines = new ArrayList<>();
    Set<String> was = new LinkedHashSet<>(before.settingLines());
    Set<String> is = new LinkedHashSet<>(after.settingLines());
    was.stream().filter(line -> !is.contains(line)).forEach(line -> lines.add("- " + line));
    is.stream().filter(line -> !was.contains(line)).forEach(line -> lines.add("+ " + line));
    lines.sort(Comparator.comparing(line -> line.split(" ", 3)[1]));

    // The order of rules matters, so everything from the first to the last difference is shown.
    List<String> removed = before.rules();
    List<String> added = after.rules();
    while (!removed.isEmpty() && !added.isEmpty()) {
      int first = removed.getFirst().equals(added.getFirst()) ? 1 : 0;
      int last = first == 0 && removed.getLast().equals(added.getLast()) ? 1 : 0;
      if (first + last == 0) {
        break;
      }
      removed = List.copyOf(removed.subList(first, removed.size() - last));
      added = List.copyOf(added.subList(first, added.size() - last));
    }
    removed.forEach(rule -> lines.add("- " + rule));
    added.forEach(rule -> lines.add("+ " + rule));
    return lines;
  }
}
