package org.rale.pg.server.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.postgres.ClusterState;

/** What a repository has of one database's WAL. */
public final class ArchivedWal {
  private static final Pattern FILE =
      Pattern.compile(
          "([0-9A-F]{8})\\.history|[0-9A-F]{16}/([0-9A-F]{24})-\\p{XDigit}{40}(\\.\\w+)?");
  private static final int MAX_SEGMENTS = 1_000_000;

  private final Reader repository;
  private final Catalog.Database database;
  private final List<Catalog.Backup> backups;
  private final List<String> segments = new ArrayList<>();
  private final Set<Long> histories = new HashSet<>();

  /**
   * A period to whose every moment the database can be restored. Its end is when its last WAL was
   * archived.
   */
  public record Range(Instant from, Instant to) {}

  /** All that a decision may ask of a {@link Repository}. */
  public interface Reader {
    /** Passes on the path of each file in the WAL archive of a database. */
    void listArchive(Catalog.Database database, Consumer<String> paths)
        throws IOException, OperationException;

    String readArchived(Catalog.Database database, String path)
        throws IOException, OperationException;

    /** Returns when a WAL segment was archived. */
    Optional<Instant> archivedAt(Catalog.Database database, String segment)
        throws IOException, OperationException;
  }

  public ArchivedWal(Reader repository, Catalog catalog, Catalog.Database database)
      throws IOException, OperationException {
    this.repository = repository;
    this.database = database;
    backups = catalog.backups().stream().filter(each -> each.database().equals(database)).toList();
    repository.listArchive(
        database,
        path -> {
          Matcher file = FILE.matcher(path);
          if (file.matches() && segments.size() + histories.size() < MAX_SEGMENTS) {
            if (file.group(1) == null) {
              segments.add(file.group(2));
            } else {
              histories.add(WalDirectory.timelineOf(path));
            }
          }
        });
    if (segments.size() + histories.size() == MAX_SEGMENTS) {
      throw new OperationException(
          "the archive has more than a million WAL segments: keep fewer backups");
    }
  }

  /**
   * Returns the cluster's timeline if the archive knows it, because a copy of the database may have
   * left higher ones.
   */
  public long currentTimeline(ClusterState cluster) {
    long own = database.system().equals(cluster.system()) ? cluster.position().timeline() : 0;
    return histories.contains(own)
            || segments.stream().anyMatch(name -> WalDirectory.timelineOf(name) == own)
        ? own
        : latestTimeline();
  }

  private long latestTimeline() {
    return segments.stream().mapToLong(WalDirectory::timelineOf).max().orElse(1);
  }

  /** Returns the highest number that a timeline has taken. */
  long highestTimeline() {
    return histories.stream().reduce(latestTimeline(), Math::max);
  }

  /** Returns a history file; empty if the archive lacks it. */
  String history(long timeline) throws IOException, OperationException {
    return histories.contains(timeline)
        ? repository.readArchived(database, TimelineHistory.fileName(timeline))
        : "";
  }

  /**
   * Returns the timeline whose history was the cluster's at a time, even if a restore has abandoned
   * it since.
   */
  long timelineAt(Instant time, long current) throws IOException, OperationException {
    Optional<TimelineHistory.Restore> restore =
        TimelineHistory.lastRestore(history(current))
            .filter(each -> time.isBefore(each.at()) && each.formerTimeline() < current);
    return restore.isEmpty() ? current : timelineAt(time, restore.get().formerTimeline());
  }

  public Lineage lineage(long timeline) throws IOException, OperationException {
    return lineage(timeline, history(timeline));
  }

  Lineage lineage(long timeline, String history) {
    return new Lineage(timeline, history, backups, segments);
  }

  /**
   * Returns the periods that can be restored, the earliest first. There are several if the archive
   * has gaps.
   */
  public List<Range> ranges(Lineage lineage) throws IOException, OperationException {
    Map<String, Instant> earliest = new LinkedHashMap<>();
    for (Catalog.Backup backup : lineage.backups()) {
      lineage.reach(backup).ifPresent(segment -> earliest.putIfAbsent(segment, backup.ended()));
    }
    List<Range> ranges = new ArrayList<>();
    for (Map.Entry<String, Instant> each : earliest.entrySet()) {
      Instant from = each.getValue();
      ranges.add(
          new Range(
              from,
              repository.archivedAt(database, each.getKey()).filter(from::isBefore).orElse(from)));
    }
    return ranges;
  }
}
