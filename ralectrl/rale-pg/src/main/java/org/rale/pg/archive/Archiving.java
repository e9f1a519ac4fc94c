package org.rale.pg.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Host;
import org.rale.pg.host.InheritedWal;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Wal;

/** Looks after the WAL archive during one run of a primary. One thread at a time may use it. */
public final class Archiving {
  private static final long SEARCH_AGAIN_MS = 30_000;

  /** For how long a server that does not stream may still bring WAL before that counts as lost. */
  private static final long RETURN_MS = 60_000;

  /** For how long a rewind or a clone extends that. The server has saved its WAL for afterwards. */
  private static final long REPAIR_MS = 600_000;

  /** Runs restore_command. */
  public interface Restorer {
    /** Returns false if the command fails, or if there is none. */
    boolean restore(String name, Path target) throws IOException;
  }

  /**
   * The settings that can't change while the server runs.
   *
   * @param always whether archive_mode is always, so that each server may have an archive of its
   *     own
   */
  record Mode(boolean enabled, boolean always, long segmentSize) {}

  private final Host host;
  private final Restorer restorer;
  private final Executor background;
  private final Mode mode;
  private final WalDirectory wal;
  private final ArchiveQueue queue;
  private final HistoryArchiver histories;
  private final SegmentArchiver archiver;
  private @Nullable BackupWatch backups;

  private @Nullable CompletableFuture<List<String>> search;
  private List<Object> searchedWith = List.of();
  private long searchAgainAt;

  /** The circumstances of the last search that has ended. */
  private List<Object> finishedWith = List.of();

  /** The time of the first step, which follows the promotion or the start of the agent. */
  private long beganAt;

  private long awaitedUntil;

  private final AtomicBoolean cloned = new AtomicBoolean();

  /** Whether a base backup was taken that needs no inherited WAL. */
  private boolean backedUp;

  /**
   * @param wake wakes PostgreSQL's archiver
   */
  Archiving(Host host, Mode mode, Runnable wake, Restorer restorer, Executor background) {
    this.host = host;
    this.restorer = restorer;
    this.background = background;
    this.mode = mode;
    wal = new WalDirectory(host.data().file("pg_wal"));
    queue = new ArchiveQueue(wal, wake, host.log());
    histories =
        new HistoryArchiver(
            wal, queue, name -> CompletableFuture.supplyAsync(() -> isArchived(name), background));
    archiver = new SegmentArchiver(wal, queue);
  }

  /** Returns whether a step needs the statistics of the archiver. */
  boolean hasWork() {
    return mode.enabled() && !queue.isIdle();
  }

  /** Returns how many files a step has to go through. */
  int size() {
    return mode.enabled() ? wal.names().size() : 0;
  }

  boolean isSortingOut() {
    return queue.isSortingOut();
  }

  /** Notes a clone, whose backup closes no gap, even if no step sees it. Any thread may call it. */
  void observe(ClusterState cluster) {
    if (hasMemberIn(cluster, AgentReport.State.CLONE)) {
      cloned.set(true);
    }
  }

  /** Returns whether there is nothing left to do but to report. */
  boolean isFinished() {
    return !mode.enabled() && histories.isDone();
  }

  /** Makes a step fail before it changes another file. Any thread may call it. */
  void close() {
    queue.close();
  }

  /** Returns what the store should say. It needs no session, and so works after a shutdown. */
  Report.Archived progress(Wal wal, ClusterState cluster) {
    ArchiveBacklog recorded = ArchiveBacklog.of(cluster);
    String backlog = "";
    if (mode.enabled()) {
      try {
        backlog = archiver.backlog(new Segments(wal, mode.segmentSize()), recorded).encode();
      } catch (IOException e) {
        return Report.Archived.UNKNOWN; // The next step reports it.
      }
    } else if (recorded != null && isInherited(recorded, wal)) {
      backlog = recorded.withoutRetention().encode();
    }
    return new Report.Archived(
        histories.archivedTimeline(), backlog, cluster.has(Key.ARCHIVE_BACKLOG), Text.UNKNOWN);
  }

  /**
   * Takes the next step, and returns the gap in the archive; null if none is known.
   *
   * @param now in milliseconds
   */
  @Nullable Problem step(
      ArchiveQueue.@Nullable Statistics statistics, Data data, ClusterState cluster, long now)
      throws IOException {
    long timeline = data.wal().end().timeline();
    ArchiveBacklog recorded = ArchiveBacklog.of(cluster);
    histories.step(timeline, cluster.get(Key.ARCHIVED), mode.enabled());
    if (!mode.enabled()) {
      return isInherited(recorded, data.wal()) ? archivingEnded() : null;
    }
    Segments segments = new Segments(data.wal(), mode.segmentSize());
    if (backups == null) {
      // The promotion may have been made by hand, by an earlier release, or without archive_mode.
      queue.requireOpen();
      AbandonedSegments.withhold(wal, segments);
      backups = new BackupWatch(wal);
      beganAt = now;
      awaitedUntil = now + RETURN_MS;
    }
    finishSearch(segments, now);
    ArchiveBacklog backlog = archiver.backlog(segments, recorded);
    if (!mode.always()) {
      archiver.dismissArchived(segments, backlog);
    }
    LsnRanges absent = archiver.submit(segments, backlog, data.system());
    if (statistics != null) {
      queue.step(statistics, timeline, now);
    }
    backedUp |= backups.poll(cloned.getAndSet(false));
    List<AgentReport> standbys =
        cluster.members().stream()
            .filter(each -> each.streaming() && each.timeline() == timeline)
            .toList();
    boolean exhausted =
        search(new SegmentSearch(host, restorer, segments, data.system()), absent, standbys, now);
    boolean repairing =
        hasMemberIn(cluster, AgentReport.State.CLONE)
            || hasMemberIn(cluster, AgentReport.State.REWIND);
    if (repairing && now - beganAt < REPAIR_MS) {
      awaitedUntil = now + RETURN_MS;
    }
    boolean awaitsServer =
        !absent.isEmpty() && standbys.size() + 1 < cluster.servers().size() && now < awaitedUntil;
    boolean settled = exhausted && !archiver.isBusy() && !awaitsServer;
    long lostUntil = endOfGap(segments, absent);
    InheritedWal shared = host.inheritedWal();
    shared.setLostUntil(timeline, settled ? OptionalLong.of(lostUntil) : OptionalLong.empty());
    // The repository also shows a backup that ended during a clone, or under an earlier agent.
    boolean covered = backedUp || (lostUntil > 0 && lostUntil <= shared.backupBegin(timeline));
    // WAL that can still be found is archived even after a backup, for recovery to an earlier time.
    if (covered && search == null && !archiver.isBusy() && !repairing) {
      archiver.giveUp(segments, absent);
    }
    return covered ? null : gap(segments, absent, cluster);
  }

