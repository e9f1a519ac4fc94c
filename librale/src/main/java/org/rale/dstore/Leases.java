package org.rale.dstore;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * The leases and the keys that are attached to them, part of the replicated state like the table
 * (S-14).
 *
 * <p>A key is attached to one lease at most, which its row names. Expiry times are not kept here,
 * because the state machine has no clock: a command ends a lease.
 */
final class Leases {
  /** Ids below this one were log indexes, in clusters that began before format 4. */
  private static final long FIRST_RANDOM_ID = 1L << 44;

  /**
   * The range of the first skip. It is half of the integers that a double holds exactly, because jq
   * and JavaScript read JSON numbers as doubles. The other half is for two million later skips.
   */
  private static final long FIRST_SKIP = 1L << 52;

  private static final long LATER_SKIP = 1L << 32;

  private final TreeMap<Long, Lease> byId = new TreeMap<>();
  private long epoch;
  private long digest;
  private long liveBytes;
  private int reserved;

  /** The leases that end with their keys, and have lost the last one during the latest command. */
  private final List<Long> emptied = new ArrayList<>();

  /** Those of them that have ended. */
  private List<Long> endedEmpty = List.of();

  /** The last id that was granted or skipped; 0 while ids are log indexes. */
  private long lastId;

  int size() {
    return byId.size();
  }

  /** Returns the number of leases of the kind {@link LeaseKind#RESERVED}. */
  int reserved() {
    return reserved;
  }

  /** Whether a further lease of this kind is within its limit. */
  boolean hasRoom(LeaseKind kind) {
    return kind == LeaseKind.RESERVED
        ? reserved < StoreLimits.MAX_RESERVED_LEASES
        : size() - reserved < StoreLimits.MAX_LEASES;
  }

  @Nullable Lease get(long id) {
    return byId.get(id);
  }

  /** Returns all leases, sorted by id. */
  List<Lease> all() {
    return new ArrayList<>(byId.values());
  }

  long digest() {
    return digest;
  }

  long liveBytes() {
    return liveBytes;
  }

  long lastId() {
    return lastId;
  }

  /** For loading. */
  void restoreLastId(long id) {
    lastId = id;
  }

  /** See {@link StoreCommand.SkipLeaseIds}. */
  void skipIds(long random) {
    lastId = lastId == 0 ? FIRST_RANDOM_ID + random % FIRST_SKIP : lastId + random % LATER_SKIP;
  }

  /** Takes the id for the lease that is granted at this log index. */
  long takeId(long index) {
    return lastId == 0 ? index : ++lastId;
  }

  /** Adds a lease, whose id must be higher than all before. */
  void grant(long id, long ttlMs, LeaseKind kind) {
    Lease lease = new Lease(epoch, id, ttlMs, kind);
    if (byId.put(id, lease) != null) {
      throw new IllegalStateException("lease " + id + " is granted twice");
    }
    addToTotals(lease);
  }

  /** Removes a lease. The caller deletes its keys. */
  void end(Lease lease) {
    byId.remove(lease.id());
    subtractFromTotals(lease);
  }

  /**
   * Moves the key from one lease to another. Both must exist; 0 stands for none.
   *
   * @param key the row's array, so that the key is in memory only once
   */
  void move(byte[] key, long from, long to) {
    if (from == to) {
      return;
    }
    if (from != 0) {
      Lease lease = writable(from);
      subtractFromTotals(lease);
      lease.remove(Bytes.wrap(key));
      addToTotals(lease);
      if (lease.kind() == LeaseKind.ENDS_WITH_KEYS && lease.keys().isEmpty()) {
        emptied.add(from);
      }
    }
    if (to != 0) {
      Lease lease = writable(to);
      subtractFromTotals(lease);
      lease.add(Bytes.wrap(key));
      addToTotals(lease);
    }
  }

  /**
   * Ends the leases that end with their keys and have lost them. Call this only after the last
   * change of a command, because a later step may attach another key.
   */
  void endEmptied() {
    if (emptied.isEmpty()) {
      return;
    }
    List<Long> ended = new ArrayList<>();
    for (long id : emptied) {
      Lease lease = byId.get(id);
      if (lease != null && lease.keys().isEmpty()) {
        end(lease);
        ended.add(id);
      }
    }
    emptied.clear();
    endedEmpty = List.copyOf(ended);
  }

  /** Returns the ids of the leases that {@link #endEmptied} has ended, and forgets them. */
  List<Long> takeEndedEmpty() {
    List<Long> ended = endedEmpty;
    endedEmpty = List.of();
    return ended;
  }

  /** Returns all leases, sorted by id. They are never modified again: later changes copy them. */
  Lease[] freeze() {
    epoch++;
    return byId.values().toArray(new Lease[0]);
  }

  private Lease writable(long id) {
    Lease lease = byId.get(id);
    if (lease == null) {
      throw new IllegalStateException("there is no lease " + id);
    }
    if (lease.epoch() != epoch) {
      lease = lease.copy(epoch);
      byId.put(id, lease);
    }
    return lease;
  }

  private void addToTotals(Lease lease) {
    digest += lease.digest();
    liveBytes += lease.liveBytes();
    reserved += lease.kind() == LeaseKind.RESERVED ? 1 : 0;
  }

  private void subtractFromTotals(Lease lease) {
    digest -= lease.digest();
    liveBytes -= lease.liveBytes();
    reserved -= lease.kind() == LeaseKind.RESERVED ? 1 : 0;
  }
}
