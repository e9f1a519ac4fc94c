package org.rale.owner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The user that this process runs as. In a container, that user often has no account. */
public final class CurrentUser {
  /** What Java reports as the name of a user without an account. */
  private static final String UNKNOWN = "?";

  private CurrentUser() {}

  /** Returns the name or, without an account, the numeric ID, which chown accepts as well. */
  public static String name() {
    String name = System.getProperty("user.name", UNKNOWN);
    try {
      return name.equals(UNKNOWN) ? Files.getOwner(Path.of("/proc/self")).getName() : name;
    } catch (IOException _) {
      return "$(id -u)";
    }
  }
}
