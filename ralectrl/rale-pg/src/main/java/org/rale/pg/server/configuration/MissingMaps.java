package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the user name maps that access rules name and that pg_ident.conf lacks. PostgreSQL loads
 * such a rule, and then rejects every login that it matches.
 */
final class MissingMaps {
  private MissingMaps() {}

  /**
   * Returns why the rules can't work with this pg_ident.conf, if they can't.
   *
   * @throws IOException if a rule needs a map, and a file that pg_ident.conf names can't be read.
   *     PostgreSQL would load none of its maps then
   */
  static Optional<String> objection(List<AccessRule> rules, Path identFile) throws IOException {
    Set<String> missing = new TreeSet<>();
    rules.forEach(rule -> rule.map().ifPresent(missing::add));
    if (!missing.isEmpty() && Files.exists(identFile)) {
      AccessFile.read(identFile).lines().stream()
          .map(AccessRule::words)
          .filter(words -> words.size() >= 3)
          .forEach(words -> missing.remove(words.getFirst()));
    }
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "%s has no map \"%s\"; add it to pg_ident.conf on every server first"
                .formatted(identFile, String.join("\" or \"", missing)));
  }
}
