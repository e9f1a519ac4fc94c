package org.rale.pg.managers;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rale.agentkeys.SettingLine;
import org.rale.pg.host.Disk;

/**
 * A postgresql.conf with its includes. Unlike {@code postgres -C}, this also reads one that has an
 * invalid setting, as Debian's tools do.
 *
 * @param files the files and directories that it consists of
 */
public record ServerConfiguration(Set<Path> files, Map<String, String> settings) {
  private static final int MAX_FILES = 1000;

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
    for (SettingLine line : SettingLine.in(ForeignFiles.text(file))) {
      Path named = ForeignFiles.resolve(Disk.parent(file), line.written());
      switch (line.name()) {
        case "include", "include_if_exists" -> include(named);
        case "include_dir" -> {
          files.add(named.normalize());
          ForeignFiles.list(named, "[!.]*.conf").forEach(this::include);
        }
        default -> settings.put(line.name(), line.written());
      }
    }
  }

  /** Returns a setting; empty if no file has it. */
  public String value(String name) {
    return settings.getOrDefault(name, "");
  }

  /** Returns a setting without the escapes that it has in its file. */
  public String unescaped(String name) {
    return SettingLine.unescape(value(name));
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
