package org.rale.proc;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Turns a service's options for Java into those for a trial beside the running service. The trial
 * must run no foreign code, and must not open the service's ports or write its files.
 */
public final class TrialOptions {
  /** The variables that RALE's launchers split at blanks. */
  private static final List<String> PLAIN =
      List.of("JAVA_OPTS", "RALE_JAVA_OPTS", "RALE_PG_JAVA_OPTS");

  /** The variables that Java reads by itself. They may have quotes. */
  private static final List<String> QUOTED =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

  private static final Pattern PLAIN_WORD = Pattern.compile("\\S+");
  private static final Pattern QUOTED_WORD = Pattern.compile("(?:\"[^\"]*+\"|'[^']*+'|\\S)++");
  private static final Pattern COMMENT = Pattern.compile("(?m)(^|\\s)#.*");

  /**
   * The module that each kind of option needs. A trial still finds out if the new Java lacks it.
   */
  private static final Map<String, String> MODULES =
      Map.of(
          "-Dcom.sun.management", "jdk.management.agent",
          "-XX:+ManagementServer", "jdk.management.agent",
          "-XX:StartFlightRecording", "jdk.jfr",
          "-javaagent:", "java.instrument",
          "-agentlib:jdwp", "jdk.jdwp.agent",
          "-Xrunjdwp", "jdk.jdwp.agent");

  /** How the other options begin that a trial leaves out. */
  private static final List<String> LEFT_OUT =
      List.of(
          "-agentlib:",
          "-agentpath:",
          "-Xrun",
          "-Xloggc:",
          "-Xshare:dump",
          "-Djava.util.logging.config.",
          "-XX:FlightRecorderOptions",
          "-XX:ArchiveClassesAtExit",
          "-XX:+AutoCreateSharedArchive",
          "-XX:DumpLoadedClassList",
          "-XX:AOT",
          "-XX:+LogVMOutput",
          "-XX:+LogCompilation",
          "-XX:LogFile",
          "-XX:+PerfDataSaveToFile",
          "-XX:PerfDataSaveFile",
          "-XX:+DumpPerfMapAtExit",
          "-XX:AllocateHeapAt",
          "-XX:ErrorFile",
          "-XX:+HeapDump",
          "-XX:OnError",
          "-XX:OnOutOfMemoryError",
          // This option would take the memory of a second heap.
          "-XX:+AlwaysPreTouch");

  private final Function<String, Optional<String>> files;

  /**
   * @param files reads a file of options; empty if the service could not
   */
  public TrialOptions(Function<String, Optional<String>> files) {
    this.files = files;
  }

  /** Returns whether this environment variable has options for Java. */
  public static boolean hasOptions(String variable) {
    return PLAIN.contains(variable) || QUOTED.contains(variable);
  }

  /** Returns the value that such a variable has in a trial. */
  public String of(String variable, String options) {
    List<String> words = words(PLAIN.contains(variable) ? PLAIN_WORD : QUOTED_WORD, options);
    return String.join(" ", harmless(words, JavaOptions.FILES));
  }

  private static List<String> words(Pattern word, String text) {
    return word.matcher(text).results().map(MatchResult::group).toList();
  }

  private static String unquoted(String word) {
    return word.replace("\"", "").replace("'", "");
  }

  /**
   * @param kinds the options that may name a file here. Each kind of file can name only later kinds
   */
  private List<String> harmless(List<String> words, List<String> kinds) {
    List<String> kept = new ArrayList<>();
    for (String word : words) {
      String option = unquoted(word);
      Optional<String> kind = kinds.stream().filter(option::startsWith).findFirst();
      Optional<String> needing = MODULES.keySet().stream().filter(option::startsWith).findFirst();
      if (kind.isPresent()) {
        List<String> later = kinds.subList(kinds.indexOf(kind.get()) + 1, kinds.size());
        kept.addAll(ofFile(word, option.substring(kind.get().length()), later));
      } else if (needing.isPresent()) {
        kept.add("--add-modules=" + MODULES.get(needing.get()));
      } else if (option.startsWith("-Xlog:")) {
        // Without its destination. The new Java may not know the tags.
        kept.add("-Xlog:" + option.split(":", -1)[1]);
      } else if (LEFT_OUT.stream().noneMatch(option::startsWith)) {
        kept.add(word);
      }
    }
    return kept;
  }

  /**
   * Returns the word that names the file if all its options are harmless, or else those that are.
   */
  private List<String> ofFile(String word, String path, List<String> later) {
    String text = COMMENT.matcher(files.apply(path).orElse("")).replaceAll("");
    List<String> all =
        words(QUOTED_WORD, text).stream()
            // The file of -XX:Flags has its options without the prefix.
            .map(each -> later.isEmpty() ? "-XX:" + each : each)
            .toList();
    List<String> kept = harmless(all, later);
    return kept.equals(all)
        ? List.of(word)
        : kept.stream()
            .map(TrialOptions::unquoted)
            // The launchers would split it.
            .filter(PLAIN_WORD.asMatchPredicate())
            .toList();
  }
}
