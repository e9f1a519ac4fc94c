package org.rale.settings;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Splits the text of a configuration file into its settings. It continues after an error, so that
 * the user sees all errors at once.
 *
 * <pre>
 * # a comment: at the start of a line, or after a blank
 * node_id = 1                  # one setting a line
 * cluster_name = "blue # 2"    # quotes, single or double, keep blanks and '#'
 * cluster_members = 1:a:10.0.0.1:7400:7401, \
 *                   2:b:10.0.0.2:7400:7401
 * </pre>
 *
 * <p>A backslash at the end of a line joins the next line, without its leading blanks. In double
 * quotes, {@code \"} stands for a quote and {@code \\} for a backslash.
 *
 * <p>Outside quotes, a line means what it looks like, whatever {@link Invisible} characters it has.
 * The exceptions are a secret and the name of an existing file: releases before 0.5 took those
 * characters literally, so peers and data may depend on them.
 */
public final class ConfigText {
  private static final String FORM = "Expected: key = value";
  private static final char END = '\0';

  private final String source;
  private final String text;
  private final List<Line> lines = new ArrayList<>();
  private final List<ConfigProblem> problems;

  /** Whether invisible characters are ordinary ones. */
  private final boolean literal;

  private int at;
  private int lineNumber = 1;

  /**
   * A setting as it was written in the file.
   *
   * @param value without quotes, continuations and comment. Variables are not expanded yet
   */
  public record Line(String key, String value, Place place) {}

  private ConfigText(String source, String text, List<ConfigProblem> problems, boolean literal) {
    this.literal = literal;
    this.source = source;
    this.text = text;
    this.problems = problems;
  }

  /**
   * Splits a text into its settings.
   *
   * @param source the name of the file, for messages
   * @param problems receives the errors in the text
   */
  public static List<Line> parse(String source, String text, List<ConfigProblem> problems) {
    String unix = text.replace("\r\n", "\n");
    ConfigText parser = new ConfigText(source, unix, problems, /* literal= */ false);
    while (parser.at < parser.text.length()) {
      parser.line();
    }
    return parser.lines;
  }

  /** Returns a path as a value for the file, with quotes if it needs them. */
  public static String written(Path path) {
    String text = path.toString();
    return text.matches("[A-Za-z0-9/._-]+")
        ? text
        : '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("${", "$${") + '"';
  }

  /** Reads one setting, comment or empty line, with its line end. */
  private void line() {
    Place place = new Place(source, lineNumber);
    int before = problems.size();
    skipBlanks();
    int start = at;
    while (!atLineEnd() && peek() != '=' && peek() != '#') {
      at++;
    }
    String key = Invisible.cleaned(text.substring(start, at)).strip();
    // A Base64 secret ends with '=', so the text before it looks like a key.
    boolean endsSecret =
        mayBeSecret(key) && (isBareSecret(key) || key.contains(" ") || key.contains("\t"));
    if (peek() == '=' && !endsSecret) {
      at++;
      String literalValue = literalValue(key, place);
      String value = value(key, place);
      if (!value.equals(literalValue) && isInUse(key, literalValue)) {
        value = literalValue;
      }
      if (key.isEmpty()) {
        fail(place, "missing key before '='", FORM);
      } else if (problems.size() == before) {
        lines.add(new Line(key, value, place));
      }
    } else if (!key.isEmpty()) {
      String shown = mayBeSecret(key) ? "" : ": \"" + key + "\"";
      fail(place, "this line is not a setting" + shown, FORM + ", or a comment after '#'.");
    }
    skipLine();
  }

  /** Looks ahead at the value, with its invisible characters. */
  private String literalValue(String key, Place place) {
    ConfigText ahead = new ConfigText(source, text, new ArrayList<>(), /* literal= */ true);
    ahead.at = at;
    return ahead.value(key, place);
  }

  private static boolean isInUse(String key, String value) {
    if (value.isEmpty()) {
      return false;
    }
    // A login begins with a user name, whereas @ introduces a file.
    boolean login = key.equalsIgnoreCase("api_key") && Character.isLetterOrDigit(value.charAt(0));
    if (login || key.equalsIgnoreCase("shared_secret")) {
      return !Invisible.cleaned(value).isBlank();
    }
    try {
      return new File(Expansion.expand(value, System.getenv())).exists();
    } catch (BadValueException _) {
      return false;
    }
  }

  /**
   * Errors are logged, so they must not quote a line that may contain a secret, even a mistyped
   * one.
   */
  private static boolean mayBeSecret(String key) {
    String lower = key.toLowerCase(Locale.ROOT);
    return lower.contains("secret")
        || lower.contains("password")
        || lower.replace('-', '_').contains("api_key")
        || isBareSecret(key);
  }

  /** Whether this may be USER:PASSWORD or Base64. All keys of that length have several words. */
  private static boolean isBareSecret(String text) {
    boolean oneWord = text.length() >= 16;
    for (int index = 0; index < text.length(); index++) {
      char each = text.charAt(index);
      oneWord &= Character.isLetterOrDigit(each) || each == '+' || each == '/';
    }
    return oneWord || text.contains(":");
  }

  private String value(String key, Place place) {
    skipBlanksAndContinuations();
    return switch (peek()) {
      case '"', '\'' -> quoted(key, place);
      default -> unquoted();
    };
  }

  private String unquoted() {
    StringBuilder value = new StringBuilder();
    boolean afterBlank = true;
    while (!atLineEnd()) {
      if (skipContinuation()) {
        skipBlanks();
      } else if (peek() == '#' && afterBlank) {
        break;
      } else {
        afterBlank = isBlank(peek());
        value.append(peek());
        at++;
      }
    }
    return (literal ? value.toString() : Invisible.cleaned(value.toString())).strip();
  }

  private String quoted(String key, Place place) {
    char quote = peek();
    at++;
    StringBuilder value = new StringBuilder();
    while (peek() != quote) {
      if (skipContinuation()) {
        skipBlanks();
      } else if (atLineEnd()) {
        fail(
            place,
            "the quote " + quote + " is not closed",
            "Expected: key = " + quote + "value" + quote);
        return "";
      } else {
        boolean escaped = quote == '"' && peek() == '\\' && (peek(1) == '"' || peek(1) == '\\');
        value.append(escaped ? peek(1) : peek());
        at += escaped ? 2 : 1;
      }
    }
    at++;
    skipBlanks();
    if (!atLineEnd() && peek() != '#') {
      String rest = text.substring(at, lineEnd()).strip();
      fail(
          place,
          "unexpected text after the closing quote"
              + (mayBeSecret(key) ? "" : ": \"" + rest + "\""),
          "Expected the end of the line, or a comment.");
    }
    return value.toString();
  }

  private void fail(Place place, String message, String detail) {
    problems.add(ConfigProblem.error(place, message, detail, null));
  }

  /**
   * Skips a backslash at the end of a line, with the line end. Returns false if there is none here.
   */
  private boolean skipContinuation() {
    if (peek() != '\\') {
      return false;
    }
    int end = at + 1;
    while (end < text.length() && isBlank(text.charAt(end))) {
      end++;
    }
    if (end < text.length() && text.charAt(end) != '\n') {
      return false;
    }
    at = Math.min(end + 1, text.length());
    lineNumber++;
    return true;
  }

  private void skipBlanksAndContinuations() {
    do {
      skipBlanks();
    } while (skipContinuation());
  }

  private void skipBlanks() {
    while (isBlank(peek())) {
      at++;
    }
  }

  private void skipLine() {
    at = Math.min(lineEnd() + 1, text.length());
    lineNumber++;
  }

  private int lineEnd() {
    int end = text.indexOf('\n', at);
    return end < 0 ? text.length() : end;
  }

  private boolean atLineEnd() {
    return at >= text.length() || text.charAt(at) == '\n';
  }

  private char peek() {
    return peek(0);
  }

  private char peek(int ahead) {
    return at + ahead < text.length() ? text.charAt(at + ahead) : END;
  }

  private boolean isBlank(char c) {
    return c == ' ' || c == '\t' || (c > 0x7f && !literal && Invisible.is(c));
  }
}
