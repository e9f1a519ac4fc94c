package org.rale.text;

/**
 * Quotes text for a POSIX shell. Control characters stay as they are, because the command may be
 * executed; whoever shows it on a terminal must replace them.
 */
public final class Shell {
  private Shell() {}

  /** Returns the text as one word, with quotes only if it needs them. */
  public static String word(String text) {
    return text.matches("[A-Za-z0-9_./:,+@-]+") ? text : quoted(text);
  }

  /** Returns the text as one word, always in quotes. */
  public static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }
}
