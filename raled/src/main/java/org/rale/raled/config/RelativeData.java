package org.rale.raled.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.rale.clusterdb.LostFile;
import org.rale.settings.ConfigText;
import org.rale.settings.Place;
import org.rale.text.Shell;

/**
 * Keeps the working directory from choosing the store. Under a relative {@code path}, a start from
 * the wrong directory looks like a first start. A cluster that was formed there would be empty, or
 * as old as a backup, and would answer every request.
 */
public final class RelativeData {
  private RelativeData() {}

  /**
   * Returns the refusal of a start that would form a cluster under a relative path, with its
   * remedy. A node that awaits its ADD forms none.
   *
   * @param file the source of {@code config}
   */
  public static Optional<String> refusalToStart(NodeConfig config, Path file) {
    boolean forms =
        !config.founders().isEmpty() || (config.foundsAlone() && !isSampleAtHome(config, file));
    return forms ? refusal(config, "form a new cluster") : Optional.empty();
  }

  /** Returns the refusal of a restore into a relative path without data, with its remedy. */
  public static Optional<String> refusalToRestore(NodeConfig config) {
    return refusal(config, "restore");
  }

  /**
   * Recognizes the C project's sample for one node, started as its manual says: in the directory of
   * the file, or above its {@code conf}. That is a single directory, so it chooses nothing.
   */
  private static boolean isSampleAtHome(NodeConfig config, Path file) {
    Path directory = file.toAbsolutePath().normalize().resolveSibling("");
    Path home = directory.endsWith("conf") ? directory.resolveSibling("") : directory;
    return BootstrapRule.declaresSingleNode(config.settings())
        && home.equals(Path.of("").toAbsolutePath());
  }

  private static Optional<String> refusal(NodeConfig config, String purpose) {
    Path data = config.dataDirectory();
    if (data.isAbsolute() || mayExist(data, "cluster.db") || mayExist(data, LostFile.SAVED)) {
      return Optional.empty();
    }
    Path absolute = absolute(data);
    // The line comes last, so that it can be copied.
    return Optional.of(
        ("there is no cluster.db in %s, and raled forms no cluster under a relative path, which"
                + " depends on the working directory. If this node has run before, start it in its"
                + " former working directory, or give the absolute path of its data. To %s here,"
                + " %s")
            .formatted(absolute, purpose, edit(config.settings(), absolute)));
  }

  private static boolean mayExist(Path directory, String name) {
    return !Files.notExists(directory.resolve(name));
  }

  /** Keeps a ".." that follows a name, because that name may be a link. */
  private static Path absolute(Path data) {
    boolean climbs = false;
    boolean named = false;
    for (Path part : data) {
      climbs |= named && part.endsWith("..");
      named |= !part.endsWith("..") && !part.endsWith(".");
    }
    return climbs ? data.toAbsolutePath() : data.toAbsolutePath().normalize();
  }

  private static String edit(Settings settings, Path absolute) {
    String line = "path = " + ConfigText.written(absolute);
    Optional<Place> given = settings.place(ConfigKeys.PATH);
    if (given.isEmpty()) {
      return "add this line to the configuration: " + line;
    }
    Place place = given.get();
    return place.line() == 0
        ? "set the variable: %s=%s"
            .formatted(place.source().substring(1), Shell.word(absolute.toString()))
        : "replace the line %s with: %s".formatted(place, line);
  }
}
