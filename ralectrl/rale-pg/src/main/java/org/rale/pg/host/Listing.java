package org.rale.pg.host;

import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** The names in a directory, which is read again only when it has changed. */
final class Listing {
  /** A change this soon after the last one may leave the modification time as it is. */
  private static final long RESOLUTION_MS = 1100;

  private final File directory;
  private List<String> names = List.of();
  private long modified = -1;
  private boolean readable;

  Listing(Path directory) {
    this.directory = directory.toFile();
  }

  /** Returns false if the last call of {@link #names} found none because of an error. */
  boolean wasReadable() {
    return readable;
  }

  /** Returns the sorted names; the same instance while they are known to be unchanged. */
  List<String> names() {
    long current = directory.lastModified();
    if (current != modified) {
      boolean settled = Math.abs(System.currentTimeMillis() - current) > RESOLUTION_MS;
      String[] listed = directory.list();
      readable = listed != null;
      String[] found = Objects.requireNonNullElse(listed, new String[0]);
      Arrays.sort(found);
      names = Arrays.asList(found);
      modified = settled && readable ? current : -1;
    }
    return names;
  }
}
