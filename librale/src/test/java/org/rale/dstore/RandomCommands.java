package org.rale.dstore;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.rale.bytes.Bytes;

/**
 * Generates colliding commands from a few clients on a few keys, including retries, late commands
 * and duplicates.
 */
final class RandomCommands {
  private final Random random;
  private final int keys;
  private final int clients;
  private final boolean all;
  private final long[] sequences;
  private final List<StoreCommand> sent = new ArrayList<>();

  RandomCommands(Random random, int keys, int clients) {
    this(random, keys, clients, /* all= */ false);
  }

  /**
   * @param all transactions and leases too
   */
  RandomCommands(Random random, int keys, int clients, boolean all) {
    this.all = all;
    this.random = random;
    this.keys = keys;
    this.clients = clients;
    this.sequences = new long[clients];
  }

  /**
   * @param index the approximate log index of the command
   */
  StoreCommand next(long index, NaiveStore model) {
    if (!sent.isEmpty() && random.nextInt(5) == 0) {
      int back = random.nextInt(Math.min(sent.size(), random.nextBoolean() ? 10 : 500));
      StoreCommand again = sent.get(sent.size() - 1 - back);
      if (again instanceof StoreCommand.OfLeader) {
        return again;
      }
      return random.nextInt(4) == 0 ? again : again.withOrigin(again.origin().asRetry());
    }
    StoreCommand command = command(index, model);
    sent.add(command);
    return command;
  }

  Bytes key() {
    // Lengths, shared prefixes and bytes above 127
    int number = random.nextInt(keys);
    byte[] key = new byte[1 + number % 11];
    key[0] = (byte) (number * 37);
    for (int i = 1; i < key.length; i++) {
      key[i] = (byte) (number >>> (i % 4 * 4));
    }
    return Bytes.wrap(key);
  }

  private StoreCommand command(long index, NaiveStore model) {
    Origin origin = origin(index);
    if (all && random.nextInt(2) == 0) {
      return other(origin, model);
    }
    Bytes key = key();
    return switch (random.nextInt(8)) {
      case 0, 1 -> new StoreCommand.Delete(origin, key);
      case 2, 3, 4 -> new StoreCommand.CompareAndSet(origin, key, expected(key, model), value());
      default -> new StoreCommand.Put(origin, key, value());
    };
  }

  private StoreCommand other(Origin origin, NaiveStore model) {
    return switch (random.nextInt(13)) {
      case 9, 10, 11 -> new StoreCommand.NestedTxn(origin, branch(model, new ArrayList<>(), 3));
      case 12 ->
          random.nextInt(8) == 0
              ? new StoreCommand.Advance(
                  origin, random.nextInt(2) * (model.appliedIndex + random.nextInt(3)))
              : new StoreCommand.Compact(
                  origin, Math.max(1, model.appliedIndex - random.nextInt(100)));
      case 0 ->
          random.nextInt(20) == 0
              ? new StoreCommand.SkipLeaseIds(random.nextLong() >>> 1)
              : grant(origin);
      case 1 ->
          random.nextInt(3) == 0
              ? new StoreCommand.LeaseRevoke(origin, lease(model))
              : new StoreCommand.LeaseExpire(lease(model));
      case 2, 3 -> new StoreCommand.Put(origin, key(), value(), lease(model));
      case 4 -> {
        Bytes key = key();
        yield new StoreCommand.CompareAndSet(
            origin, key, expected(key, model), value(), lease(model));
      }
      default -> txn(origin, model);
    };
  }

  /** Kinds are rare, so that many stores stay in an older format for long. */
  private StoreCommand grant(Origin origin) {
    long ttlMs = ttlMs();
    LeaseKind kind =
        ttlMs % 7 == 1
            ? LeaseKind.ENDS_WITH_KEYS
            : ttlMs % 50 == 2 ? LeaseKind.RESERVED : LeaseKind.ORDINARY;
    return new StoreCommand.LeaseGrant(origin, ttlMs, kind);
  }

  /** One time to live in a hundred is so long that it needs format 5. */
  private long ttlMs() {
    int ms = 1_000 + random.nextInt(9_000);
    return ms % 100 == 0 ? StoreLimits.MAX_LEASE_TTL_MS - ms : ms;
  }

  /** Usually an existing lease, and rarely 0. */
  private long lease(NaiveStore model) {
    List<Long> leases = model.leases();
    if (leases.isEmpty() || random.nextInt(20) == 0) {
      return random.nextInt(30);
    }
    return leases.get(leases.size() - 1 - random.nextInt(Math.min(5, leases.size())));
  }

