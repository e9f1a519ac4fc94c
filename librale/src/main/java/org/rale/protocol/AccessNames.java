package org.rale.protocol;

import org.jspecify.annotations.Nullable;
import org.rale.request.Limits;

/** The rule for names of users and roles. */
public final class AccessNames {
  public static final String RULE =
      "use 1 to "
          + Limits.MAX_NAME_CHARS
          + " characters, with no colon and no leading or trailing space";

  private AccessNames() {}

  /** Returns the name's defect, such as "is empty", or null if it is valid. */
  public static @Nullable String fault(String name) {
    if (name.isEmpty()) {
      return "is empty";
    }
    if (name.length() > Limits.MAX_NAME_CHARS) {
      return "has " + name.length() + " characters";
    }
    if (name.indexOf(':') >= 0) {
      return "contains a colon";
    }
    if (!name.strip().equals(name)) {
      return "begins or ends with a space";
    }
    return name.codePoints().anyMatch(Utf8::isUnprintable)
        ? "contains an unprintable character"
        : null;
  }
}
