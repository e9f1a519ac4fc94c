package org.rale.owner;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.rale.text.Shell;

/**
 * A user other than root who can change what a path leads to.
 *
 * @param name the user's name, or the number if it has none
 * @param entry the file, directory or link on the path that belongs to this user
 */
public record Owner(int uid, String name, Path entry) {
  private static final int MAX_LINKS = 40;
  private static final int SHARED_WRITE = 0022;
  private static final int STICKY = 01000;
  private static final Set<String> SERVICES = Set.of("postgres", "rale");

  private enum Search {
    ALONG,
    END,
    AUTHOR
  }

  /**
   * Returns the last owner other than root along the existing part of a path. The search ends at a
   * link of such a user, who must not choose whom root becomes.
   *
   * @return empty if all of it belongs to root, or if this process does not run as root
   */
  public static Optional<Owner> along(Path path) throws IOException {
    return find(path, Search.ALONG);
  }

  /** Like {@link #along}, but empty if the path ends in a file or directory that is root's own. */
  public static Optional<Owner> of(Path path) throws IOException {
    return find(path, Search.END);
  }

  /** Like {@link #of}, but only for postgres and rale, whose programs serve the network. */
  public static Optional<Owner> serviceOf(Path path) throws IOException {
    return of(path).filter(owner -> SERVICES.contains(owner.name));
  }

  /**
   * Like {@link #serviceOf}, for a file that is read, which may be a FIFO.
   *
   * @throws NoSuchFileException if it is missing, since anybody might create it
   */
  public static Optional<Owner> authorOf(Path file) throws IOException {
    return find(file, Search.AUTHOR).filter(owner -> SERVICES.contains(owner.name));
  }

  private static Optional<Owner> find(Path path, Search search) throws IOException {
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
        if (search == Search.AUTHOR && !isInherited(path)) {
          throw new NoSuchFileException(path.toString());
        }
        break;
      }
      int uid = (Integer) Files.getAttribute(reached, "unix:uid", NOFOLLOW_LINKS);
      var entry = Files.readAttributes(reached, PosixFileAttributes.class, NOFOLLOW_LINKS);
      // Under sudo, the terminal still belongs to the caller.
      if (uid != 0 && (search == Search.AUTHOR || !entry.isOther())) {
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
      } else if (search != Search.ALONG && !entry.isOther()) {
        found = null;
      }
    }
    return Optional.ofNullable(found);
  }

  /** The caller's pipe or here-document has no name that the link could lead to. */
  private static boolean isInherited(Path path) {
    return path.toString().matches("/dev/stdin|/(dev|proc/self)/fd/\\d+");
  }

  /** Returns whether this user is permitted to read a file. */
  public boolean canRead(Path file) throws IOException {
    return passes("-r", file);
  }

  /** Returns whether this user may write to a path or, if it is missing, create it. */
  public boolean canWrite(Path path) throws IOException {
    Path existing = path.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = existing.resolveSibling("");
    }
    return passes("-w", existing);
  }

  /** Returns whether this user can replace a directory, one above it, or root's entries in it. */
  public boolean canRedirect(Path directory) throws IOException {
    return canRedirect(directory.toAbsolutePath(), MAX_LINKS);
  }

  private boolean canRedirect(Path directory, int linksLeft) throws IOException {
    for (Path each = directory; each != null; each = each.getParent()) {
      if (!Files.exists(each, NOFOLLOW_LINKS)) {
        // Once the missing part is created, ".." would lead to directories that were not checked.
        if (each.endsWith("..") || canWrite(each)) {
          return true;
        }
      } else if (Files.getAttribute(each, "unix:uid", NOFOLLOW_LINKS).equals(uid)) {
        return true;
      } else if (Files.isSymbolicLink(each)) {
        if (linksLeft == 0
            || Files.notExists(each)
            || canRedirect(each.resolveSibling(Files.readSymbolicLink(each)), linksLeft - 1)) {
          return true;
        }
      } else {
        int mode = (Integer) Files.getAttribute(each, "unix:mode");
        // The links in /proc lead wherever a process chooses.
        if (each.toRealPath().startsWith("/proc")
            || ((mode & SHARED_WRITE) != 0 && (mode & STICKY) == 0 && canWrite(each))) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Returns a shell command that runs the given one as this user, without root's terminal and
   * environment.
   *
   * @param variables the names of those that are passed on, if they are set
   */
  public String shellCommand(String command, List<String> variables) throws IOException {
    return "exec env -i %s HOME=\"$(echo ~%s)\" USER=%s LOGNAME=%s setsid --wait %s /bin/sh -c %s"
        .formatted(
            variables.stream()
                .map("${%1$s+\"%1$s=$%1$s\"}"::formatted)
                .collect(Collectors.joining(" ")),
            name,
            name,
            name,
            String.join(" ", setpriv()),
            Shell.quoted(command));
  }

  private boolean passes(String test, Path file) throws IOException {
    List<String> command = new ArrayList<>(setpriv());
    command.addAll(List.of("test", test, file.toAbsolutePath().toString()));
    int code = start(command.toArray(String[]::new)).onExit().join().exitValue();
    // The user can kill that process, which must not count as an answer.
    if (code > 1) {
      throw new IOException("could not check the access of user " + name + " to " + file);
    }
    return code == 0;
  }

  /**
   * Returns the words that, before a command, run it as a user who has an account, and without
   * root's terminal.
   *
   * @param group the name or number of the primary group
   */
  public static List<String> commandPrefix(String user, String group) {
    return List.of("setsid", "setpriv", "--reuid=" + user, "--regid=" + group, "--init-groups");
  }

  /** Lists the groups, because {@code --init-groups} fails for an owner without an account. */
  private List<String> setpriv() throws IOException {
    List<String> groups = groups();
    return List.of(
        "setpriv",
        "--reuid=" + Integer.toUnsignedString(uid),
        "--regid=" + groups.getFirst(),
        "--groups=" + String.join(",", groups));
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
