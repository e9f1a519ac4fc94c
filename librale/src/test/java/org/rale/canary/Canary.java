package org.rale.canary;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A known bug, and what must catch it. librale/src/test/README.md describes the header. */
record Canary(String name, Map<String, String> header, Patch patch) {
  private static final Path RESOURCES = Path.of("src", "test", "resources");

  /** The search that follows an outdated hint tries the seeds from 1 to this one. */
  private static final long SEARCH_LIMIT = 2000;

  /** The current module's canaries whose names match {@code -Drale.canary}. */
  static List<Canary> selected() throws IOException {
    Pattern wanted = Pattern.compile(System.getProperty("rale.canary", ""));
    List<Canary> canaries = new ArrayList<>();
    for (String name : resources("canary", ".patch")) {
      if (wanted.matcher(name).find()) {
        canaries.add(parse(name, Files.readString(RESOURCES.resolve("canary/" + name + ".patch"))));
      }
    }
    return canaries;
  }

  /**
   * Returns the selected canaries that this run can try: scripts/lab/jobs has those of the job
   * tests, which need PostgreSQL, and Maven has the rest.
   */
  static List<Canary> runnable() throws IOException {
    boolean jobs = System.getProperty("rale.jobs.postgresql") != null;
    return selected().stream().filter(each -> each.header.containsKey("Test") == jobs).toList();
  }

  /** The sorted names of the files in a directory of test resources, without their extension. */
  static List<String> resources(String directory, String extension) throws IOException {
    try (Stream<Path> files = Files.list(RESOURCES.resolve(directory))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(file -> file.endsWith(extension))
          .map(file -> file.substring(0, file.length() - extension.length()))
          .sorted()
          .toList();
    }
  }

  static Canary parse(String name, String text) {
    Map<String, String> header =
        text.lines()
            .takeWhile(line -> !line.isEmpty())
            .map(line -> line.split(": ", 2))
            .collect(Collectors.toUnmodifiableMap(pair -> pair[0], pair -> pair[1]));
    return new Canary(name, header, new Patch(name, text));
  }

  String field(String key) {
    if (!header.containsKey(key)) {
      throw new IllegalArgumentException("canary " + name + " has no line \"" + key + ": ...\"");
    }
    return header.get(key);
  }

  /** Returns the runs to try in turn, until one of them catches the bug. */
  List<Trial> trials() {
    if (header.containsKey("Test")) {
      String[] parts = field("Test").split("#", 2);
      return List.of(new Trial.JobTest(parts[0], parts[1]));
    }
    if (header.containsKey("Scenario")) {
      return List.of(new Trial.Scenario(field("Scenario")));
    }
    String[] hint = field("Seeds").split(" to ");
    return LongStream.concat(
            LongStream.rangeClosed(Long.parseLong(hint[0]), Long.parseLong(hint[hint.length - 1])),
            LongStream.rangeClosed(1, SEARCH_LIMIT))
        .distinct()
        .<Trial>mapToObj(seed -> new Trial.Seed(field("Trial"), seed))
        .toList();
  }

  /** Returns whether the failure counts: any failure of a job test, or that of a named judge. */
  boolean isCaughtBy(Throwable failure) {
    return header.containsKey("Test") || judges().contains(judge(failure));
  }

  List<String> judges() {
    return List.of(field("Judges").split(", "));
  }

  /** The class that threw, relative to org.rale, such as {@code sim.LogMatching}. */
  static String judge(Throwable failure) {
    return Arrays.stream(rootCause(failure).getStackTrace())
        .map(StackTraceElement::getClassName)
        .filter(type -> type.startsWith(Program.PREFIX))
        .findFirst()
        .map(type -> type.substring(Program.PREFIX.length()).replaceFirst("\\$.*", ""))
        .orElse("unknown");
  }

  static Throwable rootCause(Throwable failure) {
    return failure.getCause() == null ? failure : rootCause(failure.getCause());
  }

  @Override
  public String toString() {
    return name + " (" + field("Rule") + ")";
  }
}
