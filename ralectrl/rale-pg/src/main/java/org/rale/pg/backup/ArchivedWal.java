package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.agentkeys.Position;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;

/** What a repository has of one database's WAL. */
public final class ArchivedWal {
  /** pgBackRest finds a segment only in its own directory. Its LSN must fit into a signed long. */
  private static final Pattern FILE =
      Pattern.compile(
          "([0-9A-F]{8})\\.history|([0-9A-F]{8}[0-7][0-9A-F]{7})/(?:\\2)0{5}([0-9A-F]{3})-\\p{XDigit}{40}(\\.\\w+)?");

  /** A directory has up to 4 GB of WAL. */
  private static final int MAX_DIRECTORIES = 100_000;

  /** How many segments to try for their size, since some may be damaged. */
  private static final int SAMPLES = 8;

  private static final long SMALLEST_SEGMENT = 1 << 20;

  private final Reader repository;
  private final Catalog catalog;
  private final Catalog.Database database;
  private final List<Catalog.Backup> backups;
  private final long segmentSize;

  /** The last part of each name, by the rest, which is its directory. */
  private final Map<String, BitSet> segments = new TreeMap<>();

  private final Set<Long> histories = new HashSet<>();
  private final Map<Long, String> texts = new HashMap<>();

  /** All that a decision may ask of a {@link Repository}. */
  public interface Reader {
    /** Passes on the path of each file in the WAL archive of a database. */
    void listArchive(Catalog.Database database, Consumer<String> paths)
        throws IOException, OperationException;

    String readArchived(Catalog.Database database, String path)
        throws IOException, OperationException;

    /** Reads a database's wal_segment_size, in bytes, if necessary from one of these segments. */
    long segmentSize(Catalog.Database database, List<String> segments)
        throws IOException, OperationException;
  }

  public ArchivedWal(Reader repository, Catalog catalog, Catalog.Database database)
      throws IOException, OperationException {
    this(repository, catalog, database, Instant.MAX);
  }

  /**
   * @param time of the backup that matters, in case pg_resetwal has changed the size of segments
   */
  ArchivedWal(Reader repository, Catalog catalog, Catalog.Database database, Instant time)
      throws IOException, OperationException {
    this.repository = repository;
    this.catalog = catalog;
    this.database = database;

    repository.listArchive(
        database,
        path -> {
          Matcher file = FILE.matcher(path);
          if (file.matches() && segments.size() + histories.size() < MAX_DIRECTORIES) {
            if (file.group(1) == null) {
              segments
                  .computeIfAbsent(file.group(2), directory -> new BitSet())
                  .set(Integer.parseInt(file.group(3), 16));
            } else {
              histories.add(WalDirectory.timelineOf(path));
            }
          }
        });
    if (segments.size() + histories.size() == MAX_DIRECTORIES) {
      throw new OperationException(
          "the archive has more than 100,000 directories",
          "lower --keep, and run rale-pg backup expire");
    }
    List<Catalog.Backup> all =
        catalog.backups().stream().filter(each -> each.database().equals(database)).toList();
    long size = segmentSize(all.stream().filter(each -> !each.ended().isAfter(time)).toList());
    segmentSize = size;
    backups = all.stream().filter(each -> each.segmentSize().orElse(size) == size).toList();
  }

  private long segmentSize(List<Catalog.Backup> known) throws IOException, OperationException {
    OptionalLong recorded =
        known.stream()
            .flatMapToLong(each -> each.segmentSize().stream())
            .reduce((earlier, later) -> later);
    try {
      return recorded.isPresent()
          ? recorded.getAsLong()
          : repository.segmentSize(database, names().limit(SAMPLES).toList());
    } catch (OperationException e) {
      if (known.isEmpty()) {
        // Without a backup nothing is restored, and every name is valid for this size.
        return SMALLEST_SEGMENT;
      }
      throw e;
    }
  }

  /** Returns the timelines that have a segment, and the later ones that have a history file. */
  NavigableSet<Long> timelines() {
    NavigableSet<Long> timelines = new TreeSet<>();
    segments.keySet().forEach(name -> timelines.add(WalDirectory.timelineOf(name)));
    long first = timelines.isEmpty() ? 1 : timelines.first();
    timelines.add(first);
    Stream.concat(histories.stream(), texts.keySet().stream())
        .filter(number -> number > first)
        .forEach(timelines::add);
    return timelines;
  }

  boolean isEmpty() {
    return segments.isEmpty() && histories.isEmpty();
  }

  boolean hasHistory(long timeline) {
    return histories.contains(timeline);
  }

  /** Returns a history file; empty if the archive lacks it. */
  String history(long timeline) throws IOException, OperationException {
    if (histories.contains(timeline) && !texts.containsKey(timeline)) {
      texts.put(timeline, repository.readArchived(database, TimelineHistory.fileName(timeline)));
    }
    return texts.getOrDefault(timeline, "");
  }

  /** Uses this history file wherever the archive lacks that of its timeline or an ancestor. */
  void supplement(long timeline, String history) {
    if (!histories.contains(timeline) && !history.isEmpty()) {
      texts.put(timeline, history);
    }
    for (Position fork : TimelineHistory.parse(history)) {
      if (!histories.contains(fork.timeline())) {
        texts.put(fork.timeline(), TimelineHistory.derive(history, fork.timeline()));
      }
    }
  }

  public Lineage lineage(long timeline) throws IOException, OperationException {
    return lineage(timeline, history(timeline));
  }

  Lineage lineage(long timeline, String history) {
    return new Lineage(timeline, history, segmentSize, backups, runs());
  }

  private List<Lineage.Run> runs() {
    List<Lineage.Run> runs = new ArrayList<>();
    segments.forEach((directory, all) -> {
      // Higher numbers are from a time with smaller segments.
      BitSet numbers = all.get(0, (int) ((1L << 32) / segmentSize));
      long base = Long.parseLong(directory, 8, 16, 16) << 32;
      for (int from = numbers.nextSetBit(0); from >= 0; ) {
        int to = numbers.nextClearBit(from);
        runs.add(
            new Lineage.Run(
                WalDirectory.timelineOf(directory),
                base + from * segmentSize,
                base + to * segmentSize));
        from = numbers.nextSetBit(to);
      }
    });
    return runs;
  }

  private Stream<String> names() {
    HexFormat hex = HexFormat.of().withUpperCase();
    return segments.entrySet().stream()
        .flatMap(each ->
            each.getValue().stream().mapToObj(last -> each.getKey() + hex.toHexDigits(last)));
  }

  Catalog catalog() {
    return catalog;
  }

  String system() {
    return database.system();
  }
}
