package org.rale.process.bench;

import static org.rale.process.bench.StoreClient.MOST_STEPS;
import static org.rale.process.bench.StoreClient.NO_LEASE;
import static org.rale.process.bench.StoreClient.PAGE;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.rale.process.bench.StoreClient.View;
import org.rale.process.bench.StoreClient.Watcher;

/**
 * A feature of the store, written once for all interfaces.
 *
 * @param unit what its size counts
 * @param small its size in the small store
 * @param large its size in the large store
 */
record CallFeature(String name, String unit, int small, int large, Body body) {
  /** The prefix of the keys that a store is filled with. */
  static final String STORED = "stored/";

  private static final String SCRATCH = "scratch/";
  private static final String VALUE = "v".repeat(Workload.VALUE_BYTES);

  /** Prepares its data, times the feature for a turn, and removes the data. */
  interface Body {
    void run(Turn turn, StoreClient client, int size) throws Exception;
  }

  /** The numbers of keys and leases that a store is filled with. */
  record Filling(int keys, int leases) {}

  /** Whether the text protocol has the feature. Its client borrows some from JSON, for others. */
  boolean isInText() {
    return !name.equals("transaction") && !name.equals("delete-prefix");
  }

  static List<CallFeature> all(Filling small, Filling large) {
    int few = small.keys();
    int many = large.keys();
    return List.of(
        new CallFeature("put", "stored keys", few, many, CallFeature::put),
        new CallFeature("get", "stored keys", few, many, CallFeature::get),
        new CallFeature("put-large", "bytes", 100_000, 1_000_000, CallFeature::putLarge),
        new CallFeature("get-large", "bytes", 100_000, 1_000_000, CallFeature::getLarge),
        new CallFeature("range-of-10", "stored keys", few, many, CallFeature::rangeOfTen),
        new CallFeature("range-limit", "keys", few, many, whole(View.FIRST)),
        new CallFeature("range-count", "keys", few, many, whole(View.COUNT)),
        new CallFeature("range-values", "keys", 1_000, 10_000, part(View.VALUES)),
        new CallFeature("range-keys", "keys", 1_000, 10_000, part(View.KEYS)),
        new CallFeature("range-last", "keys", 1_000, 10_000, part(View.LAST)),
        new CallFeature("range-newest", "keys", 1_000, 10_000, part(View.NEWEST)),
        new CallFeature("delete-prefix", "keys", 100, 10_000, CallFeature::delete),
        new CallFeature("transaction", "puts", 2, MOST_STEPS, CallFeature::transaction),
        new CallFeature(
            "lease-grant", "leases", small.leases(), large.leases(), CallFeature::grant),
        new CallFeature(
            "lease-renew", "leases", small.leases(), large.leases(), CallFeature::renew),
        new CallFeature(
            "lease-list", "leases", small.leases(), large.leases(), CallFeature::leases),
        new CallFeature("lease-revoke", "keys", 10, 10_000, CallFeature::revoke),
        new CallFeature("watch", "stored keys", few, many, (turn, c, size) -> fanOut(turn, c, 1)),
        new CallFeature("watch-fan-out", "watchers", 90, 900, CallFeature::fanOut),
        new CallFeature("watch-one-of", "watchers", 90, 900, CallFeature::oneOfMany),
        new CallFeature("watch-replay", "changes", 1_000, 10_000, CallFeature::replay),
        new CallFeature("lock", "stored keys", few, many, CallFeature::lock),
        new CallFeature("lock-queue", "clients", 10, 100, CallFeature::lockQueue),
        new CallFeature("election", "stored keys", few, many, CallFeature::election),
        // Last, because etcd replies first and does the work afterwards.
        new CallFeature("compact", "changes", 100, 10_000, CallFeature::compact));
  }

