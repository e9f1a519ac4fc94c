package org.rale.pg.rejoin;

import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Host;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;

/**
 * Finds out whether the recovery from a crash would get one of the {@link CopiedDatabases} wrong
 * (P-16). A primary ends each copy with a checkpoint, so that it never replays it. A standby makes
 * its restartpoint minutes later, and until then a crash has it copy the files again.
 */
public final class RepeatedReplay {
  private RepeatedReplay() {}

  /**
   * Requests a clone if {@link #findHarm} finds any and none is requested yet. Returns the harm.
   */
  public static Optional<String> requestClone(Host host, ControlFile control) throws IOException {
    if (host.data().has(Sibling.REINIT)) {
      return Optional.empty();
    }
    Optional<String> harm = findHarm(host, control);
    if (harm.isPresent()) {
      new ReinitRequest(host.settings()).submitForFileCopy();
      host.log().warn("this server must be cloned, because " + harm.get());
    }
    return harm;
  }

  /**
   * Describes the harm that a recovery from this control file does, if any. The postmaster may have
   * begun that recovery already.
   */
  static Optional<String> findHarm(Host host, ControlFile control) throws IOException {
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
    // A recovery removes a directory for a moment before it copies it, so one look could miss it.
    Set<Long> databases = new HashSet<>(RelationFiles.databaseDirectories(data));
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
    databases.addAll(RelationFiles.databaseDirectories(data));
    return copies.miscopiedAmong(databases).stream()
        .min(Long::compare)
        .map(oid ->
            "recovery copies the database with OID %s again, from files that have changed since"
                .formatted(oid));
  }
}
