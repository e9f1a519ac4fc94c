package org.rale.pg.archive;

import java.io.IOException;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;

/**
 * The files of earlier timelines that recovery no longer reads, such as the one in which a timeline
 * has ended.
 *
 * <p>A WAL receiver gives its unfinished segment a status only if it streams to the end of the
 * timeline. A primary's checkpoint takes every old file without a status for a complete segment,
 * and has it archived. There it would look like damaged WAL beyond the fork, and keep out the
 * complete file that the former primary may have.
 */
public final class AbandonedSegments {
  private AbandonedSegments() {}

  /**
   * Marks those without a status as archived. One that waits for the archiver is complete, and may
   * have commits that a failover has left behind. The marks need no sync, since every run of a
   * primary begins with this.
   */
  public static void withhold(WalDirectory wal, Segments history) throws IOException {
    long timeline = history.wal().end().timeline();
    // Without its history, every segment of an ancestor would seem abandoned.
    if (history.wal().forks().isEmpty()) {
      return;
    }
    for (String name : wal.names()) {
      if (WalDirectory.isSegment(name)
          && WalDirectory.timelineOf(name) < timeline
          && !history.includes(name)
          && !Disk.exists(wal.status(name + ".ready"))
          && !Disk.exists(wal.status(name + ".done"))) {
        Disk.overwrite(wal.status(name + ".done"), "");
      }
    }
  }
}
