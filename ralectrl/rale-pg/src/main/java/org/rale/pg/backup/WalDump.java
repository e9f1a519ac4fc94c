package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.server.session.Tools;

/**
 * Reads {@link WalEvents} with pg_waldump. It keeps two segments in a temporary directory
 * meanwhile.
 */
public final class WalDump implements WalEvents, AutoCloseable {
  /**
   * The beginning of a record's line. The pattern skips nothing before "desc", because the name of
   * a prepared transaction can follow it.
   */
  private static final String HEADER =
      "rmgr: [^,]*, tx: [^,]*, lsn: (\\p{XDigit}{1,8}/\\p{XDigit}{1,8}), prev \\S+ desc:";

  private static final Pattern NAMED = Pattern.compile(HEADER + " (?:PREPARE|RESTORE_POINT) ");
  private static final Pattern RECORD =
      Pattern.compile(
          HEADER
              + " (?:COMMIT|ABORT|END_OF_RECOVERY).*? (\\d{4}-\\d\\d-\\d\\d)"
              + " (\\d\\d:\\d\\d:\\d\\d\\.\\d{6})");

  private static final Pattern EVENT = Pattern.compile("\\b(?:COMMIT|ABORT|END_OF_RECOVERY)");

  private final Tools tools;
  private final FetchedSegments fetched;
  private final Catalog.Database database;

  private final Map<List<Object>, Found> known = new HashMap<>();
  private final Map<List<Object>, Boolean> knownEnds = new HashMap<>();

  public WalDump(Tools tools, Stanza stanza, Catalog.Database database) throws IOException {
    this.tools = tools;
    fetched = new FetchedSegments(tools, stanza.first(), stanza.fetchOptions(), database);
    this.database = database;
  }

  @Override
  public Found read(Lineage lineage, Kind kind, long from, long to)
      throws IOException, OperationException {
    if (!hasOwnVersion()) {
      return unreadable("the WAL is of PostgreSQL " + database.version());
    }
    // The last record may continue in the next segment.
    List<String> names = new ArrayList<>(List.of(lineage.fileAt(from).orElseThrow()));
    if (to % lineage.segments().size() == 0) {
      lineage.fileAt(to).ifPresent(names::add);
    }
    List<Object> question = List.of(names, kind, from, to);
    Found found = known.get(question);
    if (found == null) {
      found = fetchAndDump(names, kind, from, to);
      known.put(question, found);
    }
    return found;
  }

  @Override
  public boolean endsBy(Lineage lineage, long lsn) throws IOException, OperationException {
    Optional<String> name = lineage.fileAt(lsn);
    if (name.isEmpty() || !hasOwnVersion()) {
      return false;
    }
    List<Object> question = List.of(name.get(), lsn);
    Boolean ends = knownEnds.get(question);
    if (ends == null) {
      ends = fetchAndScan(name.get(), lineage.segments().size(), lsn);
      knownEnds.put(question, ends);
    }
    return ends;
  }

  private boolean hasOwnVersion() {
    return database.version().equals(Integer.toString(tools.host().version()));
  }

  private boolean fetchAndScan(String name, long size, long lsn)
      throws IOException, OperationException {
    fetched.prepare();
    Path file;
    try {
      file = fetched.fetch(name, name);
    } catch (OperationException e) {
      if (tools.runner().cancelled()) {
        throw e;
      }
      return false;
    }
    boolean ends = SegmentEnd.isBy(file, size, lsn);
    Disk.deleteEntry(file);
    return ends;
  }

  private Found fetchAndDump(List<String> names, Kind kind, long from, long to)
      throws IOException, OperationException {
    fetched.prepare();
    List<String> files = new ArrayList<>();
    String fault = "";
    try {
      for (String name : names) {
        // pg_waldump reads the files of only one timeline.
        files.add(
            fetched.fetch(name, names.getFirst().substring(0, 8) + name.substring(8)).toString());
      }
    } catch (OperationException e) {
      if (tools.runner().cancelled()) {
        throw e;
      }
      fault = "could not read the WAL segment %s (%s)".formatted(names.get(files.size()), e.text());
    }
    Found found = files.isEmpty() ? Found.NOTHING : dump(files, kind, from, to);
    for (String file : files) {
      Disk.deleteEntry(Path.of(file));
    }
    return fault.isEmpty() ? found : new Found(found.first(), found.last(), fault);
  }

  private Found dump(List<String> files, Kind kind, long from, long to) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                tools.host().program("pg_waldump"),
                kind == Kind.COMMIT ? "--rmgr=Transaction" : "--rmgr=XLOG"));
    command.addAll(files);
    ProcessBuilder process = tools.process(command);
    process.environment().put("TZ", "UTC0");
    Listing listing = new Listing(from, to);
    return listing.result(tools.runner().run(600, process, listing::add));
  }

  /** Collects the events from one LSN to before another, as pg_waldump prints them. */
  static final class Listing {
    private final long from;
    private final long to;
    private Found found = Found.NOTHING;
    private boolean afterName;

    Listing(long from, long to) {
      this.from = from;
      this.to = to;
    }

    /** Returns whether to read on. */
    boolean add(String line) {
      Optional<Event> event = parse(line);
      // A user's name for a transaction or a restore point can have any words, and several lines.
      afterName |= NAMED.matcher(line).lookingAt();
      if (event.isEmpty() && !afterName && EVENT.matcher(line).find()) {
        found = endedBy("pg_waldump has printed a record in an unknown format");
        return false;
      }
      event
          .filter(each -> each.lsn() >= from && each.lsn() < to)
          .ifPresent(each -> found = followedBy(found, each));
      return true;
    }

    Found result(Runner.Output output) {
      return output.succeeded() || !found.fault().isEmpty() ? found : endedBy(output.error());
    }

    private Found endedBy(String cause) {
      return new Found(
          found.first(),
          found.last(),
          "could not read the WAL after %s (%s)".formatted(Position.format(from), cause));
    }
  }

  /** Returns the event in a line of pg_waldump's output, which must have times in UTC. */
  static Optional<Event> parse(String line) {
    Matcher record = RECORD.matcher(line);
    if (!record.lookingAt()) {
      return Optional.empty();
    }
    try {
      Instant time = Instant.parse(record.group(2) + "T" + record.group(3) + "Z");
      return Optional.of(new Event(TimelineHistory.parseLsn(record.group(1)), time));
    } catch (DateTimeParseException e) {
      // The name of a prepared transaction can have lines of its own.
      return Optional.empty();
    }
  }

  /** Concurrent commits can be slightly out of order. All have happened by the latest time. */
  private static Found followedBy(Found found, Event next) {
    Optional<Event> last =
        Optional.of(new Event(next.lsn(), Collections.max(List.of(next.time(), found.time()))));
    return new Found(found.first().or(() -> last), last, "");
  }

  private static Found unreadable(String fault) {
    return new Found(Optional.empty(), Optional.empty(), fault);
  }

  @Override
  public void close() throws IOException {
    fetched.close();
  }
}
