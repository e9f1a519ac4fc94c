package org.rale.dstore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.PastEntry.Gap;
import org.rale.dstore.PastEntry.Version;

/**
 * Works out the changes of a range of keys after a revision that the {@link History} does not
 * reach, from the table and the {@link SparseHistory}.
 *
 * <p>The result is complete, or there is none (S-12). A forgotten version can't go unnoticed. If it
 * was deleted, a gap covers it. If it was overwritten, its successor has a version above 1 and no
 * predecessor, or is forgotten too; the last of such a series was deleted or is still in use.
 *
 * <p>Besides its recent changes, a node keeps 1 MiB of older ones, shared fairly among key prefixes
 * and preserved across restarts. A watch of rarely changed keys can therefore resume from any
 * revision, unless:
 *
 * <ul>
 *   <li>the revision precedes a COMPACT, a restore, or a snapshot taken while a member ran release
 *       0.2 or earlier;
 *   <li>the keys have exceeded their share, or a replaced value over 64 KiB is needed;
 *   <li>they lie among thousands of busy keys with random or numbered names;
 *   <li>the prefix has over 100,000 keys, or over 10,000 changed ones.
 * </ul>
 */
final class OldChanges {
  /** The end of a version that is still in use. */
  private static final long NEVER = Long.MAX_VALUE;

  /**
   * A range in which more keys than this have changed is not quiet. Each answer would have to sort
   * them all again, which holds up the node (S-16).
   */
  private static final int MOST_CHANGED_KEYS = 10_000;

  private static final Comparator<Version> BY_KEY_AND_REVISION =
      Comparator.comparing(Version::key, Arrays::compareUnsigned)
          .thenComparingLong(version -> version.row().revision());

  private final Table table;
  private final KeyRange range;
  private final long after;
  private final boolean previous;

  /**
   * @param after only later changes are wanted; below the history's floor
   * @param previous whether the changes must come with what the keys had before
   */
  OldChanges(Table table, KeyRange range, long after, boolean previous) {
    this.table = table;
    this.range = range;
    this.after = after;
    this.previous = previous;
  }

  /**
   * Returns the first changes, with the limits of {@link History#after}. Those of one revision are
   * sorted by key.
   *
   * @return null if some may be forgotten, or if the range has more than {@link
   *     StoreLimits#MAX_READ_ROWS} keys (S-16)
   */
  @Nullable Changes find(long applied, long mostBytes, int maxScanned) {
    if (table.count(range) > StoreLimits.MAX_READ_ROWS) {
      return null;
    }
    List<Row> present = table.list(range, StoreLimits.MAX_READ_ROWS);
    List<KeyChange> all = upTo(applied, present);
    if (all != null) {
      return firstOf(all, mostBytes, applied, /* complete= */ true);
    }
    // The keys may have become busy only lately. Then the history has the rest.
    long floor = table.history.floor();
    List<Row> known = new ArrayList<>(present);
    known.addAll(table.history.replacedSinceFloor(range));
    List<KeyChange> older = upTo(floor, known);
    if (older == null) {
      return null;
    }
    return older.isEmpty()
        ? table.history.after(floor, range, applied, mostBytes, maxScanned, previous)
        : firstOf(older, mostBytes, floor, /* complete= */ false);
  }

  /**
   * Returns all changes up to a revision, in order; null if some may be forgotten, or if they are
   * too many.
   *
   * @param rows all rows that the range had at that revision, and any number of later ones
   */
  private @Nullable List<KeyChange> upTo(long last, List<Row> rows) {
    List<Version> versions = new ArrayList<>();
    boolean neverDeleted = false;
    for (Row row : rows) {
      if (row.revision() <= last) {
        neverDeleted = range.isSingle() && row.createdRevision() <= after;
        if (row.revision() > after) {
          versions.add(new Version(row, NEVER, false, true));
        }
      }
    }
    if (versions.size() > MOST_CHANGED_KEYS) {
      return null;
    }
    for (PastEntry entry : table.sparseHistory.entries()) {
      if (entry.until() <= after) {
        continue;
      }
      switch (entry) {
        case Gap gap -> {
          if (!neverDeleted && gap.since() <= last && gap.range().overlaps(range)) {
            return null;
          }
        }
        case Version version -> {
          if (version.until() <= last && range.contains(version.key())) {
            versions.add(version);
          }
        }
      }
    }
    versions.sort(BY_KEY_AND_REVISION);
    return changesOf(versions);
  }

  private @Nullable List<KeyChange> changesOf(List<Version> versions) {
    List<KeyChange> changes = new ArrayList<>();
    Version before = null;
    for (Version version : versions) {
      Row row = version.row();
      Bytes key = Bytes.wrap(row.key());
      if (!version.hasValue() && (previous || row.revision() > after)) {
        return null;
      }
      if (row.revision() > after) {
        Row replaced = before != null && precedes(before, row) ? before.row() : null;
        if (replaced == null && needsPredecessor(row)) {
          return null;
        }
        Item old = previous && replaced != null ? replaced.item() : null;
        changes.add(new KeyChange(key, row.revision(), row.item(), old));
      }
      if (version.deleted()) {
        changes.add(new KeyChange(key, version.until(), null, previous ? row.item() : null));
      }
      before = version;
    }
    changes.sort(Comparator.comparingLong(KeyChange::revision));
    return changes;
  }

  private static boolean precedes(Version version, Row row) {
    return version.until() == row.revision() && Arrays.equals(version.key(), row.key());
  }

  /** Whether the watcher may have missed the row that this one replaced, or has asked for it. */
  private boolean needsPredecessor(Row row) {
    // A key changes at most once in a revision.
    long replacedAtMost = row.version() == 2 ? row.createdRevision() : row.revision() - 1;
    return row.version() > 1 && (previous || replacedAtMost > after);
  }

  /**
   * Cuts the changes between two revisions, where they have reached the size.
   *
   * @param last the revision up to which the list has all changes
   * @param complete whether that is the applied index
   */
  private static Changes firstOf(
      List<KeyChange> changes, long mostBytes, long last, boolean complete) {
    long taken = 0;
    for (int i = 0; i < changes.size(); i++) {
      KeyChange change = changes.get(i);
      if (i > 0 && taken >= mostBytes && change.revision() != changes.get(i - 1).revision()) {
        return new Changes(changes.subList(0, i), change.revision() - 1, false);
      }
      taken += History.CHANGE_BYTES + change.key().length();
      taken += valueBytes(change.item()) + valueBytes(change.previous());
    }
    return new Changes(changes, last, complete);
  }

  private static int valueBytes(@Nullable Item item) {
    return item == null ? 0 : item.value().length();
  }
}
