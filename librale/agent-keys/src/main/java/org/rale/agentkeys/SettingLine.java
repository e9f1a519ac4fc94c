package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of postgresql.conf that assigns a value, as PostgreSQL's guc-file.l reads it.
 *
 * <p>Only a line feed ends a line. Files are often decoded as Latin-1, so that every byte survives,
 * and Java's patterns would by default take the second byte of a UTF-8 "Å" for a line end.
 *
 * @param name in lower case
 * @param written the value without its quotes, but with its escapes
 * @param wellFormed false if PostgreSQL would report a syntax error, such as text after the value
 */
public record SettingLine(String name, String written, boolean quoted, boolean wellFormed) {
  private static final Pattern NAME = Pattern.compile("\\s*+([A-Za-z_][\\w.]*+)(?=[\\s=']|$)");
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          NAME.pattern()
              + "(?<sign>[\\s=]*+)(?:'(?<quoted>(?:[^'\\\\]|''|\\\\.)*+)'|(?<bare>[^\\s#]++))"
              + "\\s*+(?<rest>.*)",
          Pattern.DOTALL);
  private static final Pattern ESCAPE = Pattern.compile("''|\\\\([0-7]{1,3}|.)", Pattern.DOTALL);

  /** Returns empty for a line without a name and a value, such as a comment. */
  public static Optional<SettingLine> parse(String line) {
    Matcher parts = ASSIGNMENT.matcher(line);
    if (!parts.matches()) {
      return Optional.empty();
    }
    boolean quoted = parts.group("quoted") != null;
    String written = parts.group(quoted ? "quoted" : "bare");
    String rest = parts.group("rest");
    boolean wellFormed =
        parts.group("sign").strip().length() <= 1
            && (quoted || !(written.contains("'") || written.contains("=")))
            && (rest.isEmpty() || rest.startsWith("#"));
    return Optional.of(
        new SettingLine(parts.group(1).toLowerCase(Locale.ROOT), written, quoted, wellFormed));
  }

  /** Returns the assignments of a file, in their order. */
  public static List<SettingLine> in(String file) {
    List<SettingLine> settings = new ArrayList<>();
    for (String line : file.split("\n", -1)) {
      parse(line).ifPresent(settings::add);
    }
    return settings;
  }

  /** Returns the name that a line begins with, even if no value follows; empty if there is none. */
  public static String nameOf(String line) {
    Matcher name = NAME.matcher(line);
    return name.lookingAt() ? name.group(1).toLowerCase(Locale.ROOT) : "";
  }

  /** Returns the value as {@link #unescape} gives it. */
  public String value() {
    return quoted ? unescape(written) : written;
  }

  /** Returns the line for a setting, without a line end. */
  public static String format(String name, String value) {
    return name + " = '" + escape(value) + "'";
  }

  /** Returns a value as it is written between quotes. */
  public static String escape(String value) {
    return value.replace("\\", "\\\\").replace("'", "''");
  }

  /**
   * Reverses the escapes of a quoted value. Any control character but a tab, and any byte in octal,
   * becomes a NUL.
   */
  public static String unescape(String quoted) {
    return ESCAPE
        .matcher(quoted)
        .replaceAll(escape -> {
          String rest = escape.group().substring(1);
          return rest.equals("t")
              ? "\t"
              : rest.matches("[0-7]+|[bfnr]") ? "\0" : Matcher.quoteReplacement(rest);
        });
  }

  /**
   * Changes the lines of some settings, and leaves all else as it is.
   *
   * @param names a regular expression for their names in lower case
   * @param change receives a whole line, with its line end
   */
  public static String edit(String file, String names, UnaryOperator<String> change) {
    Pattern chosen = Pattern.compile(names);
    StringBuilder edited = new StringBuilder();
    for (String line : file.split("(?<=\n)", -1)) {
      edited.append(chosen.matcher(nameOf(line)).matches() ? change.apply(line) : line);
    }
    return edited.toString();
  }

  /** Removes the lines of the settings whose names match a regular expression. */
  public static String remove(String file, String names) {
    return edit(file, names, line -> "");
  }

  /** Like {@link #remove}, but the lines stay as comments. */
  public static String disable(String file, String names) {
    return edit(file, names, line -> "#" + line);
  }
}