  /** Returns where the last segment ends that is absent or refused; 0 if there is none. */
  private long endOfGap(Segments segments, LsnRanges absent) {
    return LongStream.concat(
            absent.ranges().stream().mapToLong(LsnRanges.Range::to),
            queue.refused().stream().mapToLong(name -> segments.startOf(name) + segments.size()))
        .max()
        .orElse(0);
  }

  private boolean isArchived(String history) {
    Path scratch = host.state("archived-history");
    try {
      Files.deleteIfExists(scratch);
      return restorer.restore(history, scratch) && Files.deleteIfExists(scratch);
    } catch (IOException e) {
      return false; // Recovery would stop at a missing file.
    }
  }

  private static boolean hasMemberIn(ClusterState cluster, AgentReport.State state) {
    return cluster.members().stream().anyMatch(each -> each.state() == state);
  }

  private static boolean isInherited(@Nullable ArchiveBacklog recorded, Wal wal) {
    return recorded != null && recorded.timeline() != wal.end().timeline();
  }

  /** Starts a search if one is due. Returns whether none is needed, or the same one has failed. */
  private boolean search(
      SegmentSearch next, LsnRanges absent, List<AgentReport> standbys, long now) {
    List<String> failed = archiver.failed();
    // More segments would only fill pg_wal while the archiver is busy with the last ones.
    LsnRanges wanted = archiver.isBusy() ? LsnRanges.NONE : absent;
    if (failed.isEmpty() && wanted.isEmpty()) {
      return true;
    }
    List<Object> circumstances =
        List.of(failed, wanted, standbys.stream().map(AgentReport::name).toList());
    if (search == null && (now >= searchAgainAt || !circumstances.equals(searchedWith))) {
      searchedWith = circumstances;
      search = CompletableFuture.supplyAsync(() -> next.run(failed, wanted, standbys), background);
    }
    return circumstances.equals(finishedWith);
  }

  private void finishSearch(Segments segments, long now) throws IOException {
    if (search != null && search.isDone()) {
      for (String name : search.join()) {
        archiver.foundInArchive(segments, name);
      }
      search = null;
      finishedWith = searchedWith;
      searchAgainAt = now + SEARCH_AGAIN_MS;
    }
  }

  private @Nullable Problem gap(Segments segments, LsnRanges absent, ClusterState cluster) {
    if (!absent.isEmpty()) {
      long bytes = absent.ranges().stream().mapToLong(range -> range.to() - range.from()).sum();
      return needsBackup(
          "the archive lacks %s of an earlier primary's WAL, beginning with %s"
              .formatted(Text.size(bytes), segments.nameAt(absent.firstFrom(0))),
          "start a server that still has this WAL",
          cluster);
    }
    if (!queue.refused().isEmpty()) {
      return needsBackup(
          "archive_command refuses %s, of which the archive may have an incomplete copy"
              .formatted(queue.refused().getFirst()),
          "remove that copy",
          cluster);
    }
    return archiver.failed().stream()
        .filter(queue::isDeferred)
        .findFirst()
        .map(name ->
            Problem.of(
                ProblemCode.ARCHIVE_FAILING,
                "archive_command has failed for " + name + ", which will be tried again",
                "see the server log"))
        .orElse(null);
  }

  private Problem needsBackup(String cause, String remedy, ClusterState cluster) {
    return Problem.of(
        ProblemCode.ARCHIVE_GAP,
        "a new backup is needed, because " + cause,
        cluster.get(Key.LAST_BACKUP).number() > 0
            ? "wait for the backup that the agent takes by itself, run rale-pg backup take, or "
                + remedy
            : "take a base backup of the primary, or %s. After a backup made in another way, run %s"
                .formatted(remedy, reset()));
  }

  private Problem archivingEnded() {
    return Problem.of(
        ProblemCode.ARCHIVE_GAP,
        "the previous primary archived its WAL, but archive_mode is off on this one",
        "turn it on and take a new backup or, if archiving is to end, run " + reset());
  }

  private String reset() {
    return "ralectrl DELETE "
        + ClusterState.ROOT
        + host.settings().cluster()
        + "/"
        + Key.ARCHIVE_BACKLOG.path();
  }
}
