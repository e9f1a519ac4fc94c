package org.rale.pg.rejoin;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.rale.pg.host.WalRecord;

/**
 * Finds the databases that replay would get wrong if it began on files that are ahead of it, as
 * those of a rewind or a base backup are (P-16).
 *
 * <p>ALTER DATABASE SET TABLESPACE and the strategy FILE_COPY log only that a directory was copied,
 * and replay copies the local one. That gives the same database only if no later record changes the
 * original.
 *
 * <p>A move always counts as wrong. A copy counts as wrong if a later record changes more than hint
 * bits in the template, or if the template is gone. A database that has been dropped again does not
 * count. The files can be ahead in these cases:
 *
 * <ul>
 *   <li>After a rewind. {@link NewDatabases} reads the primary's WAL since the fork, before and
 *       after pg_rewind. The server is cloned if a database would be wrong, or if that WAL is
 *       needed and gone. A copy before the fork needs no check, because it ends with a checkpoint,
 *       before which pg_rewind does not go back.
 *   <li>After pg_basebackup. The WAL in the copy is read, and the clone is repeated if need be.
 *   <li>After the crash of a standby, of one of its processes, or of a primary before its first
 *       checkpoint. {@link RepeatedReplay} reads the local WAL since the last restartpoint, and the
 *       agent requests a clone.
 * </ul>
 */
final class CopiedDatabases implements Consumer<WalRecord> {
  private final Set<Long> created = new HashSet<>();
  private final Set<Long> miscopied = new HashSet<>();

  /** The copies of each database that has not changed since they were made. */
  private final Map<Long, Set<Long>> copies = new HashMap<>();

  @Override
  public void accept(WalRecord record) {
    if (!copies.isEmpty()) {
      record.forEachChangedDatabase(this::noteChange);
    }
    record.createdDatabase().ifPresent(database -> noteCreation(database, record.copiedDatabase()));
  }

  private void noteCreation(long database, OptionalLong original) {
    if (original.equals(OptionalLong.of(database))) {
      // A move removes the original before it logs that.
      miscopied.add(database);
    } else {
      created.add(database);
      original.ifPresent(key -> copies.computeIfAbsent(key, _ -> new HashSet<>()).add(database));
    }
  }

  private void noteChange(long database) {
    Set<Long> affected = copies.remove(database);
    if (affected != null) {
      miscopied.addAll(affected);
    }
  }

  /** Returns whether the records have copied no files. */
  boolean isEmpty() {
    return copies.isEmpty() && miscopied.isEmpty();
  }

  /** Returns whether the records have created a database with this OID, other than by a move. */
  boolean isCreated(long database) {
    return created.contains(database);
  }

  /**
   * Returns the wrong copies among the databases that exist. A dropped one does no harm, since any
   * copy of its files counts as wrong too.
   */
  Set<Long> miscopiedAmong(Set<Long> existing) {
    Set<Long> wrong = new HashSet<>(miscopied);
    // DROP DATABASE also removes the files before it logs that.
    copies.forEach((original, ofOriginal) -> {
      if (!existing.contains(original)) {
        wrong.addAll(ofOriginal);
      }
    });
    wrong.retainAll(existing);
    return wrong;
  }
}
