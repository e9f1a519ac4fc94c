package org.rale.pg.archive;

import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.session.SqlSession;

/**
 * Takes the steps of {@link Archiving} in the background, one at a time. They read and write as
 * many files as the archive lacks, and a poll that waited for them would look like a hung disk.
 * Only the poll thread uses this class.
 */
public final class BackgroundArchiving {
  private static final String MODE =
      """
      select current_setting('archive_mode') <> 'off' as enabled,
        current_setting('archive_mode') = 'always' as always,
        pg_size_bytes(current_setting('wal_segment_size')) as segment_size
      """;

  private static final String STATISTICS =
      "select archived_count as archived, failed_count as failures, last_failed_wal as last_failed"
          + " from pg_stat_archiver";

  /** The pause after a step that has found nothing new grows with its cost. */
  private static final int FILES_PER_MS = 3;

  private static final long LONGEST_PAUSE_MS = 10_000;

  private record Outcome(
      @Nullable Problem warning, Report.Archived progress, boolean hasWork, long nextAt) {}

  private final Archiving archiving;
  private final boolean enabled;
  private final Executor background;
  private Outcome last = new Outcome(null, Report.Archived.UNKNOWN, false, 0);
  private Report.Archived progress = Report.Archived.UNKNOWN;
  private @Nullable CompletableFuture<Outcome> step;

  BackgroundArchiving(Archiving archiving, boolean enabled, Executor background) {
    this.archiving = archiving;
    this.enabled = enabled;
    this.background = background;
  }

  /**
   * @param wake wakes PostgreSQL's archiver, on any thread
   */
  public static BackgroundArchiving of(
      Host host,
      SqlSession session,
      Runnable wake,
      Archiving.Restorer restorer,
      Executor background)
      throws SQLException {
    Archiving.Mode mode = session.row(MODE).as(Archiving.Mode.class);
    return new BackgroundArchiving(
        new Archiving(host, mode, wake, restorer, background), mode.enabled(), background);
  }

  /** Returns whether archive_mode is on. */
  public boolean isEnabled() {
    return enabled;
  }

  /**
   * Returns what the store should say. An earlier result is safe, because it only lacks more WAL.
   *
   * @param mayRead whether the caller can afford to go through the files
   */
  public Report.Archived progress(
      Wal wal, ClusterState cluster, long unarchivedSeconds, boolean mayRead) {
    if (!isStepping() && mayRead) {
      progress = archiving.progress(wal, cluster);
    }
    return progress.withUnarchivedSeconds(unarchivedSeconds);
  }

  /** Begins a step if one is due, and returns the warning of the last one, if any. */
  public @Nullable Problem advance(SqlSession session, Data data, ClusterState cluster)
      throws SQLException {
    archiving.observe(cluster);
    if (!isStepping() && Uptime.now() >= last.nextAt()) {
      begin(
          last.hasWork() ? session.row(STATISTICS).as(ArchiveQueue.Statistics.class) : null,
          data,
          cluster);
    }
    return last.warning();
  }

  void begin(ArchiveQueue.@Nullable Statistics statistics, Data data, ClusterState cluster) {
    step =
        CompletableFuture.supplyAsync(
            () -> take(statistics, data, cluster),
            archiving.isFinished() ? Runnable::run : background);
  }

  /** Keeps a step from changing the files of a server that has stopped. */
  public void close() {
    archiving.close();
  }

  private boolean isStepping() {
    if (step != null && step.isDone()) {
      last = step.join();
      progress = last.progress();
      step = null;
    }
    return step != null;
  }

  private Outcome take(
      ArchiveQueue.@Nullable Statistics statistics, Data data, ClusterState cluster) {
    Problem warning;
    try {
      warning = archiving.step(statistics, data, cluster, Uptime.now());
    } catch (IOException e) {
      warning = Problem.taskFailed("complete the archive", OperationException.of(e).text());
    }
    Report.Archived reached = archiving.progress(data.wal(), cluster);
    boolean quiet = reached.equals(last.progress()) && !archiving.isSortingOut();
    long pauseMs = quiet ? Math.min(LONGEST_PAUSE_MS, archiving.size() / FILES_PER_MS) : 0;
    return new Outcome(warning, reached, archiving.hasWork(), Uptime.now() + pauseMs);
  }
}
