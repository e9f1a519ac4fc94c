package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.rale.pg.host.Disk;

/**
 * Finds the user name maps that access rules name and that pg_ident.conf lacks. PostgreSQL loads
 * such a rule, and then rejects every login that it matches. The files are read directly, because
 * PostgreSQL 14 has no view of them, and a stopped server can't be asked.
 */
final class MissingMaps {
  private static final int MAX_FILES = 1000;
  private static final long MAX_FILE_BYTES = 16 << 20;

  private final Set<String> missing = new TreeSet<>();
  private final Set<Path> seen = new HashSet<>();

  private MissingMaps() {}

  /** Returns why the rules can't work with this pg_ident.conf, if they can't. */
  static Optional<String> objection(List<AccessRule> rules, Path identFile) throws IOException {
    MissingMaps search = new MissingMaps();
    rules.forEach(rule -> rule.map().ifPresent(search.missing::add));
    search.read(identFile, /* namesOnly= */ false);
    return search.missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "%s has no map \"%s\"; add it to pg_ident.conf on every server first"
                .formatted(identFile, String.join("\" or \"", search.missing)));
  }

  /**
   * @param namesOnly whether the file lists names of maps, as one that follows an at sign does
   */
  private void read(Path file, boolean namesOnly) throws IOException {
    if (missing.isEmpty()
        || seen.size() >= MAX_FILES
        || !seen.add(file.normalize())
        || !Files.isRegularFile(file)) {
      return;
    } else if (Files.size(file) > MAX_FILE_BYTES) {
      throw new IOException(file + " is too large to be searched for maps");
    }
    String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    for (String line : SharedBlock.rules(text)) {
      List<String> words = AccessRule.words(line);
      try {
        if (namesOnly) {
          words.forEach(missing::remove);
        } else if (words.size() >= 3 && words.getFirst().startsWith("@")) {
          read(file.resolveSibling(words.getFirst().substring(1)), /* namesOnly= */ true);
        } else if (words.size() >= 3) {
          missing.remove(words.getFirst());
        } else if (words.size() == 2) {
          include(words.getFirst(), file.resolveSibling(words.getLast()));
        }
      } catch (InvalidPathException e) {
        // PostgreSQL finds no such file either.
      }
    }
  }

  private void include(String directive, Path named) throws IOException {
    if (directive.matches("include(_if_exists)?")) {
      read(named, /* namesOnly= */ false);
    } else if (directive.equals("include_dir")) {
      for (Path file : Disk.list(named)) {
        if (Disk.name(file).matches("[^.].*\\.conf")) {
          read(file, /* namesOnly= */ false);
        }
      }
    }
  }
}
