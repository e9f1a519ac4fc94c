package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.client.output.Output;

/** Lays out text for people: 80 columns, labels in the margin, and perhaps color. */
final class Screen {
  static final int WIDTH = 80;
  private static final int MARGIN = 10;

  /** A word, or a command with its options, which is easier to copy from one line. */
  private static final Pattern UNBREAKABLE =
      Pattern.compile(
          "(rale-pg|ralectrl)( backup| config)? \\S+( --(node|to) \\S+| --\\S+){0,2}|\\S+");

  enum Color {
    NONE(""),
    BOLD("1"),
    RED("1;31"),
    GREEN("1;32"),
    YELLOW("1;33");

    private final String code;

    Color(String code) {
      this.code = code;
    }
  }

  private final StringBuilder text = new StringBuilder();
  private final boolean colored;

  /** See https://no-color.org for NO_COLOR. */
  Screen(boolean terminal, Map<String, String> environment) {
    colored =
        terminal
            && environment.getOrDefault("NO_COLOR", "").isEmpty()
            && !"dumb".equals(environment.get("TERM"));
  }

  void skipLine() {
    text.append('\n');
  }

  /** Adds a line that must not be broken. */
  void line(Color color, String line) {
    text.append(paint(color, line)).append('\n');
  }

  void paragraph(Color color, String words) {
    wrap(words, WIDTH).forEach(line -> line(color, line));
  }

  /** Adds an indented paragraph, with a label before its first line. */
  void entry(Color color, String label, String words) {
    indent(paint(color, label) + " ".repeat(MARGIN - label.length()), MARGIN, words);
  }

  void bullet(String words) {
    indent(" ".repeat(MARGIN) + "- ", MARGIN + 2, words);
  }

  void command(String command) {
    text.append(" ".repeat(MARGIN + 4));
    line(Color.BOLD, command);
  }

  private void indent(String first, int columns, String words) {
    String margin = first;
    for (String line : wrap(words, WIDTH - columns)) {
      text.append(margin);
      line(Color.NONE, line);
      margin = " ".repeat(columns);
    }
  }

  private static List<String> wrap(String words, int width) {
    List<String> lines = new ArrayList<>();
    StringBuilder line = new StringBuilder();
    for (Matcher word = UNBREAKABLE.matcher(words); word.find(); ) {
      if (!line.isEmpty() && line.length() + 1 + word.group().length() > width) {
        lines.add(line.toString());
        line.setLength(0);
      }
      line.append(line.isEmpty() ? "" : " ").append(word.group());
    }
    lines.add(line.toString());
    return lines;
  }

  private String paint(Color color, String words) {
    String printable = Output.printable(words);
    return colored && color != Color.NONE
        ? "\u001b[" + color.code + "m" + printable + "\u001b[0m"
        : printable;
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
