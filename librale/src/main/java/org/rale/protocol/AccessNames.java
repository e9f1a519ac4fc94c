package org.rale.protocol;

import org.jspecify.annotations.Nullable;
import org.rale.request.Limits;

/** The rule for names of users and roles. */
public final class AccessNames {
  public static final String RULE =
      "it has 1 to " + Limits.MAX_NAME_CHARS + " characters, no colon, and no space at its ends";

  private AccessNames() {}

  /** Returns what is wrong with the name, such as "is empty", or null. */
  public static @Nullable String fault(String name) {
    if (name.isEmpty()) {
      return "is empty";
    }
    if (name.length() > Limits.MAX_NAME_CHARS) {
      return "has " + name.length() + " characters";
    }
    if (name.indexOf(':') >= 0) {
      return "has a colon";
    }
    if (!name.strip().equals(name)) {
      return "begins or ends with a space";
    }
    return name.codePoints().anyMatch(Utf8::isUnprintable) ? "can't be printed" : null;
  }
}
