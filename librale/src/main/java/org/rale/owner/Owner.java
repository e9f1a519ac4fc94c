package org.rale.owner;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A user other than root who can change what a path leads to.
 *
 * @param name the user's name, or the number if it has none
 * @param entry the file, directory or link on the path that belongs to this user
 */
public record Owner(int uid, String name, Path entry) {
  private static final int MAX_LINKS = 40;
  private static final Set<String> SERVICES = Set.of("postgres", "rale");

  /**
   * Returns the last owner other than root along the existing part of a path. The search ends at a
   * link of such a user, who must not choose whom root becomes.
   *
   * @return empty if all of it belongs to root, or if this process does not run as root
   */
  public static Optional<Owner> along(Path path) throws IOException {
    return find(path, /* inherited= */ true);
  }

  /** Like {@link #along}, but empty if the path ends in a file or directory that is root's own. */
  public static Optional<Owner> of(Path path) throws IOException {
    return find(path, /* inherited= */ false);
  }

  /** Like {@link #of}, but only for postgres and rale, whose programs serve the network. */
  public static Optional<Owner> serviceOf(Path path) throws IOException {
    return of(path).filter(owner -> SERVICES.contains(owner.name));
  }

  private static Optional<Owner> find(Path path, boolean inherited) throws IOException {
    if (!Root.isCurrentUser()) {
      return Optional.empty();
    }
    Owner found = null;
    Path whole = path.toAbsolutePath();
    Path reached = whole.resolve("/");
    int links = 0;
    while (reached.getNameCount() < whole.getNameCount()) {
      reached = reached.resolve(whole.getName(reached.getNameCount()));
      if (!Files.exists(reached, NOFOLLOW_LINKS)) {
        break;
      }
      int uid = (Integer) Files.getAttribute(reached, "unix:uid", NOFOLLOW_LINKS);
      var entry = Files.readAttributes(reached, PosixFileAttributes.class, NOFOLLOW_LINKS);
      // Under sudo, the terminal still belongs to the caller.
      if (uid != 0 && !entry.isOther()) {
        found = new Owner(uid, entry.owner().getName(), reached);
        if (entry.isSymbolicLink()) {
          break;
        }
      } else if (entry.isSymbolicLink() && links++ < MAX_LINKS) {
        Path target = reached.resolveSibling(Files.readSymbolicLink(reached));
        whole =
            reached.equals(whole)
                ? target
                : target.resolve(whole.subpath(reached.getNameCount(), whole.getNameCount()));
        reached = whole.resolve("/");
      } else if (!inherited && !entry.isOther()) {
        found = null;
      }
    }
    return Optional.ofNullable(found);
  }

  /** Returns whether this user is permitted to read a file. */
  public boolean canRead(Path file) throws IOException {
    List<String> groups = groups();
    return start(
                "setpriv",
                "--reuid=" + Integer.toUnsignedString(uid),
                "--regid=" + groups.get(0),
                "--groups=" + String.join(",", groups),
                "test",
                "-r",
                file.toAbsolutePath().toString())
            .onExit()
            .join()
            .exitValue()
        == 0;
  }

  /** Returns the numbers of the user's groups, the primary one first. */
  List<String> groups() throws IOException {
    Process id = start("id", "-G", Integer.toUnsignedString(uid));
    String words = new String(id.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    if (id.onExit().join().exitValue() == 0) {
      return List.of(words.strip().split(" "));
    }
    // In a container, the user often has no account.
    int group = (Integer) Files.getAttribute(entry, "unix:gid", NOFOLLOW_LINKS);
    return List.of(Integer.toUnsignedString(group == 0 ? uid : group));
  }

  private static Process start(String... command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().retainAll(Set.of("PATH"));
    return builder.redirectError(ProcessBuilder.Redirect.DISCARD).start();
  }
}
