package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.backup.StandbyBackup;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.session.Source;

/**
 * Finds the databases that the primary has created or moved since the fork, and that replay would
 * get wrong here (P-16). Only its WAL shows how they were made. That is fetched only if a row of
 * pg_database is younger than the fork, so an ordinary failover needs none of it.
 */
final class NewDatabases {
  /** Walking back costs a read for each record. */
  private static final int MAX_RECORDS_BACK = 200_000;

  /** PostgreSQL, pg_rewind and pg_basebackup all treat such a directory as garbage. */
  private static final String SCRATCH = "base/pgsql_tmp/pgsql_tmp.rale-pg";

  /** A database with the limit -2 is being dropped. */
  private static final String ROWS =
      "(select string_agg(oid::text, ' ') from pg_database where datconnlimit <> -2 and (%s))";

  /** An age overflows after 2^31 transactions. */
  private static final String WRITTEN_SINCE =
      "age('%1$s'::xid) < 0 or age(xmin) between 0 and age('%1$s'::xid)";

  private static final Pattern BACKUP_START = Pattern.compile(StandbyBackup.LABEL_START);

  private final Host host;
  private final Runner runner;
  private final Source primary;
  private final OptionalLong firstXid;
  private final CopiedDatabases copies = new CopiedDatabases();

  /** How far {@link #copies} knows the primary's WAL. */
  private long read;

  /**
   * @param firstXid no more than the first transaction ID that the primary has assigned; empty if
   *     it is not known
   */
  NewDatabases(Host host, Runner runner, Source primary, Position fork, OptionalLong firstXid) {
    this.host = host;
    this.runner = runner;
    this.primary = primary;
    this.firstXid = firstXid;
    read = fork.lsn();
  }

  /** Serves a stopped server whose WAL goes beyond the fork, and that has not been rewound yet. */
  static NewDatabases after(Position fork, Host host, Runner runner, Source primary)
      throws IOException, OperationException {
    return new NewDatabases(host, runner, primary, fork, nextXidAt(fork, host, runner));
  }

  /**
   * Any record before the fork gives a bound, and the last one that has an ID gives a close one.
   */
  private static OptionalLong nextXidAt(Position fork, Host host, Runner runner)
      throws IOException, OperationException {
    ControlFile control = host.data().control();
    WalDirectory wal = new WalDirectory(host.data().file("pg_wal"));
    Wal history = wal.endingAt(wal.timeline(control), 0);
    long lsn = fork.lsn();
    for (int count = 0; count < MAX_RECORDS_BACK && !runner.cancelled(); count++) {
      List<Step> steps = new ArrayList<>();
      new WalReader(wal, control, history, lsn)
          .advance(1, record -> steps.add(new Step(record.previous(), record.nextXid())));
      if (steps.isEmpty()) {
        break;
      } else if (lsn < fork.lsn() && steps.getFirst().nextXid().isPresent()) {
        return steps.getFirst().nextXid();
      }
      lsn = steps.getFirst().previous();
    }
    return control.checkpoint() < fork.lsn()
        ? OptionalLong.of(control.counters().nextXid())
        : OptionalLong.empty();
  }

  private record Step(long previous, OptionalLong nextXid) {}

  /** Describes one of the {@link CopiedDatabases} that a rewind would get wrong. */
  Optional<String> findMiscopied() throws IOException, OperationException {
    if (changed().isEmpty()) {
      return Optional.empty();
    }
    readWal();
    return describeMiscopied(copies, primary);
  }

  /** Like {@link #findMiscopied}, for a base backup of the primary that has its WAL in pg_wal. */
  static Optional<String> findMiscopiedIn(Path backup, Host host, Runner runner, Source primary)
      throws IOException, OperationException {
    Matcher start = BACKUP_START.matcher(Disk.read(backup.resolve("backup_label")));
    if (!start.lookingAt()) {
      throw new OperationException("the copy has no valid backup_label");
    }
    CopiedDatabases copies = new CopiedDatabases();
    WalReader reader =
        new WalReader(
            new WalDirectory(backup.resolve("pg_wal")),
            host.directory(backup).control(),
            WalDirectory.timelineOf(start.group(2)),
            TimelineHistory.parseLsn(start.group(1)));
    if (!reader.readToEnd(runner::cancelled, copies)) {
      throw new OperationException("it was cancelled");
    }
    return describeMiscopied(copies, primary);
  }

  private static Optional<String> describeMiscopied(CopiedDatabases copies, Source primary)
      throws IOException, OperationException {
    if (copies.isEmpty()) {
      return Optional.empty();
    }
    return copies.miscopiedAmong(databases(primary, "true")).stream()
        .min(Long::compare)
        .map(oid ->
            "the primary has moved the database with OID %s, or has copied it from a template that has changed since"
                .formatted(oid));
  }

  /**
   * Describes a new database that has the OID of a local one, as the option OID of CREATE DATABASE
   * allows. The names of their files can be the same, and their contents different.
   */
  Optional<String> findNamesake(Set<Long> own) throws IOException, OperationException {
    Set<Long> candidates = changed();
    candidates.retainAll(own);
    if (!candidates.isEmpty()) {
      readWal();
    }
    return candidates.stream()
        .filter(copies::isCreated)
        .min(Long::compare)
        .map(
            oid -> "the primary has created a database with OID " + oid + ", which is in use here");
  }

  private Set<Long> changed() throws IOException, OperationException {
    return databases(
        primary, firstXid.isPresent() ? WRITTEN_SINCE.formatted(firstXid.getAsLong()) : "true");
  }

  private static Set<Long> databases(Source primary, String condition)
      throws IOException, OperationException {
    String oids = primary.value(ROWS.formatted(condition));
    Set<Long> found = new HashSet<>();
    for (String oid : oids.isEmpty() ? List.<String>of() : List.of(oids.split(" "))) {
      if (Text.number(oid) <= 0) {
        throw primary.unexpected();
      }
      found.add(Text.number(oid));
    }
    return found;
  }

  /** Reads on to the end of the primary's WAL, and keeps only the segments of one record. */
  private void readWal() throws IOException, OperationException {
    Source.Facts facts = primary.inspect();
    long end = facts.wal().end().lsn();
    Segments segments = new Segments(facts.wal(), facts.segmentSize());
    Path scratch = host.data().file(SCRATCH);
    WalReader reader =
        new WalReader(new WalDirectory(scratch), host.data().control(), facts.wal(), read);
    host.log()
        .info(
            "the primary may have new databases, so %s of its WAL are read"
                .formatted(Text.size(Math.max(0, end - read))));
    try {
      Disk.delete(scratch);
      Disk.createPrivate(scratch);
      for (long start = segments.floor(read); start < end; start += segments.size()) {
        String name = segments.nameAt(start);
        primary.downloadSegment(name, name, facts, scratch.resolve(name));
        reader.readToEnd(runner::cancelled, copies);
        read = reader.end().lsn();
        if (!reader.hasReached(Math.min(end, start + segments.size()))) {
          throw new OperationException(
              "the primary's WAL has no valid record at " + Position.format(read));
        }
        for (Path file : Disk.list(scratch)) {
          if (segments.startOf(Disk.name(file)) < segments.floor(read)) {
            Disk.deleteEntry(file);
          }
        }
      }
    } finally {
      Disk.delete(scratch);
    }
  }
}
