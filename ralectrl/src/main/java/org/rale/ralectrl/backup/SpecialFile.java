package org.rale.ralectrl.backup;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.owner.FileErrors;
import org.rale.owner.OutputLinks;
import org.rale.owner.Root;

/**
 * A pipe, a character device or an open descriptor, which gets the backup as standard output does.
 * Renaming a finished file to its name would destroy it.
 */
public final class SpecialFile implements Destination {
  /** The type of a file in its mode; see inode(7). */
  private static final int TYPE = 0xf000;

  private static final int PIPE = 0x1000;
  private static final int CHARACTER_DEVICE = 0x2000;
  private static final int BLOCK_DEVICE = 0x6000;
  private static final int REGULAR = 0x8000;
  private static final int SOCKET = 0xc000;

  /** As many as Linux follows. */
  private static final int MAX_LINKS = 40;

  private static final String HINT = "Specify a regular file, a pipe, or - for standard output.";

  private final Path file;
  private boolean opened;

  private SpecialFile(Path file) {
    this.file = file;
  }

  /**
   * Returns null if the path is one for a {@link FileDestination}.
   *
   * @throws Failure if it leads to something that must not get a backup
   */
  public static @Nullable SpecialFile at(Path file) throws Failure {
    Map<String, Object> facts;
    try {
      facts = Files.readAttributes(file, "unix:mode,rdev,size");
    } catch (IOException _) {
      if (isDescriptor(file)) {
        throw refusal(file, "is not an open descriptor");
      }
      return null;
    }
    int type = (int) facts.getOrDefault("mode", 0) & TYPE;
    if (type == BLOCK_DEVICE || type == SOCKET) {
      throw refusal(file, type == SOCKET ? "is a socket" : "is a block device");
    }
    if (type == CHARACTER_DEVICE && isTerminal((long) facts.getOrDefault("rdev", 0L))) {
      throw refusal(file, "is a terminal");
    }
    if (type == REGULAR && isDescriptor(file)) {
      // If the caller has not opened this descriptor, it is one of Java's own files.
      if ((long) facts.getOrDefault("size", 0L) > 0) {
        throw refusal(file, "is the descriptor of a file that is not empty");
      }
      return new SpecialFile(file);
    }
    return type == PIPE || type == CHARACTER_DEVICE ? new SpecialFile(file) : null;
  }

  /** Linux gives consoles and serial lines the major numbers 4 and 5, and pseudo-terminals 136. */
  private static boolean isTerminal(long device) {
    long major = (device >> 8) & 0xfff;
    return major == 4 || major == 5 || major == 136;
  }

  /** Whether the path leads through /proc/PID/fd, as /dev/fd/3 and /dev/stderr do. */
  private static boolean isDescriptor(Path file) {
    try {
      Path step = file.toAbsolutePath();
      for (int links = 0; links < MAX_LINKS; links++) {
        Path directory = Objects.requireNonNullElse(step.getParent(), step).toRealPath();
        if (directory.startsWith("/proc") && directory.endsWith("fd")) {
          return true;
        }
        step = directory.resolve(Files.readSymbolicLink(step));
      }
      return false;
    } catch (IOException _) {
      // The last step was no link.
      return false;
    }
  }

  private static Failure refusal(Path file, String what) {
    return Failure.usage("\"" + file + "\" " + what + ", and cannot take a backup", HINT);
  }

  @Override
  public boolean isStandardOutput() {
    try {
      return Files.isSameFile(file, Path.of("/proc/self/fd/1"));
    } catch (IOException _) {
      return false;
    }
  }

  @Override
  public long write(Download download) throws Failure {
    try {
      // Only now, because the owner may have no access to the server.
      Root.dropToWrite(file);
      OutputLinks.target(file);
      opened = true;
      try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.WRITE)) {
        return new StreamDestination(new Output(out, out, Output.Format.TEXT)).write(download);
      }
    } catch (OutputLinks.LinkException e) {
      throw BackupLink.refusal(file, e);
    } catch (IOException e) {
      throw Failure.failed(
          "could not write to \"" + file + "\": " + FileErrors.reason(e),
          "The backup is incomplete. Check the device, or the program that reads the pipe.");
    }
  }

  /** The reader of a pipe takes the first close for the end. */
  @Override
  public boolean canStartOver() {
    return !opened;
  }
}
