package org.rale.dstore;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** The simplest possible implementation of {@link DStore}, as a reference model. */
public final class NaiveStore {
  static final class Client {
    final TreeMap<Long, Outcome> window = new TreeMap<>();

    /** Of the whole window: each command changes that of one client alone. */
    int units;

    long forgottenBefore;
    long lastUsed;
    long floor;
  }

  final TreeMap<Bytes, Item> items = new TreeMap<>();
  final Map<ClientId, Client> clients = new HashMap<>();
  final TreeMap<Long, Long> leases = new TreeMap<>();
  private final Map<Long, LeaseKind> kinds = new HashMap<>();

  /** The leases that end with their keys, and had one after an earlier command. */
  private final Set<Long> occupied = new HashSet<>();

  final Map<Bytes, Long> leaseOf = new HashMap<>();
  private long lastLeaseId;
  private boolean largeLimits;
  private final List<Bytes> changed = new ArrayList<>();
  private final SessionBounds bounds;
  long appliedIndex;
  long forgottenThrough;
  long compacted;
  private long lastChange;
  private boolean advanced;

  /** Uses the production limits. */
  public NaiveStore() {
    this(SessionBounds.DEFAULT);
  }

  NaiveStore(SessionBounds bounds) {
    this.bounds = bounds;
  }

  /** The keys that the last command put or took out. */
  public List<Bytes> changed() {
    return List.copyOf(changed);
  }

  /** Whether a command of format 5 was applied. */
  public boolean hasLargeLimits() {
    return largeLimits;
  }

  /** The ids of all leases. */
  public List<Long> leases() {
    return List.copyOf(leases.keySet());
  }

  public @Nullable Item get(Bytes key) {
    return items.get(key);
  }

  /** What {@link DStore#revision} must be. */
  public long revision() {
    return advanced ? lastChange : appliedIndex;
  }

  /** Passes an entry without a command. */
  public void skip(long index) {
    appliedIndex = index;
  }

  public Outcome apply(long index, StoreCommand command) {
    lastChange = revision();
    advanced |= StoreCodec.formatOf(command) >= StoreCodec.FORMAT_5;
    Outcome outcome = applyOnce(index, command);
    endEmptiedLeases();
    lastChange = changed.isEmpty() ? Math.max(lastChange, compacted) : index;
    return outcome;
  }

  private void endEmptiedLeases() {
    kinds.keySet().retainAll(leases.keySet());
    kinds.forEach((lease, kind) -> {
      if (kind == LeaseKind.ENDS_WITH_KEYS && leaseOf.containsValue(lease)) {
        occupied.add(lease);
      } else if (occupied.remove(lease)) {
        leases.remove(lease);
      }
    });
  }

  private Outcome applyOnce(long index, StoreCommand command) {
    appliedIndex = index;
    changed.clear();
    largeLimits |= StoreCodec.formatOf(command) >= StoreCodec.FORMAT_5;
    Origin origin = command.origin();
    if (!origin.isPresent()) {
      return change(index, command);
    }
    ClientId id = ClientId.of(origin);
    Client client = clients.get(id);
    if (client == null) {
      if (origin.retry() && forgottenThrough > origin.since()) {
        return new Outcome.Forgotten();
      }
      client = new Client();
      client.forgottenBefore = forgottenThrough;
      clients.put(id, client);
    }
    client.lastUsed = index;
    Outcome outcome = client.window.get(origin.sequence());
    if (outcome == null) {
      if (origin.sequence() <= client.floor
          || (origin.retry() && client.forgottenBefore > origin.since())) {
        outcome = new Outcome.Forgotten();
      } else {
        outcome = change(index, command);
        client.window.put(origin.sequence(), outcome);
        while (units(client) > bounds.sessionOutcomes() && client.window.size() > 1) {
          client.floor = Math.max(client.floor, client.window.pollFirstEntry().getKey());
        }
      }
    } else {
      outcome = recalled(outcome, command);
    }
    client.floor = Math.max(client.floor, origin.acknowledged());
    client.window.headMap(origin.acknowledged(), true).clear();
    client.units = units(client);
    forget();
    return outcome;
  }

  List<Bytes> keys(Bytes prefix, int limit) {
    List<Bytes> found = new ArrayList<>();
    for (Bytes key : items.keySet()) {
      if (key.startsWith(prefix) && found.size() < limit) {
        found.add(key);
      }
    }
    return found;
  }

