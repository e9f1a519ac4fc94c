package org.rale.pg.managers;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.host.Disk;

/**
 * A postgresql.conf with its includes. Unlike {@code postgres -C}, this also reads one that has an
 * invalid setting, as Debian's tools do.
 *
 * @param files the files and directories that it consists of
 */
public record ServerConfiguration(Set<Path> files, Map<String, String> settings) {
  private static final Pattern ESCAPE = Pattern.compile("''|\\\\([0-7]{1,3}|.)");
  private static final int MAX_FILES = 1000;
  private static final Pattern SETTING =
      Pattern.compile("(?m)^[ \\t]*([\\w.]+)[ \\t=]+(?:'((?:[^'\\\\\\n]|''|\\\\.)*+)'|([^\\s#]+))");

  public static ServerConfiguration ofData(Path data) {
    return of(List.of(data.resolve("postgresql.conf"), data.resolve("postgresql.auto.conf")));
  }

  public static ServerConfiguration of(List<Path> files) {
    ServerConfiguration configuration =
        new ServerConfiguration(new LinkedHashSet<>(), new HashMap<>());
    files.forEach(configuration::include);
    return configuration;
  }

  private void include(Path file) {
    if (files.size() >= MAX_FILES || !files.add(file.normalize())) {
      return;
    }
    for (Matcher line = SETTING.matcher(ForeignFiles.text(file)); line.find(); ) {
      String name = line.group(1).toLowerCase(Locale.ROOT);
      String value = line.group(line.group(2) == null ? 3 : 2);
      Path named = ForeignFiles.resolve(Disk.parent(file), value);
      switch (name) {
        case "include", "include_if_exists" -> include(named);
        case "include_dir" -> {
          files.add(named.normalize());
          ForeignFiles.list(named, "[!.]*.conf").forEach(this::include);
        }
        default -> settings.put(name, value);
      }
    }
  }

  /** Returns a setting; empty if no file has it. */
  public String value(String name) {
    return settings.getOrDefault(name, "");
  }

  /** Returns a setting without the escapes that it has in its file. */
  public String unescaped(String name) {
    return unescape(value(name));
  }

  /**
   * Reverses the escapes of a quoted value. Any control character but a tab, and any byte in octal,
   * becomes a NUL.
   */
  public static String unescape(String quoted) {
    return ESCAPE
        .matcher(quoted)
        .replaceAll(
            escape -> {
              String rest = escape.group().substring(1);
              return rest.equals("t")
                  ? "\t"
                  : rest.matches("[0-7]+|[bfnr]") ? "\0" : Matcher.quoteReplacement(rest);
            });
  }

  /** Returns the file that a setting names, which may be relative to the data directory. */
  public Path path(String name, Path data, String byDefault) {
    return ForeignFiles.resolve(data, value(name).isEmpty() ? byDefault : value(name)).normalize();
  }

  /** Returns whether PostgreSQL reads this value of a Boolean setting as true. */
  public static boolean isOn(String value) {
    return value.matches("(?i)on|1|t|tr|tru|true|y|ye|yes");
  }
}
