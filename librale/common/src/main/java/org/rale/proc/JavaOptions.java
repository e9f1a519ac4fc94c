package org.rale.proc;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The options for Java that a daemon passes on to its hooks, which may run RALE's commands. */
public final class JavaOptions {
  private static final List<String> VARIABLES = List.of("RALE_JAVA_OPTS", "RALE_PG_JAVA_OPTS");

  /**
   * How the options begin that observe one process. In a second process they would need the same
   * port, overwrite the same file, or print into the command's result.
   */
  private static final List<String> OBSERVING =
      List.of(
          "-Dcom.sun.management.",
          "-agentlib:",
          "-agentpath:",
          "-javaagent:",
          "-Xrun",
          "-Xlog",
          "-verbose",
          "--show-",
          "-XX:+ManagementServer",
          "-XX:+Print",
          "-XX:+Log",
          "-XX:+Trace",
          "-XX:+CITime",
          "-XX:CompileCommand",
          "-XX:StartFlightRecording",
          "-XX:FlightRecorderOptions",
          "-XX:ArchiveClassesAtExit",
          "-XX:DumpLoadedClassList");

  /** How the options begin that name a file of options. */
  static final List<String> FILES = List.of("@", "-XX:VMOptionsFile=", "-XX:Flags=");

  private JavaOptions() {}

  /** Removes the options that only the daemon can use, and any file of options that has one. */
  public static void removeDaemonsOwn(Map<String, String> environment) {
    for (String variable : VARIABLES) {
      List<String> all = List.of(environment.getOrDefault(variable, "").split("[ \t\n]+", -1));
      List<String> kept = all.stream().filter(option -> !observes(option, FILES)).toList();
      if (kept.size() < all.size()) {
        environment.put(variable, String.join(" ", kept));
      }
    }
  }

  /**
   * @param files the options that may name a file here. Each kind of file can name only later kinds
   */
  private static boolean observes(String option, List<String> files) {
    for (int kind = 0; kind < files.size(); kind++) {
      if (option.startsWith(files.get(kind))) {
        List<String> later = files.subList(kind + 1, files.size());
        return read(new File(option.substring(files.get(kind).length()))).stream()
            // The file of -XX:Flags has its options without the prefix.
            .anyMatch(each -> observes(later.isEmpty() ? "-XX:" + each : each, later));
      }
    }
    return OBSERVING.stream().anyMatch(option::startsWith);
  }

  private static List<String> read(File file) {
    try {
      // Reading a pipe could take forever.
      return !file.isFile()
          ? List.of()
          : Files.readAllLines(file.toPath(), StandardCharsets.ISO_8859_1).stream()
              .filter(line -> !line.stripLeading().startsWith("#"))
              .flatMap(line -> Arrays.stream(line.split("[\\s\"']+", -1)))
              .toList();
    } catch (IOException _) {
      // The hook's Java will report it.
      return List.of();
    }
  }
}
