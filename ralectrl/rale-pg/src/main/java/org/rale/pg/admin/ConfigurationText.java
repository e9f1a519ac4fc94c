package org.rale.pg.admin;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.config.Settings;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.postgres.SharedConfiguration;
import org.rale.ralectrl.output.Failure;
import org.rale.settings.EditorText;
import org.rale.settings.Problem;

/** The shared configuration as people read and edit it, and as a server's own files have it. */
public final class ConfigurationText {
  private static final String SETTINGS = "[postgresql.conf]";
  private static final String RULES = "[pg_hba.conf]";
  private static final Pattern SETTING =
      Pattern.compile(
          "([\\w.]+)(?:\\s*=\\s*|\\s+)(?:'((?:[^'\\\\]|''|\\\\.)*+)'|([^\\s#'=]+))\\s*(?:#.*)?");

  private ConfigurationText() {}

  public static String format(SharedConfiguration shared) {
    List<String> lines = new ArrayList<>(List.of(SETTINGS));
    lines.addAll(shared.settingLines());
    lines.addAll(List.of("", RULES));
    lines.addAll(
        shared.rules().isEmpty()
            ? List.of("# Each server has its own rules. To share them, run rale-pg config import.")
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
    Map<String, String> settings = new TreeMap<>();
    StringBuilder rules = new StringBuilder();
    Set<String> sections = new HashSet<>();
    String section = SETTINGS;
    int number = 0;
    for (String raw : text.replace("\uFEFF", "").lines().toList()) {
      String line = raw.strip();
      number++;
      Matcher setting = SETTING.matcher(line);
      if (line.equalsIgnoreCase(SETTINGS) || line.equalsIgnoreCase(RULES)) {
        section = line.toLowerCase(Locale.ROOT);
        sections.add(section);
      } else if (section.equals(RULES)) {
        rules.append(raw).append('\n');
      } else if (setting.matches()) {
        settings.put(
            setting.group(1).toLowerCase(Locale.ROOT),
            setting.group(2) == null
                ? setting.group(3)
                : ServerConfiguration.unescape(setting.group(2)));
        sections.add(SETTINGS);
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        throw Failure.usage(
            source + ":" + number + ": expected NAME = VALUE",
            "Put a value with blanks in single quotes, and access rules below a line "
                + RULES
                + ".");
      }
    }
    if (sections.isEmpty()) {
      throw Failure.usage(
          source + " contains neither settings nor access rules",
          "To remove all settings, write only " + SETTINGS + ".");
    }
    return base.with(
        sections.contains(SETTINGS) ? settings : base.settings(),
        sections.contains(RULES) ? SharedBlock.rules(rules.toString()) : base.rules());
  }

  /** Returns the value of an argument NAME=VALUE, which may have quotes as in a file. */
  public static String value(String text) {
    String value = text.strip();
    return value.length() >= 2 && value.startsWith("'") && value.endsWith("'")
        ? ServerConfiguration.unescape(value.substring(1, value.length() - 1))
        : value;
  }

  /** Returns what the local server's files have, apart from what can't be shared. */
  public static SharedConfiguration ofServer(Settings local, SharedConfiguration base)
      throws Failure {
    Path data = local.dataDirectory();
    ServerConfiguration files = ServerConfiguration.ofData(data);
    Path hba = files.path("hba_file", data, "pg_hba.conf");
    List<Problem> problems = new ArrayList<>();
    String rules =
        EditorText.read(hba, problems)
            .orElseThrow(
                () ->
                    Failure.failed(
                        hba + ": " + problems.get(0).message(),
                        "Run this on a database server, as root."));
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
    return base.with(settings, SharedBlock.rulesToShare(rules, local.replicationUser()));
  }

  /**
   * Returns the lines that differ, each after "-" or "+"; none if the versions have the same
   * contents.
   */
  public static List<String> difference(SharedConfiguration before, SharedConfiguration after) {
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
      int first = removed.get(0).equals(added.get(0)) ? 1 : 0;
      int last =
          first == 0 && removed.get(removed.size() - 1).equals(added.get(added.size() - 1)) ? 1 : 0;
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