  private void forget() {
    while (clients.size() > 1
        && (clients.size() > bounds.sessions()
            || clients.values().stream().mapToInt(client -> client.units).sum()
                > bounds.outcomes())) {
      Map.Entry<ClientId, Client> quietest =
          clients.entrySet().stream()
              .min(Comparator.comparingLong(entry -> entry.getValue().lastUsed))
              .orElseThrow();
      forgottenThrough = Math.max(forgottenThrough, quietest.getValue().lastUsed);
      clients.remove(quietest.getKey());
    }
  }

  private Outcome change(long index, StoreCommand command) {
    changed.clear();
    if (command instanceof StoreCommand.OfKey ofKey) {
      return changeKey(index, ofKey);
    }
    if (command instanceof StoreCommand.Txn txn) {
      return transact(index, txn);
    }
    if (command instanceof StoreCommand.NestedTxn nested) {
      return transact(index, nested.txn());
    }
    if (command instanceof StoreCommand.Compact compact) {
      if (compact.revision() <= compacted || compact.revision() >= index) {
        return new Outcome.UnknownRevision(
            compact.revision(), compact.revision() >= index ? index - 1 : compacted);
      }
      compacted = compact.revision();
      return new Outcome.Compacted(index);
    }
    if (command instanceof StoreCommand.LeaseGrant grant) {
      if (leases.size() >= StoreLimits.MAX_LEASES) {
        return new Outcome.LeaseLimit(0);
      }
      long id = lastLeaseId == 0 ? index : ++lastLeaseId;
      leases.put(id, grant.ttlMs());
      kinds.put(id, grant.kind());
      return new Outcome.LeaseGranted(id, grant.ttlMs());
    }
    if (command instanceof StoreCommand.Advance advance) {
      lastChange = Math.max(lastChange, Math.min(advance.revision(), index));
      return new Outcome.Txn(true, index, List.of());
    }
    if (command instanceof StoreCommand.AllowLeaseKinds) {
      return new Outcome.Applied(index);
    }
    if (command instanceof StoreCommand.SkipLeaseIds skip) {
      lastLeaseId +=
          lastLeaseId == 0 ? (1L << 44) + skip.random() % (1L << 52) : skip.random() % (1L << 32);
      return new Outcome.Applied(index);
    }
    long lease =
        command instanceof StoreCommand.LeaseRevoke revoke
            ? revoke.lease()
            : ((StoreCommand.LeaseExpire) command).lease();
    if (leases.remove(lease) == null) {
      return new Outcome.LeaseMissing(lease);
    }
    List<Bytes> gone = keysOf(lease);
    gone.forEach(this::remove);
    return new Outcome.LeaseEnded(lease, gone.size(), index);
  }

  List<Bytes> keysOf(long lease) {
    return items.keySet().stream().filter(key -> leaseOf.getOrDefault(key, 0L) == lease).toList();
  }

  private Outcome changeKey(long index, StoreCommand.OfKey command) {
    Item old = items.get(command.key());
    if (command instanceof StoreCommand.Delete) {
      remove(command.key());
      return new Outcome.Deleted(old == null ? 0 : 1, index);
    }
    long lease = command instanceof StoreCommand.Put put ? put.lease() : 0;
    if (command instanceof StoreCommand.CompareAndSet cas) {
      lease = cas.lease();
      long revision = old == null ? 0 : old.revision();
      if (revision != cas.expected()) {
        return new Outcome.Mismatch(revision);
      }
    }
    Outcome refusal = refusal(lease, List.of(command.key()));
    if (refusal != null) {
      return refusal;
    }
    Item item = put(index, command.key(), command.value(), lease);
    return new Outcome.Stored(index, item.createdRevision(), item.version());
  }

  private @Nullable Outcome refusal(long lease, List<Bytes> keys) {
    if (lease == 0) {
      return null;
    }
    if (!leases.containsKey(lease)) {
      return new Outcome.LeaseMissing(lease);
    }
    long more = keys.stream().filter(key -> leaseOf.getOrDefault(key, 0L) != lease).count();
    return keysOf(lease).size() + more > (largeLimits ? 100_000 : 1_000)
        ? new Outcome.LeaseLimit(lease)
        : null;
  }

  private Item put(long index, Bytes key, Bytes value, long lease) {
    Item old = items.get(key);
    Item item =
        old == null
            ? new Item(value, index, index, 1, lease)
            : new Item(value, index, old.createdRevision(), old.version() + 1, lease);
    items.put(key, item);
    leaseOf.remove(key);
    if (lease != 0) {
      leaseOf.put(key, lease);
    }
    changed.add(key);
    return item;
  }

