package org.rale.pg.server;

import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import org.rale.pg.rules.Report;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Host;
import org.rale.pg.server.host.TimelineHistory;
import org.rale.pg.server.host.WalDirectory;
import org.rale.pg.server.session.SqlSession;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;

/**
 * Gives the archive a history file for every number up to the primary's timeline. Recovery looks
 * for them in order, and silently stays on an old timeline at the first gap. PostgreSQL archives
 * only the file that it wrote itself, and an earlier primary may have failed before it did.
 */
final class HistoryArchiver {
  private final Host host;
  private final WalDirectory wal;
  private final Postmaster postmaster;
  private final Set<String> submitted = new HashSet<>();
  private boolean done;
  private long archivedTimeline;
  private final TreeSet<String> deferred = new TreeSet<>();
  private String retried = "";
  private long archivedAtDeferral;
  private long failuresAtRetry;

  HistoryArchiver(Host host, WalDirectory wal, Postmaster postmaster) {
    this.host = host;
    this.wal = wal;
    this.postmaster = postmaster;
  }

  /** See {@link Report.Notes#archivedTimeline}. */
  long archivedTimeline() {
    return archivedTimeline;
  }

  /**
   * Takes the next step, if there is one.
   *
   * @param recorded the value of {@link Key#ARCHIVED}
   */
  void step(SqlSession session, long timeline, Entry recorded) throws IOException, SQLException {
    if (done) {
      return;
    }
    SqlSession.Row archiver =
        session.row(
            "select current_setting('archive_mode') <> 'off', archived_count, failed_count,"
                + " last_failed_wal from pg_stat_archiver");
    boolean archiving = archiver.isTrue(0);
    if (handleRefusal(archiver.number(1), archiver.number(2), archiver.text(3))
        || deferred.contains(TimelineHistory.fileName(timeline))) {
      return;
    }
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
      if (isReady(name)) {
        return;
      }
      // Without a record, the earlier primaries are assumed to have archived their own files.
      boolean needed =
          recorded.exists() || TimelineHistory.parse(Disk.read(wal.file(name))).isEmpty();
      if (number != timeline && needed && !submitted.contains(name)) {
        submit(name);
        submitted.add(name);
        return;
      }
    }
    done = !archiving || (deferred.isEmpty() && !wal.hasReadyPartial());
    archivedTimeline = done && archiving ? timeline : 0;
  }

  /**
   * A command that never overwrites refuses a history or partial file that the archive already has,
   * and PostgreSQL would retry it forever, ahead of all WAL. Such a file is deferred until another
   * one has been archived. If it is refused again then, the archive has it.
   *
   * @return whether other files must wait. They need not while a file is merely deferred
   */
  private boolean handleRefusal(long archived, long failures, String lastFailed)
      throws IOException {
    if (!retried.isEmpty()) {
      if (!isReady(retried)) {
        retried = "";
      } else if (lastFailed.equals(retried) && failures != failuresAtRetry) {
        withdraw(retried);
        host.log("archive_command refuses only " + retried + ": it is in the archive already");
        retried = "";
      }
    } else if (lastFailed.matches("[0-9A-F]+\\.(history|partial)") && isReady(lastFailed)) {
      withdraw(lastFailed);
      deferred.add(lastFailed);
      submitted.add(lastFailed);
      archivedAtDeferral = archived;
    } else if (!deferred.isEmpty() && archived != archivedAtDeferral) {
      retried = deferred.last();
      deferred.remove(retried);
      submit(retried);
      failuresAtRetry = failures;
    } else {
      return false;
    }
    return true;
  }

  private boolean isReady(String name) {
    return Files.exists(wal.status(name + ".ready"));
  }

  private void submit(String name) throws IOException {
    Files.deleteIfExists(wal.status(name + ".done"));
    Disk.mark(wal.status(name + ".ready"));
    // The signal wakes the archiver.
    postmaster.reload();
  }

  private void withdraw(String name) throws IOException {
    Disk.rename(wal.status(name + ".ready"), wal.status(name + ".done"));
    // After three failures, the archiver would leave the waiting WAL alone for a minute.
    postmaster.reload();
  }
}
