package org.rale.dstore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rale.dstore.PastEntry.Gap;
import org.rale.dstore.PastEntry.Version;

/**
 * Cuts the {@link SparseHistory} down to its limit, at the expense of the busiest keys.
 *
 * <p>The keys are seen as a tree that branches wherever they differ in a byte. Each branching
 * divides its room fairly: small branches keep everything, and the large ones get equal shares of
 * the rest. So no number of changes under {@code /jobs/} displaces one under {@code /service/}. A
 * single key keeps its newest versions, and a branch that is crowded, or whose share is too small
 * to divide, becomes one gap.
 *
 * <p>Branches are split as in a radix sort, and only as far as needed. That is several times faster
 * than sorting the entries by comparison.
 */
final class Thinning {
  /** A branch is crowded if this many of its parts exceed their share, and the share is tiny. */
  private static final int CROWD = 8;

  /** A tiny share is this fraction of all room: with the default, that of a few rows. */
  private static final int TINY_SHARES = 512;

  /**
   * @param kept a new list of at most the limit, or with a single gap
   * @param crowded the prefixes of the branches whose keys are too many and too busy for any of
   *     them to keep its past
   */
  record Result(List<PastEntry> kept, List<byte[]> crowded) {}

  private final List<PastEntry> entries;
  private final long tinyShare;

  /** The keys of the entries, followed by the prefixes of the branches that are not recorded. */
  private final byte[][] keys;

  private final int[] sizes;

  /** For each entry, the position of the next one in its branch. */
  private final int[] next;

  /** While a branch is split: its parts by their byte plus 1, and at 0 the keys that end there. */
  private final Branch[] parts = new Branch[257];

  private final List<PastEntry> kept;
  private final List<byte[]> crowded = new ArrayList<>();

  /** The entries whose keys have a certain prefix, linked in their order. */
  private final class Branch {
    int first;
    int last;
    int count;
    long bytes;

    /** The part of {@link #bytes} that entries take. */
    long recordedBytes;

    /** The position of this branch in {@link #parts}. */
    int part;

    void add(int position) {
      if (count++ == 0) {
        first = position;
      } else {
        next[last] = position;
      }
      last = position;
      bytes += sizes[position];
      recordedBytes += position < entries.size() ? sizes[position] : 0;
    }

    List<PastEntry> addTo(List<PastEntry> list) {
      for (int i = 0, at = first; i < count; i++, at = next[at]) {
        if (at < entries.size()) {
          list.add(entries.get(at));
        }
      }
      return list;
    }
  }

  private Thinning(List<PastEntry> entries, int unrecorded, long maxBytes) {
    this.tinyShare = maxBytes / TINY_SHARES;
    this.entries = entries;
    kept = new ArrayList<>(entries.size());
    keys = new byte[entries.size() + unrecorded][];
    sizes = new int[keys.length];
    next = new int[keys.length];
  }

  /**
   * Thins the entries to {@code maxBytes}.
   *
   * @param entries the versions of each key must be in the order of their revisions, and stay so
   * @param unrecorded the prefixes of crowded branches whose versions were left out. They take
   *     their share nevertheless, or equally busy neighbors would never count as crowded
   */
  static Result of(List<PastEntry> entries, List<byte[]> unrecorded, long maxBytes) {
    Thinning thinning = new Thinning(entries, unrecorded.size(), maxBytes);
    thinning.thin(thinning.root(unrecorded), 0, maxBytes);
    return new Result(thinning.kept, thinning.crowded);
  }

  private Branch root(List<byte[]> unrecorded) {
    Branch root = new Branch();
    for (int i = 0; i < keys.length; i++) {
      boolean isEntry = i < entries.size();
      keys[i] = isEntry ? entries.get(i).key() : unrecorded.get(i - entries.size());
      sizes[i] = isEntry ? entries.get(i).bytes() : Integer.MAX_VALUE;
      root.add(i);
    }
    return root;
  }

