package org.rale.pg.host;

import java.util.regex.Pattern;

/** Removes what pgBackRest quotes of a faulty configuration, which may be a passphrase or a key. */
public final class Redaction {
  private static final Pattern LOGGED = Pattern.compile("[-0-9:. P]*(ERROR: \\[\\d{3}]|WARN): ");

  private static final Pattern LINE_OF_FILE = Pattern.compile("(?s)( at line \\d+)[: ].*");

  /** The errors 31 to 37 concern options. A name ends at the first "=", even one in the secret. */
  private static final Pattern NAME_OR_VALUE =
      Pattern.compile(
          "(?s)((?:\\[03[1-7]]: |(?:configuration file|environment) contains )[^']*)'.*?'"
              + "([a-z ]+ for '[a-z0-9-]+' option|[^']*)$");

  /** After a lost line break, a secret is part of another value, such as a path. */
  private static final Pattern ASSIGNMENT =
      Pattern.compile("(?s)(-(?:pass|passphrase|key|secret|token))(?:\\s|%20)*(?:=|%3D).*");

  private Redaction() {}

  /**
   * Redacts a line if it is an error or a warning of pgBackRest, and returns any other as it is.
   */
  public static String ofLine(String line) {
    return LOGGED.matcher(line).lookingAt() ? ofMessage(line) : line;
  }

  public static String ofMessage(String message) {
    // This goes first, because the others may cut off the closing quote.
    String text = NAME_OR_VALUE.matcher(message).replaceFirst("$1'...'$2");
    text = LINE_OF_FILE.matcher(text).replaceFirst("$1");
    return ASSIGNMENT.matcher(text).replaceFirst("$1=...");
  }
}
