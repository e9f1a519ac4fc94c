package org.rale.ralectrl.commands;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command-line option.
 *
 * @param names its names, with hyphens. The last is the long name, which is unique
 * @param label the name of its value in help; null if it takes none
 * @param description a sentence for help
 */
record Option(List<String> names, @Nullable String label, String description) {

  /** Creates an option that takes a value. */
  static Option text(String label, String description, String... names) {
    return new Option(List.of(names), label, description);
  }

  /** Creates an option without a value. */
  static Option flag(String description, String... names) {
    return new Option(List.of(names), null, description);
  }

  boolean isFlag() {
    return label == null;
  }

  /** Returns the long name. */
  String name() {
    return names.get(names.size() - 1);
  }
}
