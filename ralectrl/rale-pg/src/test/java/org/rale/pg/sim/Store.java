package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Update;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.client.output.Failure;
import org.rale.dstore.DStore;
import org.rale.dstore.Item;
import org.rale.dstore.Origin;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.pg.store.ClusterStore;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** The real {@link DStore} behind the real {@link ClusterStore}, with leases that expire. */
final class Store implements ClusterStore.Channel {
  private static final List<Key> KEYS = List.of(Key.values());
  private static final String PREFIX = ClusterStore.prefix("sim");
  private static final long REVISION_GAP = 30_000_000_000_000L;

  private record Logged(long index, Bytes command) {}

  /** Until when a write that has timed out may still be applied. */
  long lateWritesUntil;

  final ClusterStore client = new ClusterStore(this, "sim");

  private final World world;
  private DStore table = new DStore();
  private final List<Logged> log = new ArrayList<>();
  private final Map<String, StoredValue> entries = new HashMap<>();
  private final Map<Long, Long> expiries = new LinkedHashMap<>();
  private long nextExpiry = Long.MAX_VALUE;
  private ClusterState state = ClusterState.EMPTY;
  private long downUntil;
  private long pausedUntil;
  private int restores;

  Store(World world) {
    this.world = world;
  }

  ClusterState state() {
    return state;
  }

  /** Returns the key with PostgreSQL's settings, which {@link #state} omits; empty if absent. */
  String settingsOf(Machine machine) {
    Item item = table.get(Bytes.utf8(PREFIX + ClusterState.SETTINGS + machine.name));
    return item == null ? "" : item.value().toText();
  }

  boolean isDown() {
    return world.now() < downUntil;
  }

  /** Takes the majority away. Leases wait meanwhile. */
  void fail(long forMs) {
    long added = Math.max(0, world.now() + forMs - Math.max(downUntil, world.now()));
    downUntil = Math.max(downUntil, world.now()) + added;
    expiries.replaceAll((lease, at) -> at + added);
  }

  /** Holds up requests and replies, as a pause of the leader does. */
  void pause(long forMs) {
    pausedUntil = Math.max(pausedUntil, world.now() + forMs);
  }

  long pauseLeftMs() {
    return Math.max(0, pausedUntil - world.now());
  }

  void heal() {
    pausedUntil = 0;
    long spared = Math.max(0, downUntil - world.now());
    expiries.replaceAll((lease, at) -> at - spared);
    nextExpiry = 0;
    downUntil = 0;
  }

  /** Returns the number of changes so far. */
  int changes() {
    return log.size();
  }

  /** Goes back to the state after so many changes, and applies an update before any agent reads. */
  void restore(int changes, Update update, long downMs) {
    List<Logged> backup = List.copyOf(log.subList(0, changes));
    log.clear();
    table = new DStore();
    try {
      for (Logged entry : backup) {
        log.add(entry);
        table.apply(entry.index(), entry.command());
      }
      // Revisions repeat only in an emptied store, and after a restore by release 0.8.
      if (changes % 2 == 1) {
        table.skip(REVISION_GAP * (restores + 1));
      }
      append(StoreCodec.encode(client.prepare(update)));
      // A new cluster never repeats the ids of leases.
      append(StoreCodec.encode(new StoreCommand.SkipLeaseIds(1L << (20 + restores++))));
      entries.clear();
      for (Bytes key : table.keys(Bytes.utf8(PREFIX), Integer.MAX_VALUE)) {
        reread(new TxnOp.Delete(key));
      }
    } catch (Failure | MalformedException e) {
      throw new IllegalStateException(e);
    }
    state = new ClusterState(entries, null);
    fail(downMs);
    expiries.clear();
    table.leases().forEach(lease -> expiries.put(lease.id(), downUntil + lease.ttlMs()));
    nextExpiry = 0;
  }

  void expireLeases() {
    if (world.now() < nextExpiry || isDown()) {
      return;
    }
    nextExpiry = Long.MAX_VALUE;
    for (long lease : List.copyOf(expiries.keySet())) {
      if (expiries.get(lease) <= world.now()) {
        world.trace("store", "lease expires:", lease);
        apply(new StoreCommand.LeaseExpire(lease));
      } else {
        nextExpiry = Math.min(nextExpiry, expiries.get(lease));
      }
    }
  }

  /** Applies an operator's update. */
  boolean write(Update update) {
    try {
      return client.write(update);
    } catch (Failure e) {
      throw new IllegalStateException(e);
    }
  }

