package org.rale.raled.page;

/** Builds HTML. All text from outside goes through {@link #escape}, and so stays text. */
final class Html {
  /** Names and messages of other programs are cut off here. */
  private static final int MAX_TEXT = 1_000;

  private final StringBuilder out = new StringBuilder(8 << 10);

  /**
   * Appends markup.
   *
   * @param markup of this program, with {@code {}} where a text goes, between tags or within double
   *     quotes
   */
  Html add(String markup, Object... texts) {
    int from = 0;
    for (Object text : texts) {
      int gap = markup.indexOf("{}", from);
      out.append(markup, from, gap);
      escape(String.valueOf(text));
      from = gap + 2;
    }
    out.append(markup, from, markup.length());
    return this;
  }

  private void escape(String text) {
    int end = Math.min(text.length(), MAX_TEXT);
    for (int at = 0; at < end; at++) {
      char letter = text.charAt(at);
      switch (letter) {
        case '&' -> out.append("&amp;");
        case '<' -> out.append("&lt;");
        case '>' -> out.append("&gt;");
        case '"' -> out.append("&quot;");
        case '\'' -> out.append("&#39;");
        default -> out.append(isHarmless(letter) ? letter : '\uFFFD');
      }
    }
    if (end < text.length()) {
      out.append('…');
    }
  }

  /** Control characters are invalid in HTML, and bidirectional controls would reorder the text. */
  private static boolean isHarmless(char letter) {
    return !Character.isISOControl(letter)
        && !(letter >= '\u202A' && letter <= '\u202E')
        && !(letter >= '\u2066' && letter <= '\u2069');
  }

  int length() {
    return out.length();
  }

  @Override
  public String toString() {
    return out.toString();
  }
}
