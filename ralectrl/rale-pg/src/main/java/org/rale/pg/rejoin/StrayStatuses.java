package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.WalRecord;

/**
 * Finds what a crashed primary has recorded for transactions and multixacts that its WAL does not
 * know (P-16). The successor assigns their IDs again, and replay does not always overwrite the
 * entries: a stale abort makes a later promotion drop a prepared transaction.
 *
 * <p>It must be given the records from the redo point of the control file on.
 *
 * <p>pg_rewind replaces whole every file that is not a relation's, so a rewind repairs all of these
 * directories. The following entries cause one:
 *
 * <ul>
 *   <li>{@code pg_xact}: a status under a reusable ID. An abort can be ahead
 *       (RecordTransactionAbort), while a commit waits for its WAL (SlruPhysicalWritePage). Replay
 *       of a PREPARE would leave the abort, and ProcessTwoPhaseBuffer would obey it. Any other
 *       transaction that was running at the fork is aborted on the successor too.
 *   <li>{@code pg_multixact/offsets}: an entry beyond the next multixact's (RecordNewMultiXact),
 *       because the following entry gives a multixact's length.
 *   <li>{@code pg_commit_ts}: a time under a reusable ID (RecordTransactionCommit). Any other
 *       belongs to a transaction that never commits, and so has no visible row.
 * </ul>
 *
 * <p>The other directories need no check here:
 *
 * <ul>
 *   <li>{@code pg_multixact/members} is found only through the offsets, and replay writes both
 *       together.
 *   <li>In {@code pg_subtrans}, a start zeroes the pages of all running transactions
 *       (StartupSUBTRANS).
 *   <li>{@code pg_twophase} and {@code global/pg_control} are written after their WAL is flushed.
 *   <li>In {@code pg_logical}, the progress of applied transactions waits for their WAL
 *       (CheckPointReplicationOrigin). The mappings of a catalog's rewrite come with a new
 *       relation's file, which causes a rewind. Snapshots describe only flushed WAL.
 *   <li>The slots in {@code pg_replslot} have no WAL. pg_rewind removes them, or else the agent
 *       manages them.
 *   <li>In {@code pg_wal}, any byte after the fork causes a rewind.
 *   <li>No start after a crash uses the contents of {@code pg_dynshmem}, {@code pg_notify}, {@code
 *       pg_serial}, {@code pg_snapshots}, {@code pg_stat} or {@code pg_stat_tmp}.
 * </ul>
 */
final class StrayStatuses implements Consumer<WalRecord> {
  /** SLRU_PAGES_PER_SEGMENT. */
  private static final int PAGES_PER_FILE = 32;

  private static final long IDS = 1L << 32;

  // The sizes of the entries in clog.c and commit_ts.c
  private static final int STATUS_BITS = 2;
  private static final int TIMESTAMP_BITS = 80;

  private final Path data;
  private final int blockSize;
  private final int offsetBits;
  private long nextXid;
  private long nextMultixact;

  /**
   * @param version the major version of the data
   */
  StrayStatuses(Path data, ControlFile control, int version) {
    this.data = data;
    blockSize = control.blockSize();
    offsetBits = version <= 18 ? Integer.SIZE : Long.SIZE;
    nextXid = control.counters().nextXid();
    nextMultixact = control.counters().nextMultixact();
  }

  @Override
  public void accept(WalRecord record) {
    nextXid = later(nextXid, record.nextXid());
    nextMultixact = later(nextMultixact, record.nextMultixact());
  }

  private static long later(long id, OptionalLong other) {
    return other.isPresent() && (int) (other.getAsLong() - id) > 0 ? other.getAsLong() : id;
  }

  /** Returns no more than the first transaction ID that a successor has assigned. */
  long nextXid() {
    return nextXid;
  }

  /** Describes an entry that the records so far do not explain; empty if there is none. */
  Optional<String> find() throws IOException {
    if (hasEntryFrom("pg_xact", STATUS_BITS, nextXid)) {
      return Optional.of("pg_xact has the status of a transaction that the WAL lacks");
    } else if (hasEntryFrom("pg_commit_ts", TIMESTAMP_BITS, nextXid)) {
      return Optional.of("pg_commit_ts has the time of a commit that the WAL lacks");
    }
    // The entry of the next multixact is where the last one ends. Members count only by offsets.
    return hasEntryFrom("pg_multixact/offsets", offsetBits, Math.max(1, nextMultixact) + 1)
        ? Optional.of("pg_multixact has a multixact that the WAL lacks")
        : Optional.empty();
  }

  /** The files end before the IDs in use begin again, because PostgreSQL keeps a gap there. */
  private boolean hasEntryFrom(String directory, int bits, long first) throws IOException {
    long perPage = (long) blockSize * Byte.SIZE / bits;
    long perFile = perPage * PAGES_PER_FILE;
    for (long next = first; next < first + IDS / 2; ) {
      long id = next % IDS;
      byte[] file;
      try {
        file = Files.readAllBytes(data.resolve(directory).resolve("%04X".formatted(id / perFile)));
      } catch (NoSuchFileException e) {
        return false;
      }
      long from = id % perFile / perPage * blockSize * Byte.SIZE + id % perPage * bits;
      if (BitSet.valueOf(file).length() > from) {
        return true;
      }
      next += Math.min(perFile - id % perFile, IDS - id);
    }
    return false;
  }
}
