package org.rale.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.NaiveStore;
import org.rale.dstore.Origin;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.raft.Payload;

/**
 * A simple model that applies the committed entries, and gives the expected table at each index.
 */
final class ReferenceModel {
  private record Change(long high, long low, long sequence) {}

  private final Coverage coverage;
  private final LeaseSafety leases;
  private final NaiveStore model = new NaiveStore();
  private final Map<Bytes, TreeMap<Long, Item>> versions = new HashMap<>();
  private final Map<Long, Outcome> outcomes = new HashMap<>();
  private final Map<Long, Long> revisions = new HashMap<>();
  private final Map<Change, Long> applied = new HashMap<>();

  /** The index at which each value was first put. */
  private final Map<Bytes, Long> puts = new HashMap<>();

  /** Marks a deleted key. */
  private static final Item GONE = new Item(Bytes.EMPTY, 0, 0, 0);

  private long compacted;

  /** The last entry that an earlier release has written. */
  private long inherited;

  ReferenceModel(Coverage coverage, LeaseSafety leases) {
    this.coverage = coverage;
    this.leases = leases;
  }

  /** The entries up to this index may have any format. */
  void inherit(long index) {
    inherited = index;
  }

  /** The next entry that was applied anywhere. */
  void apply(Entry entry) {
    if (!(entry.payload() instanceof Payload.Command bytes)) {
      model.skip(entry.index());
      revisions.put(entry.index(), model.revision());
      return;
    }
    StoreCommand command = decode(bytes.bytes());
    if (!hasLargeLimits()
        && entry.index() > inherited
        && !(command instanceof StoreCommand.Advance)
        && !(command instanceof StoreCommand.AllowLeaseKinds)) {
      throw new SimFailure("entry " + entry.index() + " is applied to a table in an older format");
    }
    Origin origin = command.origin();
    if (origin.isPresent()
        && applied.putIfAbsent(
                new Change(origin.clientHigh(), origin.clientLow(), origin.sequence()),
                entry.index())
            != null) {
      coverage.saw(CoveragePoint.APPLIED_ONCE);
    }
    if (command instanceof StoreCommand.Put put) {
      puts.putIfAbsent(put.value(), entry.index());
    }
    List<Long> before = model.leases();
    Outcome outcome = model.apply(entry.index(), command);
    if (!(outcome instanceof Outcome.LeaseEnded) && model.leases().size() < before.size()) {
      coverage.saw(CoveragePoint.LEASE_EMPTIED);
      before.stream().filter(lease -> !model.leases().contains(lease)).forEach(leases::revoking);
    }
    outcomes.put(entry.index(), outcome);
    revisions.put(entry.index(), model.revision());
    if (command instanceof StoreCommand.Compact compact && outcome instanceof Outcome.Compacted) {
      compacted = Math.max(compacted, compact.revision());
    }
    leases.applied(command, outcome);
    for (Bytes key : model.changed()) {
      Item item = model.get(key);
      versions
          .computeIfAbsent(key, each -> new TreeMap<>())
          .put(entry.index(), item == null ? GONE : item);
    }
  }

  private static StoreCommand decode(Bytes bytes) {
    try {
      return StoreCodec.decode(bytes);
    } catch (MalformedException e) {
      throw new SimFailure("an applied entry is no command", e);
    }
  }

  /** The item as GET returns it, without its lease. */
  static @Nullable Item withoutLease(@Nullable Item item) {
    return item == null
        ? null
        : new Item(item.value(), item.revision(), item.createdRevision(), item.version());
  }

  /** The key's item as of the index; null if it did not exist. */
  @Nullable Item at(Bytes key, long index) {
    TreeMap<Long, Item> all = versions.get(key);
    Map.Entry<Long, Item> entry = all == null ? null : all.floorEntry(index);
    return entry == null || entry.getValue().revision() == GONE.revision()
        ? null
        : entry.getValue();
  }

  /**
   * The first index in the range at which the key had the revision (0 for a missing key); -1 if
   * there is none.
   */
  long firstBetween(Bytes key, long revision, long from, long to) {
    Item first = at(key, from);
    if (from > to) {
      return -1;
    }
    if ((first == null ? 0 : first.revision()) == revision) {
      return from;
    }
    return versions
        .getOrDefault(key, new TreeMap<>())
        .subMap(from, false, to, true)
        .entrySet()
        .stream()
        .filter(version -> version.getValue().revision() == revision)
        .mapToLong(Map.Entry::getKey)
        .findFirst()
        .orElse(-1);
  }

  /** The index at which this client's change was applied; 0 if it was not. */
  long indexOf(long high, long low, long sequence) {
    return applied.getOrDefault(new Change(high, low, sequence), 0L);
  }

  /** The index at which this unique value was put; 0 if it was not. */
  long indexOf(Bytes value) {
    return puts.getOrDefault(value, 0L);
  }

  /** What changed after one index and up to another, of keys with the prefix. */
  List<KeyChange> changes(Bytes prefix, long after, long upTo) {
    List<KeyChange> changes = new ArrayList<>();
    versions.forEach((key, all) -> {
      if (key.startsWith(prefix)) {
        all.subMap(after, false, Math.max(after, upTo), true)
            .forEach((index, item) -> add(changes, key, index, item));
      }
    });
    return changes;
  }

  /** Deleting a missing key is not a change. */
  private void add(List<KeyChange> changes, Bytes key, long index, Item item) {
    boolean gone = item.equals(GONE);
    if (!gone || at(key, index - 1) != null) {
      changes.add(new KeyChange(key, index, gone ? null : item));
    }
  }

  /**
   * The keys with the prefix, without their leases, when everything up to the index was applied.
   */
  Map<Bytes, Item> itemsAt(Bytes prefix, long index) {
    Map<Bytes, Item> items = new HashMap<>();
    for (Bytes key : versions.keySet()) {
      Item item = key.startsWith(prefix) ? withoutLease(at(key, index)) : null;
      if (item != null) {
        items.put(key, item);
      }
    }
    return items;
  }

  /** The revision for clients of etcd when everything up to the index was applied. */
  long revisionAt(long index) {
    return revisions.getOrDefault(index, 0L);
  }

  /** Whether a command of format 5 was applied. */
  boolean hasLargeLimits() {
    return model.hasLargeLimits();
  }

  /** The revision of the last COMPACT; 0: there was none. */
  long compacted() {
    return compacted;
  }

  /** The leases that exist after the last entry. */
  List<Long> leases() {
    return model.leases();
  }

  /** The outcome of the command at the index; null if the entry has no command. */
  @Nullable Outcome outcome(long index) {
    return outcomes.get(index);
  }
}
