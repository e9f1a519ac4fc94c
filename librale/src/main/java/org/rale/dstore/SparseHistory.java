package org.rale.dstore;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A bounded selection of the rows that were overwritten or deleted, however long ago. With it,
 * {@link OldChanges} serves watchers of quiet keys after busy keys have overflowed the {@link
 * History}, and after a start from a snapshot.
 *
 * <p>Every deletion is either here or covered by a {@link PastEntry.Gap}. {@link Thinning} decides
 * what is kept.
 *
 * <p>It is not part of the replicated state or of the state hash, but an image may carry it.
 */
final class SparseHistory {
  /** A value is kept only if this many of its size fit into the limit. */
  private static final int LARGEST_VALUES = 16;

  /** A branch counts as crowded until rows of this many times the limit have been replaced. */
  private static final int CROWDED_FOR = 16;

  /** In no order, except that the versions of each key are in the order of their revisions. */
  private List<PastEntry> entries = new ArrayList<>();

  /** See {@link Thinning.Result#crowded}. */
  private final PrefixCache crowded = new PrefixCache();

  /** For how many more bytes of replaced rows {@link #crowded} counts. */
  private long crowdedBytesLeft;

  private long maxBytes;
  private long newBytes;

  SparseHistory(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Sets {@link HistoryLimits#sparseBytes}, which takes effect with the next change. */
  void limitTo(long newMaxBytes) {
    maxBytes = newMaxBytes;
  }

  /** Notes that a row was overwritten or deleted at the revision. */
  void replaced(Row old, long revision, boolean deleted) {
    crowdedBytesLeft -= PastEntry.Version.bytesOf(old);
    // The next thinning would drop it anyway. Under a write flood, that work takes a tenth of the
    // node's time.
    if (deleted || crowdedBytesLeft < 0 || !crowded.covers(old.key())) {
      PastEntry.Version version = new PastEntry.Version(old, revision, deleted, true);
      add(old.value().length > maxBytes / LARGEST_VALUES ? version.withoutValue() : version);
    }
  }

  /** Notes that nothing is known of the changes up to this revision. */
  void beginAt(long revision) {
    add(new PastEntry.Gap(KeyRange.ALL, 0, revision));
  }

  /** Adds an entry. Those of one key must come in the order of their revisions. */
  void add(PastEntry entry) {
    entries.add(entry);
    newBytes += entry.bytes();
    // Thinning looks at every entry, so it waits until there are as many new ones as old ones.
    if (newBytes > maxBytes) {
      if (crowdedBytesLeft < 0) {
        crowded.clear();
        crowdedBytesLeft = CROWDED_FOR * maxBytes;
      }
      Thinning.Result thinned = Thinning.of(entries, crowded.prefixes(), maxBytes);
      entries = thinned.kept();
      thinned.crowded().forEach(crowded::add);
      newBytes = 0;
    }
  }

  /** Drops the entries about changes before the revision, which nobody may ask for any longer. */
  void compact(long revision) {
    entries.removeIf(entry -> entry.until() < revision);
  }

  /** Returns the entries, as a view that is valid until the next change. */
  List<PastEntry> entries() {
    return Collections.unmodifiableList(entries);
  }
}
