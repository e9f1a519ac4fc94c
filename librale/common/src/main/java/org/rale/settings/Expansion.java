package org.rale.settings;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces references to environment variables in a value.
 *
 * <pre>
 * ${NAME}           the variable; an error if it is unset or empty
 * ${NAME:default}   the variable, or the default if it is unset or empty; the default may be empty
 * $${               the two characters "${"
 * </pre>
 *
 * <p>References in the content of a variable are not expanded.
 */
public final class Expansion {
  private static final Pattern REFERENCE =
      Pattern.compile("\\$?\\$\\{(?<name>[^}:]*)(?<colon>:(?<default>[^}]*))?(?<end>}?)");

  private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

  private Expansion() {}

  public static String expand(String value, Map<String, String> environment)
      throws BadValueException {
    StringBuilder expanded = new StringBuilder();
    Matcher reference = REFERENCE.matcher(value);
    int from = 0;
    while (reference.find(from)) {
      expanded.append(value, from, reference.start());
      if (value.startsWith("$$", reference.start())) {
        expanded.append("${");
        from = reference.start() + "$${".length();
      } else {
        expanded.append(lookUp(reference, environment));
        from = reference.end();
      }
    }
    return expanded.append(value, from, value.length()).toString();
  }

  /** Returns the names of the variables that a value refers to. */
  public static Set<String> variables(String value) {
    Set<String> names = new TreeSet<>();
    Matcher reference = REFERENCE.matcher(value.replace("$${", ""));
    while (reference.find()) {
      names.add(reference.group("name"));
    }
    return names;
  }

  private static String lookUp(Matcher reference, Map<String, String> environment)
      throws BadValueException {
    String name = reference.group("name");
    if (reference.group("end").isEmpty()) {
      throw new BadValueException(
          "\"" + reference.group() + "\" has no '}': expected ${NAME} or ${NAME:default}.");
    }
    if (!NAME.matcher(name).matches()) {
      throw new BadValueException(
          "\"" + name + "\" is not a valid variable name: expected ${NAME} or ${NAME:default}.");
    }
    String set = environment.getOrDefault(name, "");
    String defaultValue = reference.group("default");
    if (!set.isEmpty()) {
      return set;
    }
    if (defaultValue == null) {
      throw new BadValueException(
          "The environment variable "
              + name
              + " is not set: set it, or write ${"
              + name
              + ":default}.");
    }
    return defaultValue;
  }
}