  /** The keys with the numbers {@code from} to {@code to - 1} get values. Returns the revision. */
  static long fill(StoreClient client, String prefix, int from, int to, long lease)
      throws Exception {
    long revision = 0;
    for (int first = from; first < to; first += MOST_STEPS) {
      revision =
          client.transaction(keys(prefix, first, Math.min(to, first + MOST_STEPS)), VALUE, lease);
    }
    return revision;
  }

  private static List<String> keys(String prefix, int from, int to) {
    return IntStream.range(from, to).mapToObj(number -> key(prefix, number)).toList();
  }

  /** The prefix and seven digits. */
  private static String key(String prefix, int number) {
    return prefix + Integer.toString(10_000_000 + number).substring(1);
  }

  /** The prefix that this many stored keys have, which is a power of ten. */
  private static String prefixOf(int count, int number) {
    String key = key(STORED, number);
    return key.substring(0, key.length() - (int) Math.log10(count));
  }

  private static int random(int bound) {
    return ThreadLocalRandom.current().nextInt(bound);
  }

  private static long revision(StoreClient client) throws Exception {
    return client.transaction(List.of("revision"), "", NO_LEASE);
  }

  private static void expect(long expected, long actual) throws IOException {
    if (actual != expected) {
      throw new IOException("expected " + expected + ", but got " + actual);
    }
  }

  private static void put(Turn turn, StoreClient client, int keys) throws Exception {
    turn.repeat(() -> client.put(key(STORED, random(keys)), VALUE));
  }

  private static void get(Turn turn, StoreClient client, int keys) throws Exception {
    turn.repeat(() -> expect(VALUE.length(), client.get(key(STORED, random(keys)))));
  }

  private static void putLarge(Turn turn, StoreClient client, int bytes) throws Exception {
    String value = "v".repeat(bytes);
    turn.repeat(() -> client.put("large", value));
  }

  private static void getLarge(Turn turn, StoreClient client, int bytes) throws Exception {
    client.put("large", "v".repeat(bytes));
    turn.repeat(() -> expect(bytes, client.get("large")));
  }

  private static void rangeOfTen(Turn turn, StoreClient client, int keys) throws Exception {
    turn.repeat(() -> expect(10, client.range(prefixOf(10, random(keys - 10)), View.VALUES)));
  }

  private static Body whole(View view) {
    return (turn, client, keys) -> range(turn, client, STORED, view, keys);
  }

  private static Body part(View view) {
    return (turn, client, keys) -> range(turn, client, prefixOf(keys, 0), view, keys);
  }

  private static void range(Turn turn, StoreClient client, String prefix, View view, int keys)
      throws Exception {
    boolean limited = view == View.FIRST || view == View.LAST || view == View.NEWEST;
    turn.repeat(() -> expect(limited ? PAGE : keys, client.range(prefix, view)));
  }

  private static void delete(Turn turn, StoreClient client, int keys) throws Exception {
    do {
      fill(client, SCRATCH, 0, keys, NO_LEASE);
    } while (turn.time(() -> expect(keys, client.delete(SCRATCH))));
  }

  private static void transaction(Turn turn, StoreClient client, int puts) throws Exception {
    List<String> keys = keys(STORED, 0, puts);
    turn.repeat(() -> client.transaction(keys, VALUE, NO_LEASE));
  }

  private static void grant(Turn turn, StoreClient client, int leases) throws Exception {
    long[] lease = new long[1];
    boolean more;
    do {
      more = turn.time(() -> lease[0] = client.grant());
      client.revoke(lease[0]);
    } while (more);
  }

  private static void renew(Turn turn, StoreClient client, int leases) throws Exception {
    withLease(client, lease -> turn.repeat(() -> client.keepAlive(lease)));
  }

  private static void leases(Turn turn, StoreClient client, int leases) throws Exception {
    turn.repeat(() -> expect(leases, client.leases()));
  }

