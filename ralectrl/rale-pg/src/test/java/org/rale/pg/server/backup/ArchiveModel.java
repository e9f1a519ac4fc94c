package org.rale.pg.server.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.Position;

/**
 * A database that fills one WAL segment an hour, with its repository, and with what it consisted of
 * at each hour.
 */
final class ArchiveModel implements ArchivedWal.Reader {
  static final Catalog.Database DATABASE = new Catalog.Database(1, "7", "15");
  private static final long SEGMENT = 16 << 20;

  /**
   * @param wal all segments that make up the database, the oldest first
   */
  record Moment(long timeline, List<String> wal) {}

  /** The state at the end of each hour. */
  final List<Moment> hours = new ArrayList<>();

  final List<Catalog.Backup> backups = new ArrayList<>();
  final Map<String, Instant> archived = new HashMap<>();
  private final Map<Long, String> histories = new HashMap<>();
  private List<String> wal = new ArrayList<>();
  private long timeline = 1;

  /** Hour 0 begins at midnight. */
  static Instant time(int hour, int minute) {
    return Instant.parse("2026-01-01T00:00:00Z").plus(Duration.ofHours(hour).plusMinutes(minute));
  }

  /**
   * Takes a word for each hour: work, full, diff, lose (its segment), failover, or restore:HOUR.
   */
  static ArchiveModel of(String events) {
    ArchiveModel model = new ArchiveModel();
    Stream.of(events.split(" ")).forEach(model::live);
    return model;
  }

  /** A backup lasts from minute 10 to 20, and has its hour as its label. */
  void live(String event) {
    int hour = hours.size();
    if (event.equals("failover")) {
      fork(new Moment(timeline, wal), "");
    } else if (event.startsWith("restore:")) {
      fork(
          hours.get(Integer.parseInt(event.split(":")[1])),
          new TimelineHistory.Restore(timeline, time(hour, 0)).comment());
    } else if (event.equals("full") || event.equals("diff")) {
      backups.add(
          new Catalog.Backup(
              Integer.toString(hour),
              event,
              DATABASE,
              time(hour, 10),
              time(hour, 20),
              end() + 40,
              new Position(timeline, end() + 300),
              SEGMENT,
              0,
              Map.of(),
              false));
    }
    String segment = WalDirectory.segmentAt(timeline, end(), SEGMENT);
    wal.add(segment);
    if (!event.equals("lose")) {
      archived.put(segment, time(hour, 59));
    }
    hours.add(new Moment(timeline, List.copyOf(wal)));
  }

  private void fork(Moment parent, String comment) {
    wal = new ArrayList<>(parent.wal());
    histories.put(
        ++timeline,
        "%s%d\t%s\n%s"
            .formatted(
                histories.getOrDefault(parent.timeline(), ""),
                parent.timeline(),
                Position.format(end()),
                comment));
  }

  private long end() {
    return (wal.size() + 1) * SEGMENT;
  }

  Catalog catalog() {
    return new Catalog(List.of(DATABASE), backups);
  }

  Lineage lineage() {
    return new Lineage(timeline, histories.getOrDefault(timeline, ""), backups, archived.keySet());
  }

  ClusterState cluster() {
    return new ClusterState(
        Map.of(
            Key.SYSTEM.path(),
            new Entry(1, DATABASE.system()),
            Key.POSITION.path(),
            new Entry(1, new Position(timeline, end()).encode())),
        null);
  }

  @Override
  public void listArchive(Catalog.Database database, Consumer<String> paths) {
    histories.keySet().forEach(number -> paths.accept(TimelineHistory.fileName(number)));
    archived
        .keySet()
        .forEach(
            name ->
                paths.accept(name.substring(0, 16) + "/" + name + "-" + "0".repeat(40) + ".gz"));
  }

  @Override
  public String readArchived(Catalog.Database database, String path) {
    return histories.get(WalDirectory.timelineOf(path));
  }

  @Override
  public Optional<Instant> archivedAt(Catalog.Database database, String segment) {
    return Optional.ofNullable(archived.get(segment));
  }
}
