package org.rale.ralectrl.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rale.client.output.Failure;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;

/**
 * A symbolic link in the place of a backup that is to be replaced. Renaming the new file to its
 * name would leave the old backup at its target, which may be on a share.
 */
final class BackupLink {
  /** As many as Linux follows. */
  private static final int MAX_LINKS = 40;

  private BackupLink() {}

  /**
   * Returns the file to replace, which is the given one unless that is a link.
   *
   * @throws Failure if a link belongs to neither the caller nor root, or leads to no backup
   */
  static Path follow(Path file) throws Failure {
    if (!Files.isSymbolicLink(file)) {
      return file;
    }
    try {
      Object caller = Files.getAttribute(Path.of("/proc/self"), "unix:uid");
      Path target = file.toAbsolutePath();
      for (int links = 0; links < MAX_LINKS && Files.isSymbolicLink(target); links++) {
        Object owner = Files.getAttribute(target, "unix:uid", NOFOLLOW_LINKS);
        if (!owner.equals(caller) && !owner.equals(0)) {
          throw refusal(target, "that belongs to another user");
        }
        target = target.resolveSibling(Files.readSymbolicLink(target));
      }
      if (!Files.isRegularFile(target, NOFOLLOW_LINKS) || !isBackup(target)) {
        throw refusal(file, "that does not lead to a backup");
      }
      return target;
    } catch (IOException e) {
      throw refusal(file, "that cannot be followed (" + e.getMessage() + ")");
    }
  }

  private static boolean isBackup(Path file) throws IOException {
    try (ClusterDbFile existing = ClusterDbFile.open(file)) {
      return existing.isBackup();
    } catch (ClusterDbException e) {
      return false;
    }
  }

  private static Failure refusal(Path link, String why) {
    return Failure.failed(
        "\"" + link + "\" is a symbolic link " + why,
        "Specify the file itself, or remove the link.");
  }
}
