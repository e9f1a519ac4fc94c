package org.rale.raled.startup.rejoin;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import org.rale.settings.AtomicFile;

/** Sets a {@code cluster.db} aside before it is replaced or deleted. */
public final class OldFile {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private OldFile() {}

  /**
   * Gives the file a second name, {@code cluster.db.old-TIME}, and returns it. So the directory is
   * never without the file, whenever the process ends. The caller must have locked the directory.
   */
  public static Path keep(Path directory) throws IOException {
    return keep(directory, LocalData.FILE);
  }

  /** Does the same for the file with this name. */
  public static Path keep(Path directory, String fileName) throws IOException {
    Path file = directory.resolve(fileName);
    String name = fileName + ".old-" + TIME.format(Instant.now());
    Path kept = directory.resolve(name);
    for (int count = 2; Files.exists(kept, LinkOption.NOFOLLOW_LINKS); count++) {
      kept = directory.resolve(name + "-" + count);
    }
    linkOrCopy(file, kept);
    // The file's old name is about to go.
    AtomicFile.syncDirectory(directory);
    return kept;
  }

  private static void linkOrCopy(Path file, Path kept) throws IOException {
    try {
      Files.createLink(kept, file);
    } catch (FileSystemException noLink) {
      // Some file systems have no hard links, and Linux allows none to another user's file.
      try (FileChannel copy = FileChannel.open(Files.copy(file, kept))) {
        copy.force(true);
      } catch (IOException e) {
        throw new IOException(
            "could not keep \"%s\" as \"%s\" (%s). Move it away yourself, and repeat the command"
                .formatted(file, kept, noLink.getReason()),
            e);
      }
    }
  }
}
