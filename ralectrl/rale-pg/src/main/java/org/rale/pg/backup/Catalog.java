package org.rale.pg.backup;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.Position;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.protocol.JsonObject;

/**
 * A stanza, as {@code pgbackrest info} describes it.
 *
 * @param databases one for each major version, the current one last; none if the stanza does not
 *     exist
 * @param backups the oldest first
 * @param ends when each backup ended, by its label. It includes those that rale-pg cannot restore
 * @param annotations those of each backup that has any, by its label
 */
public record Catalog(
    List<Database> databases,
    List<Backup> backups,
    NavigableMap<String, Instant> ends,
    Map<String, Map<String, String>> annotations) {
  /** The status codes for a stanza that is in order, is missing, or has no backup. */
  private static final Set<Long> READABLE = Set.of(0L, 1L, 2L, 3L);

  private static final Instant LATEST = Instant.parse("9999-12-31T00:00:00Z");

  /**
   * @param id its number in the stanza
   */
  public record Database(long id, String system, String version) {}

  /**
   * @param type full, diff or incr
   * @param ended the earliest time to which it can be restored
   * @param begin where the WAL that it needs begins
   * @param end where it becomes consistent
   * @param segmentSize in bytes; empty if its positions and the names of their segments allow
   *     several
   * @param bytes the size of the database
   * @param tablespaces their locations by OID, if this backup was asked for by its label
   * @param damaged whether pgBackRest found corrupt pages in one of its files, including those that
   *     it takes from an earlier backup
   */
  public record Backup(
      String label,
      String type,
      Database database,
      Instant began,
      Instant ended,
      long begin,
      Position end,
      OptionalLong segmentSize,
      long bytes,
      Map<String, Path> tablespaces,
      boolean damaged) {
    /** Returns whether it is dated in the future. The clock may have changed while it was taken. */
    public boolean isMisdated(Instant now) {
      return Age.of(began, now).isInFuture() || Age.of(ended, now).isInFuture();
    }

    Backup of(Database other) {
      return new Backup(
          label, type, other, began, ended, begin, end, segmentSize, bytes, tablespaces, damaged);
    }
  }

  public Catalog(List<Database> databases, List<Backup> backups) {
    this(
        databases,
        backups,
        new TreeMap<>(backups.stream().collect(Collectors.toMap(Backup::label, Backup::ended))),
        Map.of());
  }

  /** Returns an annotation of a backup; empty if it lacks that one. */
  String annotation(String label, String name) {
    return annotations.getOrDefault(label, Map.of()).getOrDefault(name, "");
  }

  boolean isDamaged(String label) {
    return backups.stream().anyMatch(each -> each.damaged() && each.label().equals(label));
  }

  public Optional<Database> current() {
    return databases.stream().reduce((earlier, later) -> later);
  }

  /** Returns whether the stanza accepts the WAL of this database system. */
  boolean belongsTo(String system) {
    return current().filter(each -> each.system().equals(system)).isPresent();
  }

  /** Returns the full backups of the current database, oldest first. */
  Stream<Backup> currentFullBackups() {
    return backups.stream()
        .filter(each -> each.type().equals("full") && belongsTo(each.database().system()));
  }

  /** Returns the numbers of the repositories in the output, whether they can be read or not. */
  static List<Long> repositories(String output) throws OperationException {
    try {
      List<Long> numbers = new ArrayList<>();
      for (Object repository : stanza(output).list("repo")) {
        numbers.add(JsonObject.of(repository).number("key"));
      }
      if (numbers.isEmpty()) {
        throw new MalformedException("no repository");
      }
      return numbers;
    } catch (MalformedException e) {
      throw notUnderstood(e);
    }
  }

  public static Catalog parse(String output) throws OperationException {
    try {
      JsonObject stanza = stanza(output);
      for (Object repository : stanza.list("repo")) {
        JsonObject status = member(JsonObject.of(repository), "status");
        if (!READABLE.contains(status.number("code"))) {
          List<String> lines = status.text("message").lines().toList();
          RepositoryError error =
              RepositoryError.of(lines.isEmpty() ? "" : lines.getFirst(), lines);
          throw new OperationException(
              "could not read the repository (%s)".formatted(error.reason()),
              error.remedy().orElse("check that it is reachable"));
        }
      }
      Map<Long, Database> databases = new TreeMap<>();
      for (Object each : stanza.list("db")) {
        JsonObject json = JsonObject.of(each);
        String system = Long.toUnsignedString(Long.parseUnsignedLong(json.numeral("system-id")));
        databases.put(
            json.number("id"), new Database(json.number("id"), system, json.text("version")));
      }
      List<Backup> backups = new ArrayList<>();
      NavigableMap<String, Instant> ends = new TreeMap<>();
      Map<String, Map<String, String>> annotations = new TreeMap<>();
      for (Object each : stanza.list("backup")) {
        JsonObject json = JsonObject.of(each);
        ends.put(json.text("label"), time(json, "stop").plusSeconds(1));
        if (json.has("annotation")) {
          Map<String, String> texts = new TreeMap<>();
          member(json, "annotation")
              .members()
              .forEach((name, value) -> texts.put(name, String.valueOf(value)));
          annotations.put(json.text("label"), texts);
        }
        Database database = databases.get(member(json, "database").number("id"));
        // A backup of a stopped server has no positions, and neither has one by a release before
        // 2.38.
        if (database != null && json.has("lsn")) {
          backups.add(backup(json, database));
        }
      }
      return new Catalog(List.copyOf(databases.values()), backups, ends, annotations);
    } catch (MalformedException | IllegalArgumentException e) {
      throw notUnderstood(e);
    }
  }

  private static JsonObject stanza(String output) throws MalformedException {
    List<?> stanzas =
        JsonObject.parse(Bytes.utf8("{\"stanzas\":" + output + "}").shared()).list("stanzas");
    if (stanzas.size() != 1) {
      throw new MalformedException(stanzas.size() + " stanzas");
    }
    return JsonObject.of(stanzas.getFirst());
  }

  private static OperationException notUnderstood(Exception cause) {
    return new OperationException(
        "could not understand pgbackrest info (%s)".formatted(cause.getMessage()),
        "rale-pg needs pgBackRest 2.38 or later");
  }

  private static Backup backup(JsonObject json, Database database) throws MalformedException {
    String first = member(json, "archive").text("start");
    if (!WalDirectory.isSegment(first)) {
      throw new MalformedException("an invalid name of a WAL segment");
    }
    long begin = TimelineHistory.parseLsn(member(json, "lsn").text("start"));
    long end = TimelineHistory.parseLsn(member(json, "lsn").text("stop"));
    long bytes = member(json, "info").number("size");
    if (begin < 0 || end < begin || bytes < 0) {
      throw new MalformedException("an impossible position or size");
    }
    // Every size gives the same name to the first segment after a multiple of 4 GB.
    long[] sizes =
        IntStream.rangeClosed(20, 30)
            .mapToLong(bits -> 1L << bits)
            .filter(size -> WalDirectory.startOf(first, size) == begin - begin % size)
            .toArray();
    if (sizes.length == 0) {
      throw new MalformedException("a position outside its WAL segment");
    }
    OptionalLong segmentSize = sizes.length == 1 ? OptionalLong.of(sizes[0]) : OptionalLong.empty();
    Map<String, Path> tablespaces = new TreeMap<>();
    if (json.hasValue("tablespace")) {
      for (Object each : json.list("tablespace")) {
        tablespaces.put(
            Long.toString(JsonObject.of(each).number("oid")),
            Path.of(JsonObject.of(each).text("destination")));
      }
    }
    // pgBackRest rounds its times down.
    return new Backup(
        json.text("label"),
        json.text("type"),
        database,
        time(json, "start"),
        time(json, "stop").plusSeconds(1),
        begin,
        new Position(WalDirectory.timelineOf(first), end),
        segmentSize,
        bytes,
        tablespaces,
        json.hasValue("error") && json.flag("error"));
  }

  private static Instant time(JsonObject backup, String name) throws MalformedException {
    long seconds = member(backup, "timestamp").number(name);
    if (seconds < 0 || seconds > LATEST.getEpochSecond()) {
      throw new MalformedException("an impossible time");
    }
    return Instant.ofEpochSecond(seconds);
  }

  private static JsonObject member(JsonObject json, String name) throws MalformedException {
    return JsonObject.of(json.members().getOrDefault(name, ""));
  }
}
