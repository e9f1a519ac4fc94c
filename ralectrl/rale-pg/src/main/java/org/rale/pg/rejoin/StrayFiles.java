package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.rale.agentkeys.Position;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Host;
import org.rale.pg.host.OidRange;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;

/**
 * Finds the files that a crashed primary may have created or removed ahead of its WAL (P-16). If
 * another server gives such a file's number to a new table, replay takes the old contents for that
 * table's.
 *
 * <p>Once the OIDs have wrapped around, a live table can have a number that lies ahead of the
 * counter. A file that is found here is therefore replaced by the primary's, and never just
 * deleted.
 *
 * <p>These can be ahead of the WAL in {@code base}, {@code global} and {@code pg_tblspc}, and cause
 * a rewind or a clone:
 *
 * <ul>
 *   <li>A new relation's file with its pages or its {@code _init} fork, under a reusable number.
 *       XLogPutNextOid and RelationCreateStorage do not flush, and index builds, rewrites and
 *       RelationCopyStorage bypass the buffers. The rewind replaces the file whole.
 *   <li>The same under a reserved number, which becomes reusable when the OIDs wrap around. The
 *       primary lacks that file.
 *   <li>The files of a new or moved database, and the link of a new tablespace (copydir,
 *       create_tablespace_directories). They count like the files above. If the successor has used
 *       the same explicit OID, its WAL shows the creation, and the server is cloned.
 *   <li>The removal of a database's files or of a tablespace (remove_dbtablespaces,
 *       destroy_tablespace_directories). The primary has what is missing.
 * </ul>
 *
 * <p>These can be ahead too, but do no harm:
 *
 * <ul>
 *   <li>An empty main fork, as a dropped relation leaves it too (smgrcreate, mdunlink). Replay uses
 *       it as a new file.
 *   <li>Pages of a new relation whose creation is in the shared WAL. Its transaction has not
 *       committed, or the index is invalid. The primary has the file too, and so avoids its number.
 *   <li>Empty pages at the end of a relation (smgrextend, _hash_alloc_buckets). Replay initializes
 *       a page before it uses it.
 *   <li>Hint bits, free space maps, and cleared bits of a visibility map. A commit's hint waits for
 *       its WAL (SetHintBits). The others hold on the successor too, or are only hints.
 *   <li>Unlogged and temporary relations, {@code pgsql_tmp} and {@code pg_internal.init}. A start
 *       or a recovery discards them (ResetUnloggedRelations, RemovePgTempFiles,
 *       RelationCacheInitFileRemove).
 * </ul>
 *
 * <p>Other changes of pages, truncations, removals at a commit and {@code pg_filenode.map} wait for
 * their WAL.
 *
 * <p>pg_rewind only resizes a relation's file that both servers have, and copies the pages that the
 * local WAL names. The files with reusable numbers are therefore renamed first, once the data are
 * marked as being rewound. pg_rewind then deletes them, and copies the primary's. A crashed primary
 * that keeps its role also keeps its stray files, so its agent advances the OID counter past their
 * numbers.
 */
public final class StrayFiles {
  /** More OIDs than a server can use between two flushes of its WAL. */
  private static final long UNLOGGED_OIDS = 1 << 24;

  /** Skipping them takes seconds. */
  private static final long MAX_SKIPPED_OIDS = 1 << 20;

  private static final int SKIP_TIMEOUT_MS = 120_000;
  private static final String NEXT_OID = "pg_nextoid('pg_class', 'oid', 'pg_class_oid_index')";

  private final Host host;
  private final DataDirectory data;

  public StrayFiles(Host host) {
    this.host = host;
    this.data = host.data();
  }

