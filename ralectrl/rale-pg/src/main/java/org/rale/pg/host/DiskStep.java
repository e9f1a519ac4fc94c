package org.rale.pg.host;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * One change of the file system. {@link Disk} announces each beforehand, so that a test can crash
 * or fail there.
 *
 * @param target the new name in a rename; otherwise the same as the path
 */
record DiskStep(Kind kind, Path path, Path target) {
  /** Only tests set it. */
  static final ThreadLocal<@Nullable Listener> LISTENER = new ThreadLocal<>();

  enum Kind {
    /** Makes a directory, a link or an empty file, unless it exists. */
    CREATE,
    /** Changes the contents of a file, which it may create. */
    WRITE,
    RENAME,
    DELETE,
    SYNC
  }

  interface Listener {
    void before(DiskStep step) throws IOException;
  }

  static void announce(Kind kind, Path path) throws IOException {
    announce(kind, path, path);
  }

  static void announce(Kind kind, Path path, Path target) throws IOException {
    Listener listener = LISTENER.get();
    if (listener != null) {
      listener.before(new DiskStep(kind, path, target));
    }
  }
}
