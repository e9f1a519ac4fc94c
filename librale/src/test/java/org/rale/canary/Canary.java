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
  private static final String SEARCH_LIMIT = "2000";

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
   * Those of {@link #selected} for this run: scripts/lab/jobs has the ones that need PostgreSQL,
   * and Maven the rest.
   */
  static List<Canary> runnable() throws IOException {
    boolean jobs = System.getProperty("rale.jobs.postgresql") != null;
    return selected().stream()
        .filter(each -> each.header.getOrDefault("Test", "").contains("JobIT#") == jobs)
        .toList();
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

  /** The scenario and the test that the header names. Each must catch the bug. */
  List<Trial> directedTrials() {
    List<Trial> trials = new ArrayList<>();
    if (header.containsKey("Scenario")) {
      trials.add(new Trial.Scenario(field("Scenario")));
    }
    if (header.containsKey("Test")) {
      String[] parts = field("Test").split("#", 2);
      trials.add(new Trial.UnitTest(parts[0], parts[1]));
    }
    return trials;
  }

  /** The hinted seeds, then those of the search. */
  List<Trial> randomTrials() {
    String[] hint = header.getOrDefault("Seeds", "1").split(" to ");
    return LongStream.concat(
            LongStream.rangeClosed(Long.parseLong(hint[0]), Long.parseLong(hint[hint.length - 1])),
            LongStream.rangeClosed(1, Long.parseLong(header.getOrDefault("Search", SEARCH_LIMIT))))
        .distinct()
        .<Trial>mapToObj(seed -> new Trial.Seed(field("Trial"), seed))
        .toList();
  }

  boolean isExpectedJudge(Throwable failure) {
    return List.of(field("Judges").split(", ")).contains(judge(failure));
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
