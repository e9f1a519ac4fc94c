package org.rale.pg.managers;

import static org.rale.pg.managers.ForeignFiles.list;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.pg.host.Disk;

/** The services of systemd, read from their files, so that systemd need not be running. */
record Units(Path root) {
  /** In order of precedence. */
  private List<Path> directories() {
    return Stream.of("etc", "run", "usr/local/lib", "usr/lib", "lib")
        .map(prefix -> root.resolve(prefix + "/systemd/system"))
        .toList();
  }

  Set<String> enabled() {
    Set<String> units = new TreeSet<>();
    for (Path directory : directories()) {
      for (Path target : list(directory, "*.{wants,requires}")) {
        list(target, "*.service").forEach(link -> units.add(Disk.name(link)));
      }
    }
    return units;
  }

  /** Returns what a service runs when it starts. */
  List<Invocation> commands(String unit) {
    String text = text(unit);
    StringBuilder script = new StringBuilder(script(text, "Environment", ""));
    for (String file : script(text, "EnvironmentFile", "").lines().toList()) {
      script
          .append(ForeignFiles.text(ForeignFiles.resolve(root, file.replaceFirst("^/+", ""))))
          .append('\n');
    }
    script.append(script(text, "WorkingDirectory", "cd "));
    for (String key : List.of("ExecStartPre", "ExecStart", "ExecStartPost")) {
      script.append(script(text, key, ""));
    }
    List<Invocation> commands = Invocation.inScript(script.toString(), root);
    // An unknown program for which the unit itself sets PGDATA is taken to start PostgreSQL.
    return commands.isEmpty()
        ? Invocation.inScript(script(text, "Environment", "") + "postgres", root)
        : commands;
  }

  /** Returns each value of a key as a line, after a prefix. An empty value cancels earlier ones. */
  static String script(String text, String key, String prefix) {
    StringBuilder lines = new StringBuilder();
    Matcher line = Pattern.compile("(?m)^[ \\t]*" + key + "[ \\t]*=[-@+!: \\t]*(.*)").matcher(text);
    while (line.find()) {
      if (line.group(1).isEmpty()) {
        lines.setLength(0);
      } else {
        lines.append(prefix).append(line.group(1).strip()).append('\n');
      }
    }
    return lines.toString();
  }

  /** Returns the unit with its drop-ins; empty if it is missing or masked. */
  private String text(String unit) {
    List<Path> files =
        Stream.of(unit, unit.replaceFirst("@.*", "@.service"))
            .distinct()
            .flatMap(name -> directories().stream().map(directory -> directory.resolve(name)))
            .toList();
    StringBuilder text =
        new StringBuilder(
            files.stream().filter(Files::exists).findFirst().map(ForeignFiles::text).orElse(""));
    if (text.isEmpty()) {
      return "";
    }
    Map<String, Path> dropIns = new TreeMap<>();
    for (Path file : files) {
      list(Disk.withSuffix(file, ".d"), "*.conf")
          .forEach(each -> dropIns.putIfAbsent(Disk.name(each), each));
    }
    dropIns.values().forEach(file -> text.append('\n').append(ForeignFiles.text(file)));
    String instance = unit.replaceFirst("^[^@]*@?", "").replaceFirst("\\.service$", "");
    return text.toString()
        .replace("\\\n", " ")
        .replace("%i", instance)
        .replace("%I", instance.replace('-', '/'));
  }
}
