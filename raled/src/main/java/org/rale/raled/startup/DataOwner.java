package org.rale.raled.startup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the user as whom a repair must run, so that the service can open the files afterwards. */
public final class DataOwner {
  private static final int MAX_LINKS = 40;

  private DataOwner() {}

  /**
   * Returns {@code UID:GID} of the directory, or of the nearest one above it that exists. A link
   * that is not root's counts itself: its owner must not choose who raled becomes.
   */
  public static String of(Path directory) throws IOException {
    return of(directory.toAbsolutePath(), MAX_LINKS);
  }

  private static String of(Path directory, int links) throws IOException {
    Path reached = directory.getRoot();
    Path rest = Path.of("");
    Path link = null;
    for (Path name : directory) {
      if (link != null) {
        rest = rest.resolve(name);
      } else if (Files.exists(reached.resolve(name), NOFOLLOW_LINKS)) {
        reached = reached.resolve(name);
        link = Files.isSymbolicLink(reached) ? reached : null;
      } else {
        break;
      }
    }
    int user = (Integer) Files.getAttribute(reached, "unix:uid", NOFOLLOW_LINKS);
    if (link != null && user == 0 && links > 0) {
      return of(link.resolveSibling(Files.readSymbolicLink(link)).resolve(rest), links - 1);
    }
    int group = (Integer) Files.getAttribute(reached, "unix:gid", NOFOLLOW_LINKS);
    return Integer.toUnsignedString(user) + ":" + Integer.toUnsignedString(group);
  }
}