  long grant(long ttlMs) {
    return ((Outcome.LeaseGranted) apply(new StoreCommand.LeaseGrant(Origin.NONE, ttlMs))).lease();
  }

  @Override
  public Response ask(Request request) throws Failure {
    if (request instanceof Request.Keys keys) {
      return new Response.KeyList(table.keys(keys.prefix(), keys.limit()), false, 0);
    }
    if (request instanceof Request.LeaseKeepAlive renewal) {
      var lease = table.lease(renewal.lease());
      if (lease == null) {
        throw leaseMissing();
      }
      expiries.put(lease.id(), world.now() + lease.ttlMs());
      return new Response.LeaseKept(lease.id(), lease.ttlMs());
    }
    StoreCommand command = ((Request.Change) request).command();
    Outcome outcome =
        command instanceof StoreCommand.Txn txn && isRead(txn) ? table.read(txn) : apply(command);
    if (outcome instanceof Outcome.Txn txn) {
      return new Response.Txn(txn.succeeded(), txn.revision(), txn.results());
    } else if (outcome instanceof Outcome.LeaseGranted granted) {
      return new Response.LeaseGranted(granted.lease(), granted.ttlMs());
    } else if (outcome instanceof Outcome.LeaseEnded ended) {
      return new Response.LeaseRevoked(ended.lease(), ended.deleted(), ended.revision());
    }
    throw leaseMissing();
  }

  private static boolean isRead(StoreCommand.Txn txn) {
    return txn.then().isEmpty() || txn.then().get(0) instanceof TxnOp.Get;
  }

  private static Failure leaseMissing() {
    return Failure.replied(ErrorCode.LEASE_NOT_FOUND, "the lease has ended", List.of(), null, null);
  }

  /** Applies a change, and returns its outcome. */
  Outcome apply(StoreCommand command) {
    Outcome outcome;
    ClusterState before = state;
    try {
      outcome = append(StoreCodec.encode(command));
      if (outcome instanceof Outcome.LeaseGranted granted) {
        expiries.put(granted.lease(), world.now() + granted.ttlMs());
        nextExpiry = Math.min(nextExpiry, world.now() + granted.ttlMs());
      } else if (outcome instanceof Outcome.LeaseEnded ended) {
        expiries.remove(ended.lease());
        entries.keySet().removeIf(path -> table.get(Bytes.utf8(PREFIX + path)) == null);
        state = ended.deleted() > 0 ? client.read() : state;
      } else if (outcome instanceof Outcome.Txn txn && txn.succeeded()) {
        ((StoreCommand.Txn) command).then().forEach(this::reread);
        state = new ClusterState(entries, state);
      }
    } catch (Failure | MalformedException e) {
      throw new IllegalStateException(e);
    }
    if (state != before) {
      announce(before);
    }
    return outcome;
  }

  private Outcome append(Bytes command) throws MalformedException {
    log.add(new Logged(table.appliedIndex() + 1, command));
    return table.apply(table.appliedIndex() + 1, command);
  }

  /** Reading all keys after each update would take a fifth of a run's time. */
  private void reread(TxnOp step) {
    Bytes key = step instanceof TxnOp.Put put ? put.key() : ((TxnOp.Delete) step).key();
    String path = key.toText().substring(PREFIX.length());
    Item item = table.get(key);
    if (item == null) {
      entries.remove(path);
    } else if (!path.startsWith("history/") && !path.startsWith(ClusterState.SETTINGS)) {
      entries.put(path, new StoredValue(item.revision(), item.value().toText()));
    }
  }

  private void announce(ClusterState before) {
    for (Key key : world.isTraced() ? KEYS : List.<Key>of()) {
      if (before.get(key).revision() != state.get(key).revision()) {
        world.trace("store", key, state.get(key));
      }
    }
    world.restores.storeChanged(before, state);
    world.shared.storeChanged(before, state);
    world.cutovers.storeChanged(before, state);
    if (!world.restores.isPending()) {
      world.commits.storeChanged(before, state);
      Answers.storeChanged(world, before, state);
    }
    world.faults.storeChanged(before, state);
    if (world.sites != null) {
      world.sites.storeChanged(world, before, state);
    }
    for (Machine machine : world.machines) {
      boolean hears = !machine.has(Trouble.WATCH_LOST) && !machine.has(Trouble.STORE_CUT);
      if (machine.agent != null && hears) {
        machine.agent.announceChange();
      }
    }
  }
}
