package org.rale.owner;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Follows a symbolic link in the place of a file that is to be written. Renaming a new file to the
 * link's name would leave the old content at its target, and another user's link could lead
 * anywhere. PID files, sockets and keys never follow a link.
 */
public final class OutputLinks {
  /** As many as Linux follows. */
  private static final int MAX_LINKS = 40;

  private OutputLinks() {}

  /** A link that is not followed. */
  public static final class LinkException extends IOException {
    private static final long serialVersionUID = 1;

    private final String problem;

    public LinkException(Path link, String why) {
      problem = "\"%s\" is a symbolic link that %s".formatted(link, why);
    }

    /** Returns the message without its remedy. */
    public String problem() {
      return problem;
    }

    @Override
    public String getMessage() {
      return problem + ": specify the file itself, or remove the link";
    }
  }

  /**
   * Returns the path to which the file leads, which need not exist.
   *
   * @throws LinkException if a link belongs to neither the caller nor root
   */
  public static Path target(Path file) throws IOException {
    Path target = file;
    for (int links = 0; Files.isSymbolicLink(target); links++) {
      Object owner = Files.getAttribute(target, "unix:uid", NOFOLLOW_LINKS);
      if (!owner.equals(0)
          && !owner.equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"))) {
        throw new LinkException(target, "belongs to another user");
      } else if (links == MAX_LINKS) {
        throw new LinkException(file, "leads through too many others");
      }
      target = target.toAbsolutePath().resolveSibling(Files.readSymbolicLink(target));
    }
    return target;
  }

  /**
   * Returns the file to create or replace. Unlike {@link #target}, this refuses a dangling link.
   */
  public static Path toReplace(Path file) throws IOException {
    Path target = target(file);
    if (Files.isSymbolicLink(file) && !Files.isRegularFile(target, NOFOLLOW_LINKS)) {
      throw new LinkException(file, "does not lead to a file");
    }
    return target;
  }
}