  /**
   * Compares the names of the files with those of a primary that has all of this server's WAL.
   *
   * @param nextOid no more than the first OID that the primary has assigned
   * @return a difference that its own WAL may not explain; empty if there is none
   */
  Optional<String> differenceFrom(Source primary, long nextOid)
      throws IOException, OperationException {
    OidRange ahead = new OidRange(nextOid, UNLOGGED_OIDS);
    RelationFiles own = RelationFiles.of(data);
    List<RelationFiles.File> reusable = within(own, ahead);
    if (!reusable.isEmpty()) {
      return Optional.of(reusable.getFirst().in(data) + " has a number that the primary may reuse");
    }
    RelationFiles theirs = RelationFiles.of(primary, host.version());
    List<Long> shared = theirs.tablespaces().stream().filter(oid -> !ahead.contains(oid)).toList();
    if (!own.tablespaces().equals(shared)) {
      return Optional.of("the primary has other tablespaces");
    }
    for (String directory : own.directories().keySet()) {
      for (RelationFiles.File file : lacking(own.in(directory), theirs.in(directory))) {
        if (file.hasEffect(data)) {
          return Optional.of("the primary lacks " + file.in(data));
        }
      }
    }
    for (String directory : theirs.directories().keySet()) {
      for (RelationFiles.File file : lacking(theirs.in(directory), own.in(directory))) {
        if (!file.isIn(ahead)) {
          return Optional.of(file.in(data) + " is missing");
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns whether replaying another server's WAL could give a stray file to a new table, or a
   * {@linkplain StrayStatuses stray status} to a new transaction.
   *
   * @param timeline that on which the server has crashed
   */
  public boolean mayBeReused(ControlFile control, long timeline) throws IOException {
    RelationFiles own = RelationFiles.of(data);
    // After a primary's own checkpoint the counters only rise, so its WAL need not delay a start.
    boolean checksFiles =
        control.minRecoveryPoint() != 0
            || !within(own, since(control.counters().nextOid())).isEmpty();
    WalReader reader = new WalReader(wal(), control, timeline, control.counters().redo());
    StrayStatuses statuses = new StrayStatuses(data.path(), control, host.version());
    boolean ended = false;
    while (!ended && (checksFiles || statuses.find().isPresent())) {
      ended = reader.advance(WalReader.STEP_BYTES, statuses);
    }
    return statuses.find().isPresent()
        || (checksFiles && !within(own, new OidRange(reader.nextOid(), UNLOGGED_OIDS)).isEmpty());
  }

  /**
   * Returns the OIDs that both the primary and the history of this cleanly stopped server may have
   * assigned since the fork.
   *
   * @return empty if a former primary's WAL after the fork is incomplete
   */
  Optional<OidRange> assignedAfter(Position fork, BooleanSupplier cancelled)
      throws IOException, OperationException {
    ControlFile control = data.control();
    WalReader reader = new WalReader(wal(), control, control.timeline(), fork.lsn());
    boolean complete = reader.readToEnd(cancelled);
    if (!data.wasWritten(control)) {
      // A standby has nothing that is ahead of its WAL.
      OptionalLong reserved = reader.firstReservedOid();
      return Optional.of(new OidRange(reserved.orElse(0), reserved.isEmpty() ? 0 : UNLOGGED_OIDS));
    }
    if (!complete || reader.end().lsn() <= control.checkpoint()) {
      return Optional.empty();
    }
    long next = control.counters().nextOid();
    long first = reader.firstReservedOid().orElse(next);
    return Optional.of(new OidRange(first, OidRange.distance(first, next) + UNLOGGED_OIDS));
  }

  /** Returns the files that have one of these numbers, or whose database or tablespace has. */
  List<Path> numbered(OidRange oids) throws IOException {
    return within(RelationFiles.of(data), oids).stream().map(file -> file.in(data)).toList();
  }

  /**
   * Advances the OID counter of a primary that has recovered from a crash beyond its stray files.
   * It would avoid their numbers itself, but its successor would not, even after a clean shutdown.
   */
  public void skipNumbers() throws IOException {
    try {
      // A checkpoint records the end of the reserved OIDs, which the counter may not have reached.
      List<RelationFiles.File> files =
          within(
              RelationFiles.of(data),
              since(WalReader.beforeBatch(data.control().counters().nextOid())));
      if (!files.isEmpty()) {
        skipNumbersOf(files);
      }
    } catch (OperationException e) {
      throw new IOException(e.text(), e);
    } catch (SQLException e) {
      throw new IOException(SqlSession.describe(e), e);
    }
  }

  private void skipNumbersOf(List<RelationFiles.File> files) throws SQLException {
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      session.setTimeout(SKIP_TIMEOUT_MS);
      OidRange ahead = new OidRange(session.row("select " + NEXT_OID).number(), MAX_SKIPPED_OIDS);
      long count =
          files.stream()
              .flatMap(RelationFiles.File::oids)
              .filter(ahead::contains)
              .mapToLong(oid -> OidRange.distance(ahead.first(), oid))
              .max()
              .orElse(0);
      session.query("select count(%s) from generate_series(1, %s)".formatted(NEXT_OID, count));
    }
  }

  /**
   * Returns the OIDs that may have been assigned, logged or not, since a checkpoint had this one.
   */
  private static OidRange since(long oid) {
    return new OidRange(oid, 16 * UNLOGGED_OIDS);
  }

  private List<RelationFiles.File> within(RelationFiles files, OidRange oids) throws IOException {
    List<RelationFiles.File> found = new ArrayList<>();
    for (String directory : files.directories().keySet()) {
      for (RelationFiles.File file : files.in(directory)) {
        if (file.isIn(oids) && file.hasEffect(data)) {
          found.add(file);
        }
      }
    }
    return found;
  }

  /**
   * Returns the files whose relation the others lack. An initialization fork stands for its
   * relation, because a standby has no other fork of an unlogged one.
   */
  private static List<RelationFiles.File> lacking(
      List<RelationFiles.File> files, List<RelationFiles.File> others) {
    Set<Long> numbers = new HashSet<>();
    Set<Long> unlogged = new HashSet<>();
    for (RelationFiles.File other : others) {
      numbers.add(other.number());
      if (other.isInitFork()) {
        unlogged.add(other.number());
      }
    }
    Predicate<RelationFiles.File> shared =
        file -> (file.isInitFork() ? unlogged : numbers).contains(file.number());
    return files.stream().filter(shared.negate()).toList();
  }

  private WalDirectory wal() {
    return new WalDirectory(data.file("pg_wal"));
  }
}
