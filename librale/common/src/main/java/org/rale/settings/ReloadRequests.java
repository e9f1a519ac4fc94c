package org.rale.settings;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The callers of {@code systemctl reload} that wait for the outcome of a SIGHUP.
 *
 * <p>The script {@code lib/rale/reload} creates an empty file {@code reload.*} in the service's
 * runtime directory, sends the signal, and waits until the file ends with a verdict. The control
 * socket can't serve this purpose, because its path is in the very configuration that may be
 * invalid.
 */
public record ReloadRequests(List<Path> files) {
  public ReloadRequests {
    files = List.copyOf(files);
  }

  /**
   * Finds the waiting callers. Call it before the configuration is read, so that none gets the
   * outcome of a reload that began before its edit.
   *
   * @param environment its {@code RUNTIME_DIRECTORY}, which systemd sets, names the directory
   * @param fallback the directory without that variable
   */
  public static ReloadRequests find(Map<String, String> environment, Path fallback) {
    String named = environment.getOrDefault("RUNTIME_DIRECTORY", "").split(":", -1)[0];
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> all =
        Files.newDirectoryStream(named.isEmpty() ? fallback : Path.of(named), "reload.*")) {
      for (Path file : all) {
        if (isRequest(file)) {
          files.add(file);
        }
      }
    } catch (IOException | DirectoryIteratorException _) {
      // Without a runtime directory no caller waits, and the reload goes ahead.
    }
    return new ReloadRequests(files);
  }

  /** The directory may be /tmp, and the answer may quote the configuration. */
  private static boolean isRequest(Path file) {
    try {
      UserPrincipal self = Files.getOwner(Path.of("/proc/self"));
      PosixFileAttributes found =
          Files.readAttributes(file, PosixFileAttributes.class, NOFOLLOW_LINKS);
      return found.isRegularFile() && found.size() == 0 && found.owner().equals(self);
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Answers the callers.
   *
   * @param accepted whether the new configuration is in force
   * @param lines what was changed, or why nothing was
   */
  public void answer(boolean accepted, List<String> lines) {
    String text = String.join("\n", lines) + (accepted ? "\naccepted\n" : "\nrejected\n");
    for (Path file : files) {
      try {
        Files.write(
            file, text.getBytes(StandardCharsets.UTF_8), StandardOpenOption.WRITE, NOFOLLOW_LINKS);
      } catch (IOException _) {
        // The caller has given up, and the log has the same lines.
      }
    }
  }
}
