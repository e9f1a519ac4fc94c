package org.rale.client.config;

import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.rale.client.output.Failure;
import org.rale.settings.ConfigProblem;
import org.rale.settings.EditorText;
import org.rale.settings.Invisible;
import org.rale.settings.Place;
import org.rale.settings.PrivateFile;

/** Reads passwords from private files or from the terminal. */
public final class Passwords {
  private static final String EXPECTED = "Specify a text file that contains one line.";

  /**
   * Set by scripts/ralectrl if standard input is a terminal. Java provides a console only if
   * standard output is a terminal too.
   */
  public static final String TERMINAL_INPUT = "rale.terminal.input";

  private Passwords() {}

  /**
   * Returns a new password: the only line of standard input or, on a terminal, the text typed twice
   * without echo.
   *
   * @param user the user name, for the prompt
   */
  @SuppressWarnings("SystemConsoleNull") // It is null if input or output is redirected.
  public static String ask(String user, InputStream input) throws Failure, IOException {
    if (!Boolean.getBoolean(TERMINAL_INPUT)) {
      String source = "standard input";
      List<ConfigProblem> problems = new ArrayList<>();
      String text = EditorText.read(input, new Place(source, 0), problems).orElse("");
      requireNone(source, problems);
      return onlyLine(source, text);
    }
    Console console = System.console();
    if (console == null) {
      throw Failure.usage(
          "cannot prompt for a password because output is redirected", "Use --password-file.");
    }
    char[] first = console.readPassword("Password for %s: ", user);
    char[] second = first == null ? null : console.readPassword("Again: ");
    if (first == null || first.length == 0 || !Arrays.equals(first, second)) {
      throw Failure.usage("the passwords do not match or are empty", "Try again.");
    }
    return new String(first);
  }

  /**
   * Returns the only line of the file.
   *
   * @throws Failure if other users can read or write the file, or if it does not have exactly one
   *     line
   */
  public static String in(Path file) throws Failure {
    List<ConfigProblem> problems = new ArrayList<>();
    String text = EditorText.read(file, EXPECTED, problems).orElse("");
    requireNone(file.toString(), problems);
    requirePrivate(file);
    return onlyLine(file.toString(), text);
  }

  private static void requireNone(String source, List<ConfigProblem> problems) throws Failure {
    if (!problems.isEmpty()) {
      ConfigProblem problem = problems.getFirst();
      throw Failure.usage(
          source + ": " + problem.message(), Objects.requireNonNullElse(problem.hint(), EXPECTED));
    }
  }

  /**
   * Returns the only line of a text.
   *
   * @param source where the text comes from, for messages
   */
  public static String onlyLine(String source, String text) throws Failure {
    List<String> lines =
        EditorText.withoutMarks(text)
            .lines()
            .filter(each -> !Invisible.cleaned(each).isBlank())
            .toList();
    if (lines.size() != 1) {
      throw Failure.usage(
          "%s: expected one line, got %d".formatted(source, lines.size()), EXPECTED);
    }
    return lines.getFirst();
  }

  /**
   * Checks a file that holds a password.
   *
   * @throws Failure if others can read or write it
   */
  public static void requirePrivate(Path file) throws Failure {
    String remedy;
    try {
      remedy = PrivateFile.remedy(file).orElse(null);
    } catch (IOException e) {
      throw Failure.usage("could not read %s: %s".formatted(file, e.getMessage()), EXPECTED);
    }
    if (remedy != null) {
      throw Failure.usage(
          "other users can read or write %s, which contains a password".formatted(file),
          "Run: " + remedy);
    }
  }
}
