package org.rale.ralectrl.output;

/** Quotes text for the commands that a program prints. */
public final class Shell {
  private Shell() {}

  /** Returns the text as one word of a POSIX shell, with quotes only if it needs them. */
  public static String word(String text) {
    return text.matches("[A-Za-z0-9_./-]+")
        ? text
        : "'" + Output.printable(text).replace("'", "'\\''") + "'";
  }
}
