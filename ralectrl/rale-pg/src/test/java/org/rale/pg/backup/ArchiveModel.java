package org.rale.pg.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.rale.agentkeys.Position;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.settings.Kind;

/**
 * A database that fills one WAL segment an hour, with its repository, and with what it consisted of
 * at each hour.
 */
final class ArchiveModel implements ArchivedWal.Reader, WalEvents {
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
  private final Set<Long> promoted = new HashSet<>();

  /** The segments that can be read only up to their first commit. */
  private final Set<String> damaged = new HashSet<>();

  /** Hour 0 begins at midnight. */
  static Instant time(int hour, int minute) {
    return Instant.parse("2026-01-01T00:00:00Z").plus(Duration.ofHours(hour).plusMinutes(minute));
  }

  /**
   * Takes a word for each hour: work, full, diff, lose or damage (its segment), failover, or one
   * that goes back to the end of an hour: failover:HOUR, restore:HOUR, restore05:HOUR (by release
   * 0.5), byhand:HOUR, and, for a copy while the database is idle, stray:HOUR, drained:HOUR
   * (without a target) and promoted:HOUR.
   */
  static ArchiveModel of(String events) {
    ArchiveModel model = new ArchiveModel();
    Stream.of(events.split(" ")).forEach(model::live);
    return model;
  }

  /**
   * A backup lasts from minute 10 to 20, and has its hour as its label. There are commits at
   * minutes 5 and 40.
   */
  void live(String event) {
    int hour = hours.size();
    Moment before = new Moment(timeline, wal);
    String[] words = event.split(":", 2);
    if (words.length == 2 || event.equals("failover")) {
      fork(
          words.length == 2 ? hours.get(Integer.parseInt(words[1])) : before,
          words[0],
          time(hour, 0));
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
              OptionalLong.empty(),
              0,
              Map.of(),
              false));
    }
    String segment = WalDirectory.segmentAt(timeline, end(), SEGMENT);
    wal.add(segment);
    if (!event.equals("lose")) {
      archived.put(segment, time(hour, 59));
    }
    if (event.equals("damage")) {
      damaged.add(segment);
    }
    if (words[0].matches("stray|drained|promoted")) {
      timeline = before.timeline();
      wal = before.wal();
    }
    hours.add(new Moment(timeline, List.copyOf(wal)));
  }

  private void fork(Moment parent, String how, Instant at) {
    String reason =
        switch (how) {
          case "restore" ->
              "before noon\n" + new TimelineHistory.Restore(timeline, at, end() + 40).comment();
          case "restore05" ->
              "before noon\n# rale-pg restore 1: left timeline %d at %d\n"
                  .formatted(timeline, at.toEpochMilli());
          case "byhand", "stray" -> "before noon\n";
          default -> "no recovery target specified\n";
        };
    wal = new ArrayList<>(parent.wal());
    timeline = histories.size() + 2L;
    histories.put(
        timeline,
        "%s%d\t%s\t%s"
            .formatted(
                histories.getOrDefault(parent.timeline(), ""),
                parent.timeline(),
                Position.format(end()),
                reason));
    if (how.matches("failover|promoted")) {
      promoted.add(timeline);
    }
  }

  /** Returns an hour of the present timeline, at whose end a standby may have stopped. */
  int sharedHour(SplittableRandom random) {
    int hour = hours.size() - 1;
    while (hour > 0
        && hours.get(hour - 1).timeline() == timeline
        && archived.containsKey(wal.get(hours.get(hour).wal().size() - 1))
        && random.nextBoolean()) {
      hour--;
    }
    return hour;
  }

  private long end() {
    return (wal.size() + 1) * SEGMENT;
  }

  Catalog catalog() {
    return new Catalog(List.of(DATABASE), backups);
  }

  Lineage lineage() {
    return new Lineage(
        timeline,
        histories.getOrDefault(timeline, ""),
        SEGMENT,
        backups,
        runs(archived.keySet(), SEGMENT));
  }

  static List<Lineage.Run> runs(Collection<String> names, long size) {
    return names.stream()
        .map(name ->
            new Lineage.Run(
                WalDirectory.timelineOf(name),
                WalDirectory.startOf(name, size),
                WalDirectory.startOf(name, size) + size))
        .toList();
  }

  @Override
  public void listArchive(Catalog.Database database, Consumer<String> paths) {
    histories.keySet().forEach(number -> paths.accept(TimelineHistory.fileName(number)));
    archived
        .keySet()
        .forEach(name ->
            paths.accept(name.substring(0, 16) + "/" + name + "-" + "0".repeat(40) + ".gz"));
  }

  @Override
  public long segmentSize(Catalog.Database database, List<String> segments) {
    return SEGMENT;
  }

  @Override
  public String readArchived(Catalog.Database database, String path) {
    return histories.get(WalDirectory.timelineOf(path));
  }

  /**
   * @param own false for a new cluster, which knows only the repository
   */
  Branches branches(boolean own) throws IOException, OperationException {
    return new Branches(
        new ArchivedWal(this, catalog(), DATABASE),
        this,
        own
            ? Optional.of(new Branches.Own(timeline, histories.getOrDefault(timeline, "")))
            : Optional.empty());
  }

  /** Every segment is complete. {@link ForkJobIT} has unfinished ones. */
  @Override
  public boolean endsBy(Lineage lineage, long lsn) {
    return false;
  }

  @Override
  public Found read(Lineage lineage, Kind kind, long from, long to) {
    long start = from - from % SEGMENT;
    String segment = lineage.fileAt(from).orElseThrow();
    boolean whole = !damaged.contains(segment);
    Instant hour = archived.get(segment).minus(Duration.ofMinutes(59));
    Stream<Event> all =
        kind == Kind.COMMIT
            ? Stream.of(5, 40)
                .limit(whole ? 2 : 1)
                .map(minute ->
                    new Event(start + 20L * minute, hour.plus(Duration.ofMinutes(minute))))
            : Stream.of(new Event(start + 40, hour))
                .filter(event -> promoted.contains(lineage.timeline()));
    List<Event> events = all.filter(event -> event.lsn() >= from && event.lsn() < to).toList();
    return new Found(
        events.stream().findFirst(),
        events.stream().reduce((earlier, later) -> later),
        whole ? "" : "could not read " + segment);
  }
}
