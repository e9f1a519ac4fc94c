package org.rale.pg.host;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Sibling;

/**
 * Finds out whether pg_resetwal has run since an agent last saw the server answer (P-25). The
 * control file shows that only until the next start, which may be by hand, so two other traces
 * count:
 *
 * <ul>
 *   <li>The new WAL begins with a record that has no predecessor. So does that of initdb, of
 *       pg_upgrade and of an adopted reset, but those precede the checkpoint in {@link #NOTE}.
 *   <li>Checkpoints remove that record in the end. But pg_resetwal also deletes the status file of
 *       each segment, and so one of two files that the agent keeps in archive_status. A backup, a
 *       rewind or a cleanup treats both alike.
 * </ul>
 *
 * <p>All these files describe the data, so they lie among them, and go with a snapshot or a move.
 */
public final class ResetTrace {
  /** Has a checkpoint that no new reset precedes, and says whether an old one still counts. */
  private static final String NOTE = "rale-pg.wal";

  /** No segment has this name, so PostgreSQL never looks at its status. */
  private static final String BAIT = "pg_wal/archive_status/000000000000000000000000.done";

  private static final String WITNESS =
      "pg_wal/archive_status/000000000000000000000000.rale-pg.done";

  private static final String FOUND = " reset=found\n";
  private static final String ACCEPTED = " reset=accepted\n";

  // XLogLongPageHeaderData, and the XLogRecord that follows it
  private static final int PAGE_ADDRESS = 8;
  private static final int PAGE_REMAINDER = 16;
  private static final int RECORD_LENGTH = 40;
  private static final int RECORD_PREVIOUS = 48;
  private static final int HEADERS = 56;

  private final DataDirectory data;

  ResetTrace(DataDirectory data) {
    this.data = data;
  }

  /** Returns whether the data of a stopped server were reset. It may read from every segment. */
  public boolean isFound(ControlFile control) throws IOException {
    if (isRecorded() || (data.wasWritten(control) && isBaitTaken())) {
      return true;
    }
    OptionalLong noted = notedRedo(control);
    if (noted.isPresent()) {
      return beginsAfter(noted.getAsLong(), control);
    }
    // An earlier release has left no note. Neither initdb nor pg_upgrade leaves this wal_level.
    return control.minimalWal()
        && Roster.parse(Disk.read(data.beside(Sibling.SERVERS))).system().equals(control.system())
        && beginsAfter(control.checkpoint() - control.segmentSize(), control);
  }

  /** Makes a finding outlast its traces. */
  public void record(ControlFile control) throws IOException {
    Disk.replace(data.file(NOTE), describe(control) + FOUND);
  }

  public boolean isRecorded() {
    return Disk.read(data.file(NOTE)).endsWith(FOUND);
  }

  /** Prepares the data of a running server, so that a later reset shows. */
  public void arm(ControlFile control) throws IOException {
    if (isRecorded()) {
      return;
    }
    if (notedRedo(control).isEmpty()) {
      Disk.replace(data.file(NOTE), describe(control) + "\n");
    }
    // In the other order, a crash would leave what a reset leaves.
    for (String name : List.of(BAIT, WITNESS)) {
      if (Files.notExists(data.file(name))) {
        Disk.mark(data.file(name));
      }
    }
  }

  /**
   * Ends a finding, if there is one, so that only a reset after the last {@link #record} counts.
   */
  void accept() throws IOException {
    if (isRecorded()) {
      Disk.mark(data.file(BAIT));
      Disk.replace(data.file(NOTE), Disk.read(data.file(NOTE)).replace(FOUND, ACCEPTED));
    }
  }

  /** Returns whether these data stem from a reset that the others have had no part in. */
  public boolean isResetSince(ResetTrace other) {
    String note = Disk.read(data.file(NOTE));
    return note.endsWith(ACCEPTED) && !note.equals(Disk.read(other.data.file(NOTE)));
  }

  /** A copy of a running primary may have the witness without the bait. */
  void markCopied() throws IOException {
    Disk.unmark(data.file(WITNESS));
  }

  /** Removes all these files. */
  public void forget() throws IOException {
    Disk.unmark(data.file(WITNESS));
    Disk.unmark(data.file(BAIT));
    Disk.unmark(data.file(NOTE));
  }

  private static String describe(ControlFile control) {
    return "version=1 system=" + control.system() + " redo=" + control.counters().redo();
  }

  private boolean isBaitTaken() {
    return Files.exists(data.file(WITNESS)) && Files.notExists(data.file(BAIT));
  }

  private OptionalLong notedRedo(ControlFile control) {
    Map<String, String> fields = Text.fields(Disk.read(data.file(NOTE)).strip());
    long redo = Text.number(fields.getOrDefault("redo", ""));
    return "1".equals(fields.get("version"))
            && control.system().equals(fields.get("system"))
            && redo > 0
        ? OptionalLong.of(redo)
        : OptionalLong.empty();
  }

  /**
   * Returns whether a segment between an LSN and the last checkpoint continues no earlier WAL. One
   * outside this server's history does not count: the archive may have brought another's reset.
   */
  private boolean beginsAfter(long lsn, ControlFile control) throws IOException {
    WalDirectory wal = new WalDirectory(data.file("pg_wal"));
    Segments own =
        new Segments(wal.endingAt(control.timeline(), control.checkpoint()), control.segmentSize());
    for (String name : wal.names()) {
      if (WalDirectory.isSegment(name)) {
        long start = own.startOf(name);
        if (start > lsn
            && start < control.checkpoint()
            && own.includes(name)
            && lacksPredecessor(wal.file(name), start)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean lacksPredecessor(Path segment, long start) throws IOException {
    try (InputStream in = Files.newInputStream(segment)) {
      ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(HEADERS)).order(ByteOrder.nativeOrder());
      return bytes.limit() == HEADERS
          && bytes.getLong(PAGE_ADDRESS) == start
          && bytes.getInt(PAGE_REMAINDER) == 0
          && bytes.getInt(RECORD_LENGTH) != 0
          && bytes.getLong(RECORD_PREVIOUS) == 0;
    } catch (NoSuchFileException e) {
      // During maintenance, a server that was started by hand may have just removed it.
      return false;
    }
  }
}