  private StoreCommand.Txn txn(Origin origin, NaiveStore model) {
    List<Compare> compares = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      compares.add(compare(model));
    }
    return new StoreCommand.Txn(origin, compares, steps(model), steps(model));
  }

  /**
   * @param changed the keys that are changed in this run; no key may be changed twice
   */
  private Step.Branch branch(NaiveStore model, List<KeyRange> changed, int depth) {
    List<RangeCompare> compares = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      compares.add(rangeCompare(model));
    }
    List<KeyRange> other = new ArrayList<>(changed);
    List<Step> then = nestedSteps(model, changed, depth);
    List<Step> otherwise = nestedSteps(model, other, depth);
    changed.addAll(other);
    return new Step.Branch(compares, then, otherwise);
  }

  private List<Step> nestedSteps(NaiveStore model, List<KeyRange> changed, int depth) {
    List<Step> steps = new ArrayList<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      KeyRange range = range();
      Bytes key = key();
      int kind = random.nextInt(depth > 1 ? 6 : 5);
      if (kind == 5) {
        steps.add(branch(model, changed, depth - 1));
      } else if (kind < 2 && changed.stream().noneMatch(each -> each.contains(key))) {
        changed.add(KeyRange.of(key));
        boolean exists = model.items.containsKey(key) || random.nextInt(30) == 0;
        long lease = exists && random.nextInt(4) == 0 ? Step.KEEP_LEASE : 0;
        steps.add(
            new Step.Put(
                key,
                random.nextInt(4) == 0 ? lease(model) : lease,
                exists && random.nextInt(4) == 0 ? null : value(),
                random.nextBoolean()));
      } else if (kind == 2 && changed.isEmpty()) {
        changed.add(range);
        steps.add(new Step.Delete(range, random.nextBoolean()));
      } else {
        steps.add(new Step.Read(range, random.nextInt(20), 0));
      }
    }
    return steps;
  }

  /** A range of one or several keys, and rarely of all or none. */
  KeyRange range() {
    Bytes key = key();
    return switch (random.nextInt(8)) {
      case 0 -> KeyRange.startingWith(key.slice(0, random.nextInt(key.length() + 1)));
      case 1, 2 -> new KeyRange(key, key());
      default -> KeyRange.of(key);
    };
  }

  private RangeCompare rangeCompare(NaiveStore model) {
    KeyRange range = range();
    Item item = model.items.get(range.from());
    Compare.Relation any = List.of(Compare.Relation.values()).get(random.nextInt(4));
    return switch (random.nextInt(5)) {
      case 0 ->
          RangeCompare.number(
              range, RangeCompare.Target.REVISION, any, expected(range.from(), model));
      case 1 ->
          RangeCompare.number(
              range, RangeCompare.Target.CREATED_REVISION, any, expected(range.from(), model));
      case 2 -> RangeCompare.number(range, RangeCompare.Target.VERSION, any, random.nextInt(4));
      case 3 -> RangeCompare.number(range, RangeCompare.Target.LEASE, any, lease(model));
      default ->
          RangeCompare.value(
              range, any, item == null || random.nextBoolean() ? value() : item.value());
    };
  }

  private Compare compare(NaiveStore model) {
    Bytes key = key();
    Item item = model.items.get(key);
    Compare.Relation any = List.of(Compare.Relation.values()).get(random.nextInt(4));
    Compare.Relation same =
        random.nextBoolean() ? Compare.Relation.EQUAL : Compare.Relation.NOT_EQUAL;
    return switch (random.nextInt(5)) {
      case 0 -> Compare.number(key, Compare.Target.REVISION, any, expected(key, model));
      case 1 -> Compare.number(key, Compare.Target.CREATED_REVISION, any, expected(key, model));
      case 2 -> Compare.number(key, Compare.Target.VERSION, any, random.nextInt(4));
      case 3 -> Compare.number(key, Compare.Target.EXISTS, same, random.nextInt(2));
      default ->
          Compare.value(key, same, item == null || random.nextBoolean() ? value() : item.value());
    };
  }

  private List<TxnOp> steps(NaiveStore model) {
    List<TxnOp> steps = new ArrayList<>();
    List<Bytes> changed = new ArrayList<>();
    for (int i = random.nextInt(5); i > 0; i--) {
      Bytes key = key();
      int kind = random.nextInt(3);
      if (kind == 0 || changed.contains(key)) {
        steps.add(new TxnOp.Get(key));
      } else {
        changed.add(key);
        steps.add(
            kind == 1
                ? new TxnOp.Delete(key)
                : new TxnOp.Put(key, value(), random.nextInt(3) == 0 ? lease(model) : 0));
      }
    }
    return steps;
  }

  private long expected(Bytes key, NaiveStore model) {
    Item item = model.items.get(key);
    return switch (random.nextInt(4)) {
      case 0 -> 0;
      case 1 -> random.nextInt(1_000);
      default -> item == null ? 0 : item.revision();
    };
  }

  private Bytes value() {
    byte[] value = new byte[random.nextInt(random.nextInt(20) == 0 ? 2_000 : 30)];
    random.nextBytes(value);
    return Bytes.wrap(value);
  }

  private Origin origin(long index) {
    if (random.nextInt(4) == 0) {
      return Origin.NONE;
    }
    int client = random.nextInt(1 + random.nextInt(clients));
    long sequence = ++sequences[client];
    if (random.nextInt(10) == 0) {
      sequences[client] += random.nextInt(3);
    }
    long acknowledged = random.nextInt(3) == 0 ? Math.max(0, sequence - 1 - random.nextInt(8)) : 0;
    long since = random.nextInt(4) == 0 ? 0 : Math.max(0, index - random.nextInt(40));
    return new Origin(client % 3, client + 1, sequence, acknowledged, false, since);
  }
}
