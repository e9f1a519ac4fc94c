package org.rale.pg.archive;

import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.host.Disk;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Report;

/**
 * Gives the archive a history file for every number up to the primary's timeline. Recovery looks
 * for them in order, and silently stays on an old timeline at the first gap. PostgreSQL archives
 * only the file that it wrote itself, and an earlier primary may have failed before it did.
 */
final class HistoryArchiver {
  private final WalDirectory wal;
  private final ArchiveQueue queue;
  private final Set<String> submitted = new HashSet<>();
  private final Function<String, CompletableFuture<Boolean>> isArchived;
  private final Map<String, CompletableFuture<Boolean>> lookups = new HashMap<>();
  private final Map<String, Boolean> keptFreeByName = new HashMap<>();
  private boolean done;
  private long archivedTimeline;

  /**
   * @param isArchived begins to look for a file in the archive
   */
  HistoryArchiver(
      WalDirectory wal,
      ArchiveQueue queue,
      Function<String, CompletableFuture<Boolean>> isArchived) {
    this.isArchived = isArchived;
    this.wal = wal;
    this.queue = queue;
  }

  boolean isDone() {
    return done;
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
  void step(long timeline, StoredValue recorded, boolean archiving) throws IOException {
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
        queue.requireOpen();
        Disk.replace(wal.file(name), TimelineHistory.derive(own, number));
      }
      if (!archiving) {
        continue;
      }
      if (queue.isReady(name) || (number == timeline && queue.isDeferred(name))) {
        return;
      }
      complete &= !queue.isDeferred(name);
      boolean keptFree =
          keptFreeByName.computeIfAbsent(
              name, each -> TimelineHistory.isKeptFree(Disk.read(wal.file(each))));
      // Without a record, the earlier primaries are assumed to have archived their own files.
      boolean needed = number == timeline ? !queue.isDone(name) : recorded.exists() || keptFree;
      if (needed && keptFree) {
        // The number may belong to a timeline that a restore has abandoned, and pgBackRest would
        // overwrite its file.
        CompletableFuture<Boolean> lookup = lookups.computeIfAbsent(name, isArchived);
        if (!lookup.isDone()) {
          return;
        }
        needed = !lookup.join();
      }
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
