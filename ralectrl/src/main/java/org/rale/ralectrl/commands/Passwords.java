package org.rale.ralectrl.commands;

import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rale.ralectrl.output.Failure;
import org.rale.settings.EditorText;
import org.rale.settings.Place;
import org.rale.settings.PrivateFile;
import org.rale.settings.Problem;

/** Reads passwords: from files that nobody else can read, or from the user. */
final class Passwords {
  private static final String EXPECTED = "Name a text file with one line.";

  /**
   * Set by scripts/ralectrl if the standard input is a terminal. Java's console is there only if
   * the standard output is one, too.
   */
  private static final String ASKS = "rale.terminal.input";

  private Passwords() {}

  /**
   * Returns a new password: the only line of the standard input, or if that is a terminal, what is
   * typed there twice, unseen.
   *
   * @param user whose password it is
   */
  @SuppressWarnings("SystemConsoleNull") // From Java 22 on it is there in any case, and can ask.
  static String ask(String user, InputStream input) throws Failure, IOException {
    if (!Boolean.getBoolean(ASKS)) {
      String source = "standard input";
      List<Problem> problems = new ArrayList<>();
      String text = EditorText.read(input, new Place(source, 0), problems).orElse("");
      requireNone(source, problems);
      return onlyLine(source, text);
    }
    Console console = System.console();
    if (console == null) {
      throw Failure.usage(
          "the password can't be asked for, because the output is redirected",
          "Name a file with --password-file.");
    }
    char[] first = console.readPassword("Password for %s: ", user);
    char[] second = first == null ? null : console.readPassword("Again: ");
    if (first == null || first.length == 0 || !Arrays.equals(first, second)) {
      throw Failure.usage("the two passwords differ, or are empty", "Try again.");
    }
    return new String(first);
  }

  /**
   * Returns the only line of the file.
   *
   * @throws Failure if others can read or write the file, or if it has not one line
   */
  static String in(Path file) throws Failure {
    List<Problem> problems = new ArrayList<>();
    String text = EditorText.read(file, problems).orElse("");
    requireNone(file.toString(), problems);
    requirePrivate(file);
    return onlyLine(file.toString(), text);
  }

  private static void requireNone(String source, List<Problem> problems) throws Failure {
    if (!problems.isEmpty()) {
      throw Failure.usage(source + ": " + problems.get(0).message(), EXPECTED);
    }
  }

  /**
   * Returns the only line of a text.
   *
   * @param source where the text comes from, for messages
   */
  static String onlyLine(String source, String text) throws Failure {
    List<String> lines =
        text.replace("\uFEFF", "").lines().filter(each -> !each.isBlank()).toList();
    if (lines.size() != 1) {
      throw Failure.usage(
          "%s: one line is expected, but there are %d".formatted(source, lines.size()), EXPECTED);
    }
    return lines.get(0);
  }

  /**
   * Checks a file that holds a password.
   *
   * @throws Failure if others can read or write it
   */
  static void requirePrivate(Path file) throws Failure {
    String remedy;
    try {
      remedy = PrivateFile.remedy(file).orElse(null);
    } catch (IOException e) {
      throw Failure.usage("%s can't be read: %s".formatted(file, e.getMessage()), EXPECTED);
    }
    if (remedy != null) {
      throw Failure.usage(
          "other users can read or write %s, which holds a password".formatted(file),
          "Run: " + remedy);
    }
  }
}
