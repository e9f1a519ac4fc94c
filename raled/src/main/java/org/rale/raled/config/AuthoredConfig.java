package org.rale.raled.config;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.owner.Owner;
import org.rale.settings.ConfigProblem;
import org.rale.settings.Place;

/**
 * A configuration, and whose file it was while it was read.
 *
 * @param author empty unless root has read a file of postgres or rale
 */
public record AuthoredConfig(Loaded loaded, Optional<Owner> author) {
  /** Reads the file, whose author must not be able to hide by removing or replacing it. */
  public static AuthoredConfig read(Path file, Map<String, String> environment) {
    Optional<Owner> author;
    try {
      author = Owner.authorOf(file);
    } catch (IOException _) {
      // The reader explains better why a file can't be opened.
      return refused(file, ConfigReader.read(file, environment));
    }
    Loaded loaded = ConfigReader.read(file, environment);
    try {
      return author.equals(Owner.authorOf(file))
          ? new AuthoredConfig(loaded, author)
          : refused(file, loaded);
    } catch (IOException _) {
      return refused(file, loaded);
    }
  }

  private static AuthoredConfig refused(Path file, Loaded loaded) {
    ConfigProblem changed =
        ConfigProblem.error(
            new Place(file.toString(), 0),
            "the file was removed or changed its owner while it was read",
            null,
            "Check the file, and try again.");
    return new AuthoredConfig(
        loaded.config().isEmpty() ? loaded : new Loaded(Optional.empty(), List.of(changed)),
        Optional.empty());
  }
}