  private void remove(Bytes key) {
    if (items.remove(key) != null) {
      changed.add(key);
    }
    leaseOf.remove(key);
  }

  private Outcome transact(long index, StoreCommand.Txn txn) {
    boolean succeeded = true;
    for (Compare compare : txn.compares()) {
      succeeded &= holds(compare);
    }
    List<TxnOp> steps = succeeded ? txn.then() : txn.otherwise();
    for (TxnOp step : steps) {
      if (step instanceof TxnOp.Put put) {
        List<Bytes> together =
            steps.stream()
                .filter(other -> other instanceof TxnOp.Put it && it.lease() == put.lease())
                .map(TxnOp::key)
                .toList();
        Outcome refusal = refusal(put.lease(), together);
        if (refusal != null) {
          return refusal;
        }
      }
    }
    List<TxnResult> results = new ArrayList<>();
    for (TxnOp step : steps) {
      if (step instanceof TxnOp.Put put) {
        Item item = put(index, put.key(), put.value(), put.lease());
        results.add(new TxnResult.Stored(item.createdRevision(), item.version()));
      } else if (step instanceof TxnOp.Delete delete) {
        boolean there = items.containsKey(delete.key());
        remove(delete.key());
        results.add(new TxnResult.Deleted(there ? 1 : 0));
      } else {
        Item item = items.get(step.key());
        results.add(
            item == null
                ? new TxnResult.Got(0, 0, 0, null)
                : new TxnResult.Got(
                    item.revision(),
                    item.createdRevision(),
                    item.version(),
                    read(results) + item.value().length() <= StoreLimits.MAX_TXN_READ_BYTES
                        ? item.value()
                        : null));
      }
    }
    return new Outcome.Txn(succeeded, index, results);
  }

  private Outcome transact(long index, Step.Branch txn) {
    TreeMap<Bytes, Item> before = new TreeMap<>(items);
    Map<Bytes, Long> leasesBefore = new HashMap<>(leaseOf);
    List<Outcome> refusals = new ArrayList<>();
    TreeMap<Long, List<Bytes>> attached = new TreeMap<>();
    StepResult.Branch result = run(index, txn, before, refusals, attached);
    TreeMap<Bytes, Item> after = new TreeMap<>(items);
    Map<Bytes, Long> leasesAfter = new HashMap<>(leaseOf);
    items.clear();
    items.putAll(before);
    leaseOf.clear();
    leaseOf.putAll(leasesBefore);
    attached.forEach((lease, keys) -> {
      Outcome refusal = refusal(lease, keys);
      if (refusal != null) {
        refusals.add(refusal);
      }
    });
    if (!refusals.isEmpty()) {
      changed.clear();
      return refusals.get(0);
    }
    items.clear();
    items.putAll(after);
    leaseOf.clear();
    leaseOf.putAll(leasesAfter);
    return new Outcome.NestedTxn(index, result);
  }

  private StepResult.Branch run(
      long index,
      Step.Branch txn,
      SortedMap<Bytes, Item> before,
      List<Outcome> refusals,
      SortedMap<Long, List<Bytes>> attached) {
    boolean succeeded = txn.compares().stream().allMatch(compare -> holds(compare, before));
    List<StepResult> results = new ArrayList<>();
    for (Step step : succeeded ? txn.then() : txn.otherwise()) {
      if (step instanceof Step.Put put) {
        Item old = items.get(put.key());
        results.add(
            new StepResult.Stored(
                put.previous() && old != null ? new StepResult.KeyItem(put.key(), old) : null));
        if (old == null && (put.value() == null || put.lease() < 0)) {
          refusals.add(Outcome.Refused.KEY_NOT_FOUND);
          continue;
        }
        long lease = put.lease() < 0 ? old.lease() : put.lease();
        if (lease != 0) {
          attached.computeIfAbsent(lease, each -> new ArrayList<>()).add(put.key());
        }
        put(index, put.key(), put.value() == null ? old.value() : put.value(), lease);
      } else if (step instanceof Step.Delete delete) {
        List<StepResult.KeyItem> gone = in(delete.range(), items);
        if (!largeLimits && gone.size() > 10_000) {
          refusals.add(Outcome.Refused.TOO_LARGE);
        }
        gone.forEach(each -> remove(each.key()));
        results.add(new StepResult.Deleted(gone.size(), delete.previous() ? gone : List.of()));
      } else if (step instanceof Step.Read read) {
        results.add(read(read, items));
      } else {
        results.add(run(index, (Step.Branch) step, before, refusals, attached));
      }
    }
    return new StepResult.Branch(succeeded, results);
  }

