package org.rale.pg.host;

import static java.nio.file.attribute.PosixFilePermission.GROUP_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Set;

/**
 * Keeps a database that was made with {@code initdb --allow-group-access} readable for its group. A
 * backup that runs as a member of that group fails on a single file that it cannot read.
 */
public final class GroupAccess {
  private GroupAccess() {}

  /** PostgreSQL too decides by the permissions of the data directory. */
  public static boolean isAllowedIn(Path data) throws IOException {
    return Files.getPosixFilePermissions(data).contains(GROUP_READ);
  }

  /** Returns whether an entry, which need not exist, lies in a data directory that allows it. */
  static boolean covers(Path entry) throws IOException {
    for (Path each = entry.getParent(); each != null; each = each.getParent()) {
      if (each.resolve("global/pg_control").toFile().exists()) {
        return isAllowedIn(each);
      }
    }
    return false;
  }

  /** Lets the group read an entry that the agent has made, if that {@link #covers} it. */
  static void extendTo(Path entry) throws IOException {
    try {
      if (covers(entry)) {
        grant(entry);
      }
    } catch (NoSuchFileException e) {
      // PostgreSQL has already taken the signal or status that the file stands for.
    }
  }

  /** Returns whether the original of a copy allows group access, or once did. */
  public static boolean showsIn(DataLayout copy) throws IOException {
    return Files.getPosixFilePermissions(copy.directory().resolve("global")).contains(GROUP_READ);
  }

  /**
   * Opens the directories of a copy in which group access {@link #showsIn}. The tools give the
   * files the original's permissions, but not the directories that were there before them.
   */
  public static void restoreIn(DataLayout copy) throws IOException {
    if (showsIn(copy)) {
      grant(copy.directory());
      for (DataLayout.Link link : copy.links()) {
        if (Files.isDirectory(link.target())) {
          grant(link.target());
        }
      }
    }
  }

  private static void grant(Path entry) throws IOException {
    Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(entry);
    if (permissions.addAll(
        Files.isDirectory(entry) ? Set.of(GROUP_READ, GROUP_EXECUTE) : Set.of(GROUP_READ))) {
      Files.setPosixFilePermissions(entry, permissions);
    }
  }
}
