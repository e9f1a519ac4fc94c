package org.rale.ralectrl.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rale.client.output.Failure;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.owner.OutputLinks;

/**
 * A symbolic link in the place of a backup that is to be replaced. Renaming the new file to its
 * name would leave the old backup at its target, which may be on a share.
 */
final class BackupLink {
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
      Path target = OutputLinks.target(file);
      if (!Files.isRegularFile(target, NOFOLLOW_LINKS) || !isBackup(target)) {
        throw new OutputLinks.LinkException(file, "does not lead to a backup");
      }
      return target;
    } catch (IOException e) {
      throw refusal(file, e);
    }
  }

  private static boolean isBackup(Path file) throws IOException {
    try (ClusterDbFile existing = ClusterDbFile.open(file)) {
      return existing.isBackup();
    } catch (ClusterDbException _) {
      return false;
    }
  }

  static Failure refusal(Path link, IOException e) {
    return Failure.failed(
        e instanceof OutputLinks.LinkException refused
            ? refused.problem()
            : "\"%s\" is a symbolic link that cannot be followed (%s)"
                .formatted(link, e.getMessage()),
        "Specify the file itself, or remove the link.");
  }
}
