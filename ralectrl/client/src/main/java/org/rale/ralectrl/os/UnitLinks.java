package org.rale.ralectrl.os;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rale.settings.AtomicFile;

/** The links by which systemd knows which units to start at boot. */
public final class UnitLinks {
  private static final Path DIRECTORY = Path.of("/etc/systemd/system");

  private UnitLinks() {}

  /**
   * Makes durable what {@code systemctl enable} or {@code disable} has done, which systemd leaves
   * to the kernel. A unit's file decides which targets get links, so all of them are synced.
   */
  public static void sync() throws IOException {
    if (!Files.isDirectory(DIRECTORY)) {
      return;
    }
    try (DirectoryStream<Path> targets =
        Files.newDirectoryStream(DIRECTORY, "*.{wants,requires,upholds}")) {
      for (Path target : targets) {
        if (Files.isDirectory(target)) {
          AtomicFile.syncDirectory(target);
        }
      }
    }
    AtomicFile.syncDirectory(DIRECTORY);
  }
}