  /**
   * Thins a branch, and returns the size of what it kept.
   *
   * @param common a number of leading bytes in which its keys don't differ
   */
  private long thin(Branch branch, int common, long room) {
    if (branch.bytes <= room) {
      branch.addTo(kept);
      return branch.bytes;
    }
    int depth = firstDifference(branch, common);
    if (depth == Integer.MAX_VALUE) {
      List<PastEntry> ofKey = branch.addTo(new ArrayList<>(branch.count));
      return ofKey.isEmpty() ? 0 : keepNewest(ofKey, room);
    }
    List<Branch> branches = split(branch, depth);
    long share = share(branches, room);
    if (share < tinyShare && countAbove(branches, share) >= CROWD) {
      crowded.add(Arrays.copyOf(keys[branch.first], depth));
    } else if (share > History.CHANGE_BYTES) {
      int keptBefore = kept.size();
      long used = 0;
      for (Branch each : branches) {
        used += thin(each, depth + 1, share);
      }
      if (used <= room) {
        return used;
      }
      // Even a branch that keeps nothing needs a gap, which may be larger than its share. Here
      // the total exceeds the room, so a single gap replaces all that the branches have kept.
      List<PastEntry> tooLarge = kept.subList(keptBefore, kept.size());
      List<PastEntry> rest = List.copyOf(tooLarge);
      tooLarge.clear();
      return drop(rest);
    }
    List<PastEntry> all = new ArrayList<>(branch.count);
    branches.forEach(each -> each.addTo(all));
    return drop(all);
  }

  private static int countAbove(List<Branch> branches, long share) {
    int count = 0;
    for (Branch each : branches) {
      // An unrecorded branch may have become quiet, so it is no evidence against its parent.
      count += each.recordedBytes > share ? 1 : 0;
    }
    return count;
  }

  /** Returns the first position at which keys differ; the largest int if they are all the same. */
  private int firstDifference(Branch branch, int common) {
    int depth = Integer.MAX_VALUE;
    for (int i = 0, at = branch.first; i < branch.count && depth > common; i++, at = next[at]) {
      int mismatch = Arrays.mismatch(keys[branch.first], keys[at]);
      depth = mismatch < 0 ? depth : Math.min(depth, mismatch);
    }
    return depth;
  }

  /** Distributes the entries by the byte at this depth. The branch is unusable afterwards. */
  private List<Branch> split(Branch branch, int depth) {
    List<Branch> branches = new ArrayList<>();

    for (int i = 0, at = branch.first; i < branch.count; i++, at = next[at]) {
      int part = depth < keys[at].length ? 1 + (keys[at][depth] & 0xff) : 0;
      if (parts[part] == null) {
        parts[part] = new Branch();
        parts[part].part = part;
        branches.add(parts[part]);
      }
      parts[part].add(at);
    }
    for (Branch each : branches) {
      parts[each.part] = null;
    }
    return branches;
  }

  /** Returns the largest size to which all branches can be cut so that they fit together. */
  private static long share(List<Branch> branches, long room) {
    long[] ascending = new long[branches.size()];
    Arrays.setAll(ascending, i -> branches.get(i).bytes);
    Arrays.sort(ascending);
    long left = room;
    int large = ascending.length;
    for (int i = 0; large > 1 && ascending[i] <= left / large; i++) {
      left -= ascending[i];
      large--;
    }
    return left / large;
  }

  /** Thins the entries of a single key. */
  private long keepNewest(List<PastEntry> ofKey, long room) {
    long gapBytes = History.CHANGE_BYTES + 2L * ofKey.getFirst().key().length + 1;
    long used = 0;
    int first = ofKey.size();
    while (first > 0 && ofKey.get(first - 1) instanceof Version whole) {
      // Even without its value, a version proves that nothing came between it and the next.
      Version version = gapBytes + used + whole.bytes() <= room ? whole : whole.withoutValue();
      if (gapBytes + used + version.bytes() > room) {
        break;
      }
      ofKey.set(--first, version);
      used += version.bytes();
      if (!version.hasValue()) {
        break; // No watcher can get past this version, so the older ones are of no use.
      }
    }
    used += drop(ofKey.subList(0, first));
    kept.addAll(ofKey.subList(first, ofKey.size()));
    return used;
  }

  /** Replaces entries by one gap, or by nothing if none is about a deletion. Returns its size. */
  private long drop(List<PastEntry> dropped) {
    Gap gap = null;
    for (PastEntry entry : dropped) {
      Gap remainder = entry.remainder();
      if (remainder != null) {
        gap = gap == null ? remainder : gap.merge(remainder);
      }
    }
    if (gap == null) {
      return 0;
    }
    kept.add(gap);
    return gap.bytes();
  }
}
