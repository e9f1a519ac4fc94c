package org.rale.settings;

/** A line of {@code shared_secret_file}, which raled and ralectrl must parse in the same way. */
public final class SecretLine {
  private SecretLine() {}

  /**
   * Returns the line without a byte order mark and surrounding white space; empty if it looks
   * empty.
   */
  public static String stripped(String line) {
    return Invisible.cleaned(line).isBlank() ? "" : EditorText.withoutMarks(line).strip();
  }

  /** Returns the secret, or an empty string. Surrounding quotes are removed, as in raled.conf. */
  public static String secret(String line) {
    String text = stripped(line);
    boolean quoted =
        text.length() > 1
            && (text.charAt(0) == '"' || text.charAt(0) == '\'')
            && text.charAt(text.length() - 1) == text.charAt(0);
    return quoted ? text.substring(1, text.length() - 1) : text;
  }
}
