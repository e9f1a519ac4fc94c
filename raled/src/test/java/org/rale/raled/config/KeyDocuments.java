package org.rale.raled.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.rale.raled.config.ConfigKey.Effect;
import org.rale.raled.config.ConfigKeys.Section;

/** The table of keys as people read it: conf/raled.conf.sample and docs/CONFIGURATION.md. */
final class KeyDocuments {
  /** What follows this line in docs/CONFIGURATION.md is made of the table. */
  static final String MARK =
      "<!-- made by DocumentsTest from ConfigKeys.java: change it there -->\n";

  private static final int WIDTH = 96;

  /** The page says it once for all. */
  private static final String UNITS = " (bytes, kB, MB, GB, TB)";

  private KeyDocuments() {}

  static String sample() {
    StringBuilder text =
        new StringBuilder(
            """
            # Every key of raled with its default, which holds while its line is a comment. Relative
            # paths are relative to the directory in which raled is started. A variable RALE_<KEY> in
            # the environment overrides this file, and ${NAME:default} takes a value from there. See
            # docs/CONFIGURATION.md.
            """);
    for (Section section : ConfigKeys.SECTIONS) {
      text.append("\n# ---- ").append(section.title()).append(" ----\n");
      for (ConfigKey<?> key : section.keys()) {
        text.append('\n');
        wrap(String.join(" ", notes(key))).forEach(l -> text.append("# ").append(l).append('\n'));
        String value = key.isDerived() ? "" : key.defaultText();
        text.append(("#" + key.name() + " = " + value).stripTrailing()).append('\n');
      }
    }
    return text.toString();
  }

  private static List<String> notes(ConfigKey<?> key) {
    List<String> notes = new ArrayList<>(List.of(key.help()));
    notes.add("Range: " + key.kind().range() + ".");
    if (key.isDerived()) {
      notes.add("Default: " + key.defaultText() + ".");
    }
    if (key.isReloadable()) {
      notes.add("Reloadable.");
    }
    if (!key.aliases().isEmpty()) {
      notes.add("Alias: " + String.join(", ", key.aliases()) + ".");
    }
    return notes;
  }

  /** ConfigKeys with the same meaning share a row. Of those without effect the sample says more. */
  static String tables() {
    StringBuilder text = new StringBuilder();
    for (Section section : ConfigKeys.SECTIONS) {
      List<ConfigKey<?>> keys =
          section.keys().stream().filter(key -> key.effect() == Effect.FULL).toList();
      if (!keys.isEmpty()) {
        text.append("\n### ").append(section.title()).append("\n\n");
        text.append("| key | default | range | meaning |\n|---|---|---|---|\n");
        for (List<ConfigKey<?>> row : rows(keys)) {
          text.append("| ").append(each(row, KeyDocuments::names)).append(" | ");
          text.append(each(row, key -> code(key.defaultText()))).append(" | ");
          text.append(row.get(0).kind().range().replace(UNITS, "")).append(" | ");
          text.append(meaning(row.get(0))).append(" |\n");
        }
      }
    }
    text.append("\n### ConfigKeys without effect\n\n");
    String named =
        "raled accepts these, and a warning says what to use instead: " + withoutEffect() + ".";
    wrap(named).forEach(line -> text.append(line).append('\n'));
    return text.toString().replace("|  |", "| |");
  }

  private static String withoutEffect() {
    return ConfigKeys.ALL.stream()
        .filter(key -> key.effect() == Effect.NONE)
        .map(KeyDocuments::names)
        .collect(Collectors.joining(", "));
  }

  private static Collection<List<ConfigKey<?>>> rows(List<ConfigKey<?>> keys) {
    Map<String, List<ConfigKey<?>>> rows = new LinkedHashMap<>();
    for (ConfigKey<?> key : keys) {
      rows.computeIfAbsent(key.help(), help -> new ArrayList<>()).add(key);
    }
    return rows.values();
  }

  private static String each(List<ConfigKey<?>> row, Function<ConfigKey<?>, String> part) {
    return row.stream().map(part).distinct().collect(Collectors.joining(", "));
  }

  private static String code(String text) {
    return text.isEmpty() ? "" : "`" + text + "`";
  }

  private static String names(ConfigKey<?> key) {
    String aliases =
        key.aliases().isEmpty() ? "" : " (`" + String.join("`, `", key.aliases()) + "`)";
    return "`" + key.name() + "`" + aliases;
  }

  private static String meaning(ConfigKey<?> key) {
    return key.help().replace("<", "&lt;") + (key.isReloadable() ? " Reloadable." : "");
  }

  private static List<String> wrap(String text) {
    List<String> lines = new ArrayList<>();
    StringBuilder line = new StringBuilder();
    for (String word : text.split(" ")) {
      if (line.length() + word.length() > WIDTH) {
        lines.add(line.toString());
        line.setLength(0);
      }
      line.append(line.isEmpty() ? "" : " ").append(word);
    }
    lines.add(line.toString());
    return lines;
  }
}
