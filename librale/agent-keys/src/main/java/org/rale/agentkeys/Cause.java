package org.rale.agentkeys;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One thing that is wrong, as people are told of it. Programs get each {@link Problem} instead.
 *
 * @param message a phrase without a final period
 * @param consequences sentences
 * @param problems all that it accounts for, beginning with the one from which the others follow
 * @param offlineNode the member of the store whose silence it accounts for; may be empty
 */
public record Cause(
    Kind kind,
    String message,
    List<String> consequences,
    List<Step> remedy,
    List<Problem> problems,
    String offlineNode) {

  /** What has failed. */
  public enum Kind {
    /** A database server, together with its member of the store. */
    MACHINE,
    /** Only a member of the store. The agents may not have reported any problem yet. */
    STORE_NODE,
    /** What the first problem says. */
    PROBLEM
  }

  /**
   * A part of a remedy.
   *
   * @param text sentences; it ends with a colon if there are commands
   */
  public record Step(String text, List<String> commands) {
    public static Step of(String text, String... commands) {
      return new Step(text, List.of(commands));
    }

    /** Returns the steps on one line, with their commands in quotes. */
    public static String onOneLine(List<Step> steps) {
      return steps.stream()
          .map(step ->
              step.commands().isEmpty()
                  ? step.text()
                  : step.text() + " \"" + String.join("\", then \"", step.commands()) + "\".")
          .collect(Collectors.joining(" "));
    }

    /** Returns the text, and below it the commands, indented. */
    public List<String> lines() {
      return Stream.concat(Stream.of(text), commands.stream().map(each -> "    " + each)).toList();
    }
  }

  /** Returns whether the cause keeps applications from writing. */
  public boolean isCritical() {
    return problems.stream().anyMatch(problem -> problem.severity() == Severity.CRITICAL);
  }

  public boolean has(ProblemCode code) {
    return problems.stream().anyMatch(problem -> problem.code() == code);
  }

  /** Returns the remedy on one line. */
  public String remedyText() {
    return Step.onOneLine(remedy);
  }

  /** Returns the message as a sentence. */
  public String sentence() {
    return Phrases.sentence(message, problems.stream().map(Problem::subject).toList());
  }
}
