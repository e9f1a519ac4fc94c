package org.rale.settings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.rale.owner.CurrentUser;

/**
 * Checks the permissions of a file that contains a secret or a key. As in PostgreSQL, only the
 * owner may have access, except that the group may read a file owned by root.
 */
public final class PrivateFile {
  private static final int FORBIDDEN_BITS = 077;
  private static final int FORBIDDEN_BITS_IF_ROOT = 037;

  private PrivateFile() {}

  /** Returns the shell command that fixes the permissions; empty if they are already safe. */
  public static Optional<String> remedy(Path file) throws IOException {
    Map<String, Object> found = Files.readAttributes(file, "unix:mode,uid");
    boolean ownedByRoot = Integer.valueOf(0).equals(found.get("uid"));
    int open = ownedByRoot ? FORBIDDEN_BITS_IF_ROOT : FORBIDDEN_BITS;
    if (!(found.get("mode") instanceof Integer mode) || (mode & open) == 0) {
      return Optional.empty();
    }
    String user = CurrentUser.name();
    boolean own = Files.getOwner(file).getName().equals(user);
    return Optional.of((own ? "" : "chown " + user + " " + file + " && ") + "chmod 600 " + file);
  }
}
