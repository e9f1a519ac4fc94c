package org.rale.pg.server.rejoin;

import java.io.IOException;
import java.util.Optional;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Host;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;

/**
 * Finds out whether the recovery from a crash would get one of the {@link CopiedDatabases} wrong
 * (P-16). A primary ends each copy with a checkpoint, so that it never replays it. A standby makes
 * its restartpoint minutes later, and until then a crash has it copy the files again.
 */
public final class RepeatedReplay {
  private RepeatedReplay() {}

  /** Describes the harm that the next recovery of the stopped server would do, if any. */
  public static Optional<String> findHarm(Host host, ControlFile control) throws IOException {
    DataDirectory data = host.data();
    // A primary's first checkpoint clears the minimum recovery point.
    if (control.minRecoveryPoint() == 0
        || control.state() == ControlFile.State.SHUT_DOWN
        || control.state() == ControlFile.State.SHUT_DOWN_IN_RECOVERY
        || data.isFreshCopy(control)) {
      return Optional.empty();
    }
    WalDirectory wal = new WalDirectory(data.file("pg_wal"));
    long redo = control.counters().redo();
    WalReader reader = new WalReader(wal, control, wal.timeline(control), redo);
    CopiedDatabases copies = new CopiedDatabases();
    try {
      if (data.wasWritten(control)) {
        reader.readToEnd(() -> false, copies);
      } else {
        // A standby's files have nothing of the WAL beyond that point.
        reader.advance(control.minRecoveryPoint() - redo, copies);
      }
    } catch (IOException e) {
      // Recovery may get that segment elsewhere, so it must not keep the server from starting.
      host.log().warn("could not read all WAL since the last restartpoint: " + e.getMessage());
    }
    return copies.isEmpty()
        ? Optional.empty()
        : copies.miscopiedAmong(RelationFiles.of(data).databases()).stream()
            .min(Long::compare)
            .map(
                oid ->
                    "recovery would copy the database with OID %s again, from files that have changed since"
                        .formatted(oid));
  }
}
