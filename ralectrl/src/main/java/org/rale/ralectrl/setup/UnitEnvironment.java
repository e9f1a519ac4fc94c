package org.rale.ralectrl.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.client.os.Systemd;
import org.rale.client.output.Failure;

/** Works out the environment variables that systemd gives a service at its next start. */
final class UnitEnvironment {
  private static final String QUOTES = "\"(?:\\\\.|[^\"\\\\])*+\"|'[^']*+'";

  /** A word of systemctl's output, which quotes as a shell does. */
  private static final Pattern WORD =
      Pattern.compile("(?s)(?:\\$'(?:\\\\.|[^'\\\\])*+'|" + QUOTES + "|\\S)++");

  /** An assignment in a file. Quotes count only at the beginning of its value. */
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?ms)^[ \\t]*(\\w+)[ \\t]*=[ \\t]*((?:(?:"
              + QUOTES
              + ")[ \\t]*)*+)((?:\\\\.|[^\\\\\\n])*+)");

  private static final Pattern PART =
      Pattern.compile("(?s)\\$'((?:\\\\.|[^'\\\\])*+)'|\"((?:\\\\.|[^\"\\\\])*+)\"|'([^']*+)'");
  private static final Pattern ESCAPE = Pattern.compile("(?s)\\\\(.)");

  private UnitEnvironment() {}

  /** Later sources take precedence: the manager's defaults, Environment, and EnvironmentFile. */
  static Map<String, String> of(Systemd systemd, String unit) throws Failure {
    Map<String, String> variables = new TreeMap<>();
    List<String> assignments = new ArrayList<>(words(systemd.run("show-environment").out()));
    assignments.addAll(words(systemd.property(unit, "Environment")));
    for (String assignment : assignments) {
      String[] parts = assignment.split("=", 2);
      if (parts.length == 2) {
        variables.put(parts[0], parts[1]);
      }
    }
    for (String line : systemd.property(unit, "EnvironmentFiles").lines().toList()) {
      readFiles(Path.of(line.replaceFirst(" \\(ignore_errors=\\w+\\)$", "")), variables);
    }
    for (String unset : words(systemd.property(unit, "UnsetEnvironment"))) {
      variables
          .entrySet()
          .removeIf(each ->
              unset.equals(each.getKey()) || unset.equals(each.getKey() + "=" + each.getValue()));
    }
    return variables;
  }

  private static List<String> words(String text) {
    return WORD.matcher(text).results().map(word -> unquoted(word.group())).toList();
  }

  /**
   * @param pattern its last name may have wildcards
   */
  private static void readFiles(Path pattern, Map<String, String> variables) {
    Path directory = pattern.getParent();
    if (directory == null) {
      return;
    }
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(directory, String.valueOf(pattern.getFileName()))) {
      found.forEach(files::add);
      for (Path file : files.stream().filter(Files::isRegularFile).sorted().toList()) {
        String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        Matcher each = ASSIGNMENT.matcher(text.replace("\r", ""));
        while (each.find()) {
          String rest = ESCAPE.matcher(each.group(3).replace("\\\n", "")).replaceAll("$1");
          variables.put(
              each.group(1), (unquoted(each.group(2).replace("\\\n", "")) + rest).strip());
        }
      }
    } catch (IOException _) {
      // The file may be optional, and otherwise systemd reports it.
    }
  }

  private static String unquoted(String text) {
    return PART.matcher(text).replaceAll(part -> Matcher.quoteReplacement(content(part)));
  }

  private static String content(MatchResult part) {
    if (part.group(3) != null) {
      return part.group(3);
    }
    // An escaped line end or tab separates options, as a blank does.
    return ESCAPE
        .matcher(part.group(1) == null ? part.group(2) : part.group(1))
        .replaceAll(escape ->
            "nt".contains(escape.group(1)) ? " " : Matcher.quoteReplacement(escape.group(1)));
  }
}
