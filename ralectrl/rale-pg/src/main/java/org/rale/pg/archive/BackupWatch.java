package org.rale.pg.archive;

import java.util.List;
import org.rale.pg.host.Disk;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.server.session.Source;

/** Notices base backups of a primary, by the history file that each leaves in pg_wal. */
final class BackupWatch {
  private final WalDirectory wal;
  private List<String> known;
  private boolean wasCloning;

  BackupWatch(WalDirectory wal) {
    this.wal = wal;
    known = list();
  }

  /**
   * Returns whether a backup has ended since the last call. A clone does not count.
   *
   * @param cloning whether a standby is being cloned. A clone_command chooses its own label
   */
  boolean poll(boolean cloning) {
    List<String> present = list();
    boolean ended =
        !cloning
            && !wasCloning
            && present.stream()
                .anyMatch(name ->
                    !known.contains(name)
                        && !Disk.read(wal.file(name)).contains("LABEL: " + Source.CLONE_LABEL));
    known = present;
    wasCloning = cloning;
    return ended;
  }

  private List<String> list() {
    return wal.names().stream()
        .filter(name -> name.endsWith(".backup") && wal.file(name).toFile().length() > 0)
        .toList();
  }
}