  static StepResult.Found read(Step.Read read, SortedMap<Bytes, Item> items) {
    List<StepResult.KeyItem> all = in(read.range(), items);
    return new StepResult.Found(all.subList(0, Math.min(read.limit(), all.size())), all.size());
  }

  private static List<StepResult.KeyItem> in(KeyRange range, SortedMap<Bytes, Item> items) {
    return items.entrySet().stream()
        .filter(each -> range.from().compareTo(each.getKey()) <= 0)
        .filter(each -> range.end() == null || each.getKey().compareTo(range.end()) < 0)
        .map(each -> new StepResult.KeyItem(each.getKey(), each.getValue()))
        .toList();
  }

  private static boolean holds(RangeCompare compare, SortedMap<Bytes, Item> items) {
    List<StepResult.KeyItem> all = in(compare.range(), items);
    if (all.isEmpty()) {
      return compare.target() != RangeCompare.Target.VALUE
          && holds(compare.relation(), Long.compare(0, compare.number()));
    }
    return all.stream()
        .map(StepResult.KeyItem::item)
        .allMatch(item ->
            holds(
                compare.relation(),
                switch (compare.target()) {
                  case REVISION -> Long.compare(item.revision(), compare.number());
                  case CREATED_REVISION -> Long.compare(item.createdRevision(), compare.number());
                  case VERSION -> Long.compare(item.version(), compare.number());
                  case LEASE -> Long.compare(item.lease(), compare.number());
                  case VALUE -> item.value().compareTo(compare.value());
                }));
  }

  private static boolean holds(Compare.Relation relation, int order) {
    return switch (relation) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
    };
  }

  private static long read(List<TxnResult> results) {
    long bytes = 0;
    for (TxnResult result : results) {
      if (result instanceof TxnResult.Got got && got.value() != null) {
        bytes += got.value().length();
      }
    }
    return bytes;
  }

  private boolean holds(Compare compare) {
    Item item = items.get(compare.key());
    return switch (compare.target()) {
      case REVISION -> holds(compare, item == null ? 0 : item.revision());
      case CREATED_REVISION -> holds(compare, item == null ? 0 : item.createdRevision());
      case VERSION -> holds(compare, item == null ? 0 : item.version());
      case EXISTS -> holds(compare, item == null ? 0 : 1);
      case VALUE ->
          (item != null && item.value().equals(compare.value()))
              == (compare.relation() == Compare.Relation.EQUAL);
    };
  }

  private static boolean holds(Compare compare, long number) {
    return switch (compare.relation()) {
      case EQUAL -> number == compare.number();
      case NOT_EQUAL -> number != compare.number();
      case LESS -> number < compare.number();
      case GREATER -> number > compare.number();
    };
  }

  /** The reply to a retried transaction, with only the values that are still current. */
  private Outcome recalled(Outcome first, StoreCommand command) {
    if (!(first instanceof Outcome.Txn outcome && command instanceof StoreCommand.Txn txn)) {
      return first;
    }
    List<TxnOp> steps = txn.branch(outcome.succeeded());
    List<TxnResult> results = new ArrayList<>();
    for (int i = 0; i < steps.size(); i++) {
      TxnResult result = outcome.results().get(i);
      if (result instanceof TxnResult.Got got) {
        Item item = items.get(steps.get(i).key());
        boolean same = item != null && item.revision() == got.revision();
        boolean fits =
            same && read(results) + item.value().length() <= StoreLimits.MAX_TXN_READ_BYTES;
        result =
            new TxnResult.Got(
                got.revision(), got.createdRevision(), got.version(), fits ? item.value() : null);
      }
      results.add(result);
    }
    return new Outcome.Txn(outcome.succeeded(), outcome.revision(), results);
  }

  private static int units(Client client) {
    return client.window.values().stream().mapToInt(NaiveStore::units).sum();
  }

  private static int units(Outcome outcome) {
    return outcome instanceof Outcome.Txn
        ? 1 + (SingleOutcomes.encode(outcome).length() - 1) / StoreLimits.OUTCOME_UNIT_BYTES
        : 1;
  }
}
