package org.rale.client.syntax;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A command-line option.
 *
 * @param names its names, with hyphens. The last is the long name, which is unique
 * @param label the name of its value in help; null if it takes none
 * @param description a sentence for help
 */
public record Option(List<String> names, @Nullable String label, String description) {

  /** Creates an option that takes a value. */
  public static Option text(String label, String description, String... names) {
    return new Option(List.of(names), label, description);
  }

  /** Creates an option without a value. */
  public static Option flag(String description, String... names) {
    return new Option(List.of(names), null, description);
  }

  public boolean isFlag() {
    return label == null;
  }

  /** Returns the long name. */
  public String name() {
    return names.getLast();
  }

  /** Suggests the option that an unknown one may stand for; empty if none is close. */
  static String suggestion(String typed, List<Option> known) {
    return ProgramSyntax.suggestion(
        typed.split("=", 2)[0].toLowerCase(Locale.ROOT), known.stream().map(Option::name).toList());
  }
}
