package org.rale.raled.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.settings.ConfigProblem;

/**
 * The result of reading a configuration.
 *
 * @param config empty if there is an error
 * @param problems errors and warnings: first those of the file by line, then those of the
 *     environment, then those between keys
 */
public record Loaded(Optional<NodeConfig> config, List<ConfigProblem> problems) {
  /** A file with more errors is hardly a configuration, and the first ones show that. */
  static final int MAX_SHOWN_ERRORS = 20;

  public Loaded {
    problems = List.copyOf(problems);
  }

  public List<ConfigProblem> errors() {
    return problems.stream().filter(ConfigProblem::isError).toList();
  }

  /**
   * Returns the problems to print: all warnings, the first errors, and the number of the others.
   */
  public List<ConfigProblem> shown() {
    List<ConfigProblem> shown = new ArrayList<>();
    int errors = 0;
    for (ConfigProblem problem : problems) {
      if (!problem.isError() || ++errors <= MAX_SHOWN_ERRORS) {
        shown.add(problem);
      }
    }
    if (errors > MAX_SHOWN_ERRORS) {
      shown.add(
          ConfigProblem.error(
              errors().get(MAX_SHOWN_ERRORS).place(),
              "too many errors; " + (errors - MAX_SHOWN_ERRORS) + " more from here on, not shown",
              null,
              "Check that this file is a configuration of raled."));
    }
    return shown;
  }
}
