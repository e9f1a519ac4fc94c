package org.rale.clusterdb;

import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;
import org.rale.owner.Inode;

/**
 * Examines a file without reading its times, for as long as its inode and length stay the same. The
 * times that it returns may therefore be old.
 *
 * <p>From Linux 6.13 on, a file whose times were read gets new ones with its next write. The sync
 * after that write may then have to store the inode as well. Java always reads the times, but
 * statx(2) can leave them out.
 */
final class QuietStat implements GuardedFile.Stat {
  private final GuardedFile.Stat full;
  private @Nullable Inode inode;
  private @Nullable BasicFileAttributes attributes;

  /**
   * @param full is asked if statx finds a change, fails, or is not available
   */
  QuietStat(GuardedFile.Stat full) {
    this.full = full;
  }

  @Override
  public BasicFileAttributes of(Path path) throws IOException {
    Inode now = Inode.of(path);
    BasicFileAttributes known = attributes;
    if (known == null || now == null || !now.equals(inode)) {
      known = full.of(path);
      attributes = known;
      inode = now;
    }
    return known;
  }
}
