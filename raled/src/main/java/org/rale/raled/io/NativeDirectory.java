package org.rale.raled.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;

/** Finds a directory into which this user can unpack a native library, and load it from there. */
final class NativeDirectory {
  /** About ten times the size of Netty's library. */
  private static final long ROOM_BYTES = 1 << 20;

  private NativeDirectory() {}

  /** Returns the first of these directories from which a library can be loaded. */
  static Optional<Path> find(List<Path> directories) {
    return directories.stream().filter(NativeDirectory::permits).findFirst();
  }

  static boolean permits(Path directory) {
    try {
      Path probe =
          Files.createTempFile(
              directory,
              "rale",
              ".so",
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      try {
        // access(2) denies execution of any file on a file system that is mounted with noexec.
        return Files.isExecutable(probe) && directory.toFile().getUsableSpace() >= ROOM_BYTES;
      } finally {
        Files.delete(probe);
      }
    } catch (IOException _) {
      return false;
    }
  }
}