  private static void revoke(Turn turn, StoreClient client, int keys) throws Exception {
    boolean more;
    do {
      long lease = client.grant();
      fill(client, SCRATCH, 0, keys, lease);
      more = turn.time(() -> client.revoke(lease));
    } while (more);
    expect(0, client.delete(SCRATCH));
  }

  /** From a put until all watchers have its event. */
  private static void fanOut(Turn turn, StoreClient client, int count) throws Exception {
    List<Watcher> watchers = watch(client, Collections.nCopies(count, SCRATCH));
    turn.repeat(() -> {
      client.put(SCRATCH, VALUE);
      for (Watcher each : watchers) {
        await(each, 1);
      }
    });
    close(client, watchers);
  }

  /** Each watcher has a key of its own. From a put until its watcher has the event. */
  private static void oneOfMany(Turn turn, StoreClient client, int count) throws Exception {
    List<Watcher> watchers = watch(client, keys(SCRATCH, 0, count));
    turn.repeat(() -> {
      int number = random(count);
      client.put(key(SCRATCH, number), VALUE);
      await(watchers.get(number), 1);
    });
    close(client, watchers);
  }

  private static List<Watcher> watch(StoreClient client, List<String> prefixes) throws Exception {
    long revision = revision(client);
    List<Watcher> watchers = new ArrayList<>();
    for (String prefix : prefixes) {
      watchers.add(client.watch(prefix, revision));
    }
    return watchers;
  }

  /** A last change of each key ends the requests that still wait at the node. */
  private static void close(StoreClient client, List<Watcher> watchers) throws Exception {
    for (Watcher each : watchers) {
      each.close();
    }
    fill(client, SCRATCH, 0, watchers.size(), NO_LEASE);
    client.delete(SCRATCH);
  }

  private static void replay(Turn turn, StoreClient client, int changes) throws Exception {
    long before = revision(client);
    fill(client, SCRATCH, 0, changes, NO_LEASE);
    turn.repeat(() -> {
      try (Watcher watcher = client.watch(SCRATCH, before)) {
        await(watcher, changes);
      }
    });
    client.delete(SCRATCH);
  }

  private static void await(Watcher watcher, int events) throws Exception {
    int received = 0;
    while (received < events) {
      received += watcher.next();
    }
    expect(events, received);
  }

  private static void lock(Turn turn, StoreClient client, int keys) throws Exception {
    withLease(client, lease -> turn.repeat(() -> client.lock("lock", lease).run()));
  }

  private static void election(Turn turn, StoreClient client, int keys) throws Exception {
    withLease(client, lease -> turn.repeat(() -> client.campaign("election", lease).run()));
  }

  /** All clients ask for a lock at once. Until each has had it. */
  private static void lockQueue(Turn turn, StoreClient client, int count) throws Exception {
    withLease(client, lease -> client.lock("lock", lease).run());
    List<Callable<Void>> contenders = new ArrayList<>();
    List<Long> leases = new ArrayList<>();
    for (int index = 0; index < count; index++) {
      long lease = client.grant();
      leases.add(lease);
      contenders.add(() -> {
        try (StoreClient own = turn.connect()) {
          own.lock("lock", lease).run();
        }
        return null;
      });
    }
    ExecutorService threads = Executors.newFixedThreadPool(count);
    turn.repeat(() -> {
      for (Future<Void> each : threads.invokeAll(contenders)) {
        each.get();
      }
    });
    threads.shutdown();
    for (long lease : leases) {
      client.revoke(lease);
    }
  }

  private static void compact(Turn turn, StoreClient client, int changes) throws Exception {
    boolean more;
    do {
      long revision = fill(client, STORED, 0, changes, NO_LEASE);
      more = turn.time(() -> client.compact(revision));
    } while (more);
  }

  private interface LeaseUser {
    void use(long lease) throws Exception;
  }

  private static void withLease(StoreClient client, LeaseUser user) throws Exception {
    long lease = client.grant();
    try {
      user.use(lease);
    } finally {
      client.revoke(lease);
    }
  }
}
