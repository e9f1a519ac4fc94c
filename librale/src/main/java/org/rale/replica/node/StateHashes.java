package org.rale.replica.node;

import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;
import org.rale.dstore.DStore;

/**
 * Compares this node's table with the leader's at equal indexes (S-19). Applying is deterministic,
 * so a difference means that memory, disk or code is broken on one of the two.
 */
public final class StateHashes {
  /** Nodes compare their hashes at each multiple of this index. */
  static final long EVERY = 1024;

  private static final int KEPT = 16;

  private final TreeMap<Long, Long> own = new TreeMap<>();
  private final TreeMap<Long, Long> leadersHashes = new TreeMap<>();
  private boolean differs;
  private Point beforeBatch = new Point(0, 0);

  /** The hash of the table at an index. */
  public record Point(long index, long hash) {}

  /** Takes note of the table before entries are applied, which may take several turns. */
  public void beforeBatch(DStore store) {
    beforeBatch = latest(store);
  }

  /** Returns the latest hash that is known without waiting for the end of a long deletion. */
  public Point latest(DStore store) {
    return store.isUnfinished() ? beforeBatch : new Point(store.appliedIndex(), store.stateHash());
  }

  public boolean differs() {
    return differs;
  }

  public static boolean isDue(long index) {
    return index % EVERY == 0;
  }

  /**
   * Takes note of this node's own hash. Returns true if it shows a difference for the first time.
   */
  public boolean own(long index, long hash) {
    put(own, index, hash);
    return compare(index, leadersHashes.get(index), hash);
  }

  /** Takes note of the leader's hash, and returns the same as {@link #own}. */
  public boolean fromLeader(long index, long hash) {
    put(leadersHashes, index, hash);
    return compare(index, own.get(index), hash);
  }

  private boolean compare(long index, @org.jspecify.annotations.Nullable Long expected, long hash) {
    if (expected == null || expected == hash || index == 0) {
      return false;
    }
    boolean first = !differs;
    differs = true;
    return first;
  }

  private static void put(Map<Long, Long> map, long index, long hash) {
    map.put(index, hash);
    Iterator<Map.Entry<Long, Long>> oldest = map.entrySet().iterator();
    while (map.size() > KEPT) {
      oldest.next();
      oldest.remove();
    }
  }
}
