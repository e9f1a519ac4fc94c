package org.rale.pg.server.configuration;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.SettingLine;
import org.rale.typo.Nearest;

/**
 * How files differ from earlier ones, in pieces that can be undone separately. An edit is named
 * after its setting. Access rules depend on each other, so their file is a single edit, as is a
 * file that has disappeared.
 */
final class Edits {
  private static final String INCLUDE = "include";

  private final Part part;
  private final Map<Path, String> earlier;
  private final Map<Path, String> edited;
  private final Set<Path> lost;

  /**
   * A line that only one of two versions of a file has, and that is not a comment.
   *
   * @param after the last line before it that both have
   */
  private record Line(String edit, String text, String after) {}

  /**
   * @param lost the files that are missing or unreadable now
   */
  Edits(Part part, Map<Path, String> earlier, Map<Path, String> edited, Set<Path> lost) {
    this.part = part;
    this.earlier = earlier;
    this.edited = edited;
    this.lost = lost;
  }

  /** Returns the edits. Includes come first, since a setting can be tried only if it is read. */
  List<String> names() {
    List<String> names = new ArrayList<>(lost.stream().map(Path::toString).toList());
    edited.forEach((file, text) -> {
      String before = earlier.getOrDefault(file, "");
      if (part == Part.SETTINGS) {
        onlyIn(text, before, file).forEach(line -> names.add(line.edit()));
        onlyIn(before, text, file).forEach(line -> names.add(line.edit()));
      } else if (!text.equals(before) && earlier.containsKey(file)) {
        names.add(file.toString());
      }
    });
    return names.stream()
        .distinct()
        .sorted(Comparator.comparing(name -> !name.startsWith(INCLUDE)))
        .toList();
  }

  /** Returns the files without these edits. A lost file is among them only if it is restored. */
  Map<Path, String> without(Collection<String> undone) {
    Map<Path, String> files = new TreeMap<>(edited);
    if (part == Part.SETTINGS) {
      files.replaceAll((file, text) -> settingsWithout(undone, file, text));
    }
    Stream.concat(lost.stream(), part == Part.SETTINGS ? Stream.of() : edited.keySet().stream())
        .filter(file -> undone.contains(file.toString()))
        .forEach(file -> files.put(file, earlier.getOrDefault(file, "")));
    return files;
  }

  private String settingsWithout(Collection<String> undone, Path file, String text) {
    String before = earlier.getOrDefault(file, "");
    List<Line> added = onlyIn(text, before, file);
    List<Line> removed = onlyIn(before, text, file);
    Set<String> stillSet = lines(text).map(line -> editOf(line, file)).collect(Collectors.toSet());
    StringBuilder result = new StringBuilder();
    for (String line : lines(text).toList()) {
      Line dropped =
          added.stream()
              .filter(each -> each.text().equals(line) && undone.contains(each.edit()))
              .findFirst()
              .orElse(null);
      if (dropped == null) {
        result.append(line);
        continue;
      }
      // A line with a misspelled name has replaced a setting that nobody meant to remove.
      List<Line> replaced =
          removed.stream()
              .filter(each ->
                  each.edit().equals(dropped.edit())
                      || (each.after().equals(dropped.after())
                          && !stillSet.contains(each.edit())
                          && mayBeMistypedFrom(dropped, each)))
              .toList();
      replaced.forEach(each -> append(result, each));
      removed.removeAll(replaced);
    }
    removed.stream()
        .filter(each -> undone.contains(each.edit()))
        .forEach(each -> append(result, each));
    return result.toString();
  }

  /**
   * A setting with quite another name is a separate edit. Includes and malformed lines have none.
   */
  private static boolean mayBeMistypedFrom(Line typed, Line earlierLine) {
    return !typed.edit().matches("[\\w.]+")
        || Nearest.to(typed.edit(), List.of(earlierLine.edit())).isPresent();
  }

  private static void append(StringBuilder text, Line line) {
    if (!text.isEmpty() && text.charAt(text.length() - 1) != '\n') {
      text.append('\n');
    }
    text.append(line.text()).append(line.text().endsWith("\n") ? "" : "\n");
  }

  private static List<Line> onlyIn(String text, String other, Path file) {
    Set<String> common = new HashSet<>(lines(other).map(String::strip).toList());
    List<Line> found = new ArrayList<>();
    String after = "";
    for (String line : lines(text).toList()) {
      if (common.contains(line.strip())) {
        after = line.isBlank() ? after : line.strip();
      } else if (!editOf(line, file).isEmpty()) {
        found.add(new Line(editOf(line, file), line, after));
      }
    }
    return found;
  }

  /** Returns the lines with their ends. */
  private static Stream<String> lines(String text) {
    return Stream.of(text.split("(?<=\n)"));
  }

  /** Returns the edit that a line would belong to; empty for a comment. */
  private static String editOf(String line, Path file) {
    String text = line.strip();
    String setting = SettingLine.nameOf(text);
    if (text.isEmpty() || text.startsWith("#")) {
      return "";
    } else if (setting.isEmpty()) {
      return "the malformed lines of " + file;
    }
    return setting.startsWith(INCLUDE) ? setting + text.substring(setting.length()) : setting;
  }
}
