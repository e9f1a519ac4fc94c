package org.rale.pg.server.archive;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.rale.pg.host.Disk;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.Report;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;

/**
 * Gives the archive a history file for every number up to the primary's timeline. Recovery looks
 * for them in order, and silently stays on an old timeline at the first gap. PostgreSQL archives
 * only the file that it wrote itself, and an earlier primary may have failed before it did.
 */
final class HistoryArchiver {
  private final WalDirectory wal;
  private final ArchiveQueue queue;
  private final Set<String> submitted = new HashSet<>();
  private boolean done;
  private long archivedTimeline;

  HistoryArchiver(WalDirectory wal, ArchiveQueue queue) {
    this.wal = wal;
    this.queue = queue;
  }

  /** See {@link Report.Archived#timeline}. */
  long archivedTimeline() {
    return archivedTimeline;
  }

  /**
   * Takes the next step, if there is one.
   *
   * @param recorded the value of {@link Key#ARCHIVED}
   */
  void step(long timeline, Entry recorded, boolean archiving) throws IOException {
    if (done) {
      return;
    }
    boolean complete = true;
    // The newest comes first, so that a number that was kept free is never the highest one.
    for (long number = timeline; number > Math.max(1, recorded.number()); number--) {
      String name = TimelineHistory.fileName(number);
      if (wal.file(name).toFile().length() == 0) {
        // A clone does not get these files, but standbys ask for each.
        String own = Disk.read(wal.file(TimelineHistory.fileName(timeline)));
        if (own.isEmpty()) {
          return;
        }
        Disk.replace(wal.file(name), TimelineHistory.derive(own, number));
      }
      if (!archiving) {
        continue;
      }
      if (queue.isReady(name) || (number == timeline && queue.isDeferred(name))) {
        return;
      }
      complete &= !queue.isDeferred(name);
      // Without a record, the earlier primaries are assumed to have archived their own files.
      boolean needed =
          number == timeline
              ? !queue.isDone(name)
              : recorded.exists() || TimelineHistory.parse(Disk.read(wal.file(name))).isEmpty();
      if (needed && !submitted.contains(name) && !queue.hasFailed(name)) {
        queue.submit(List.of(name));
        submitted.add(name);
        return;
      }
    }
    done = complete;
    archivedTimeline = done && archiving ? timeline : 0;
  }
}
